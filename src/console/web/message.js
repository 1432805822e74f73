// One record: its key, value and headers as JSON, text or hex.
import { post, session } from './api.js';
import { bytes, el, fill, plural, time, title, toast } from './ui.js';

const HEX_BYTES_MAX = 64 * 1024;
const ITEMS_MAX = 500;    // of an object or array
const OPEN_DEPTH = 3;

// The broker sends text as "key", and other bytes as "key_base64".
const bytesOf = (holder, name) => holder[`${name}_base64`] != null
  ? Uint8Array.from(atob(holder[`${name}_base64`]), (c) => c.charCodeAt(0)) : holder[name] == null ? null : new TextEncoder().encode(holder[name]);
const hexOf = (data) => [...data].map((byte) => byte.toString(16).padStart(2, '0')).join(' ');

export function preview(holder, name) {
  if (holder[name] != null) return holder[name].slice(0, 300);
  return el('span.dim', holder[`${name}_base64`] == null ? 'null' : hexOf(bytesOf(holder, name).subarray(0, 48)));
}

function hex(data) {
  const lines = [];
  for (let at = 0; at < Math.min(data.length, HEX_BYTES_MAX); at += 8) {
    const line = data.subarray(at, at + 8);
    const text = String.fromCharCode(...line.map((byte) => byte < 32 || byte > 126 ? 46 : byte));
    lines.push(`${at.toString(16).padStart(6, '0')}  ${hexOf(line).padEnd(23)}  ${text}`);
  }
  return el('pre.hex', lines.join('\n'), data.length > HEX_BYTES_MAX && '\n… download the record for the rest');
}

// Numbers keep the digits that they were written with.
class Digits {
  constructor(text) { this.text = text; }
}
function jsonOf(text) {
  try {
    const value = JSON.parse(text, (_, item, context) => typeof item === 'number' && context ? new Digits(context.source) : item);
    return [Object, Array].includes(Object.getPrototypeOf(value).constructor) ? value : null;
  } catch {
    return null;
  }
}

// What is folded is made when it is opened.
function tree(value, label, depth) {
  if (value === null || typeof value !== 'object' || value instanceof Digits) {
    return el('div', label, el(typeof value === 'string' ? 'span.string' : 'span.literal', value instanceof Digits ? value.text : JSON.stringify(value)));
  }
  const entries = Object.entries(value);
  const [left, right] = Array.isArray(value) ? '[]' : '{}';
  if (!entries.length) return el('div', label, left, right);
  const inside = el('div');
  const unfold = () => inside.firstChild || fill(inside,
    entries.slice(0, ITEMS_MAX).map(([name, item]) => tree(item, left === '{' && `${name}: `, depth + (entries.length > 20 ? OPEN_DEPTH : 1))),
    entries.length > ITEMS_MAX && el('span.dim', `… and ${entries.length - ITEMS_MAX} more: see the text`));
  if (depth < OPEN_DEPTH) unfold();
  return el('details', { open: depth < OPEN_DEPTH, ontoggle: unfold },
    el('summary', label, left, el('span.dim', ` ${plural(entries.length, 'item')} ${right}`)), inside, right);
}

function part(label, record, name) {
  const data = bytesOf(record, name);
  const json = record[name] != null && jsonOf(record[name]);
  const body = el('div.body', el('span.dim', 'null'));
  const views = Object.entries({
    JSON: json && (() => tree(json, null, 0)),
    Text: record[name] != null && (() => el('pre', record[name])),
    Hex: data && (() => hex(data)),
  }).filter(([, make]) => make);
  const buttons = views.map(([view, make]) => el('button.quiet', { onclick: (event) => {
    for (const button of buttons) button.ariaPressed = button === event.target;
    fill(body, make());
  } }, view));
  buttons[0]?.click();
  return [el('h3', el('span', label, data && ` · ${bytes(data.length)}`), buttons), body];
}

// As lines of JSON, which dlog produce --json takes.
export function download(name, records) {
  if (records.some((record) => record.cut)) toast('Long records are cut in this file: open one to download it whole.');
  const href = URL.createObjectURL(new Blob(records.map((record) => `${JSON.stringify(record)}\n`), { type: 'application/x-ndjson' }));
  el('a', { href, download: name }).click();
  URL.revokeObjectURL(href);
}

export function detail(record, close) {
  const { topic, partition, offset } = record;
  const action = (label, step) => el('button', { onclick: async () => toast(await step().catch((error) => error.message)) }, label);
  const copy = async (text) => {
    if (!navigator.clipboard) return 'Browsers copy only on https:// and on localhost.';
    await navigator.clipboard.writeText(text);
    return 'Copied.';
  };
  return [
    title(el('h2', `Partition ${partition}, offset ${offset}`), el('button.quiet', { onclick: close }, 'Close')),
    el('div.dim', time(record.timestamp)),
    el('div.bar',
      action('Copy value', () => copy(record.value ?? record.value_base64 ?? '')),
      action('Download', async () => download(`${topic}-${partition}-${offset}.json`, [record]) ?? ''),
      !session.read_only && action('Send again', async () => `Sent again, to offset ${(await post('resend', { topic, partition, offset })).offset}.`)),
    part('Key', record, 'key'),
    part('Value', record, 'value'),
    record.headers.length > 0 && [el('h3', 'Headers'), el('div.body', record.headers.slice(0, ITEMS_MAX).map((header) =>
      el('div', preview(header, 'name'), ': ', el('span.string', header.value ?? preview(header, 'value')))))],
  ];
}
