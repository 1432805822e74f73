// All topics, and one topic with its tabs.
import { get, post, session } from './api.js';
import { chart, note, rates, series, spark } from './chart.js';
import { groupList } from './groups.js';
import { messages } from './messages.js';
import { bytes, count, dialog, el, field, form, link, list, poll, refill, short, state, table, tag, title, toast, topicLink } from './ui.js';

const number = (name, placeholder, min) => el('input', { name, type: 'number', min, placeholder });

function create() {
  dialog('New topic', [
    field('Name', el('input', { name: 'topic', required: true })),
    field('Partitions', number('partitions', 'Default of the broker', 1)),
    field('Replicas', number('replication', 'Default of the broker', 1)),
  ], el('button.main', 'Create'), async (values) => {
    await post('topic', values);
    location.hash = link('topic', { name: values.topic });
  });
}

function rate(name) {
  const points = rates(series(`topic ${name}`).slice(-30));
  return [spark(points), points.length ? short(points.at(-1)[1]) : '–'];
}

export const topics = (signal) => [
  title(el('h1', 'Topics'), !session.read_only && el('button.main', { onclick: create }, 'New topic')),
  list(signal, {
    path: 'topics',
    noun: 'topic',
    values: () => ({ internal: state().internal }),
    controls: (load) => el('label', el('input', { type: 'checkbox', checked: !!state().internal,
      onchange: (event) => load({ internal: event.target.checked ? 1 : null, page: null }) }), 'Internal topics'),
    seen: (items) => items.forEach((item) => note(`topic ${item.name}`, item.appended)),
    empty: ['There is no topic yet. Create one, or write to it:', el('code', 'echo hello | dlog produce demo')],
    columns: [
      ['Name', (t) => [topicLink(t.name), ' ', t.partitions_unwell > 0 && tag(`${t.partitions_unwell} under-replicated`, 'warn')]],
      ['Partitions', (t) => count(t.partitions), { width: 90, right: true }],
      ['Replicas', (t) => count(t.replication), { width: 90, right: true, wide: true }],
      ['Records', (t) => count(t.records), { width: 120, right: true }],
      ['Records a second', (t) => rate(t.name), { width: 170, right: true, wide: true }],
    ],
  }),
];

function partitions(signal, { name }) {
  const body = el('div');
  const produced = chart('Records a second', short);
  poll(signal, body, 2000, async () => {
    const all = (await get('topic', { topic: name }, signal)).partitions;
    const isKnown = all.every((p) => p.end_offset != null);
    produced.show(rates(note(`topic ${name}`, isKnown ? all.reduce((sum, p) => sum + +p.end_offset, 0) : null)));
    refill(body, table([
      ['Partition', (p) => el('a', { href: link('topic', { name, partition: p.partition }) }, p.partition), { width: 84 }],
      ['Leader', (p) => p.leader ?? tag('none', 'bad')],
      ['Replicas', (p) => p.replicas.join(', '), { wide: true }],
      ['In sync', (p) => p.isr.length < p.replicas.length ? tag(p.isr.join(', ') || 'none', 'warn') : p.isr.join(', ')],
      ['Start', (p) => count(p.start_offset), { right: true, wide: true }],
      ['End', (p) => count(p.end_offset), { right: true }],
    ], all));
  });
  return [el('div.charts', produced), body];
}

// 259200000 is hard to read: (3 d) stands behind it.
function meaning({ name, value }) {
  if (!/^\d{4,15}$/.test(value)) return null;
  if (name.endsWith('bytes')) return ` (${bytes(+value)})`;
  const [unit, ms] = [['d', 86400000], ['h', 3600000], ['min', 60000], ['s', 1000]].find(([, size]) => value >= size) ?? [];
  return name.endsWith('.ms') && unit ? ` (${+(value / ms).toFixed(1)} ${unit})` : null;
}

function settings(signal, { name }) {
  const body = el('div');
  const isOwn = (setting) => setting.source === 'topic';
  const change = (setting) => dialog(setting.name,
    field('Value', el('input', { name: 'value', value: setting.value }), `${setting.documentation ?? ''} Times and sizes may have units: 7d, 512MiB.`),
    [el('button.main', 'Save'), isOwn(setting) && el('button', { value: 'unset' }, 'Use the default')], async ({ value }, button) => {
      await post('settings', { topic: name, name: setting.name, value: button?.value === 'unset' ? null : value });
      await load();
    });
  async function load() {
    const all = await get('settings', { topic: name }, signal);
    refill(body, table([
      ['Setting', (s) => el('span', { title: s.documentation }, s.name)],
      ['Value', (s) => el(`span.mono${isOwn(s) ? '' : '.dim'}`, { title: s.value }, s.value, el('span.dim', meaning(s)))],
      ['Set by', (s) => isOwn(s) ? tag('topic', 'good') : el('span.dim', s.source), { width: 100, wide: true }],
      ['', (s) => !session.read_only && el('button.quiet', { onclick: () => change(s), 'aria-label': `Edit ${s.name}` }, 'Edit'), { width: 76, right: true }],
    ], all.sort((a, b) => isOwn(b) - isOwn(a) || a.name.localeCompare(b.name))));
  }
  poll(signal, body, 10000, load);
  return body;
}

function produce(signal, { name }) {
  const sent = el('span');
  return form([
    field('Key', el('input.mono', { name: 'key', placeholder: 'None' })),
    field('Value', el('textarea', { name: 'value', rows: 9 })),
    field('Headers', el('textarea', { name: 'headers', rows: 2, placeholder: 'trace=abc' }), 'One name=value a line.'),
    field('Partition', number('partition', 'By the key', 0)),
  ], [el('button.main', 'Send'), sent], async ({ key, value, headers, partition }) => {
    const pairs = headers.split('\n').filter((line) => line.trim()).flatMap((line, i) => {
      const [header, ...rest] = line.split('=');
      return [[`name${i}`, header.trim()], [`value${i}`, rest.join('=')]];
    });
    const at = await post('produce', { topic: name, key: key || null, value, partition, ...Object.fromEntries(pairs) });
    toast('Sent, and synced.');
    sent.replaceChildren(el('a', { href: link('topic', { name, open: `${at.partition}/${at.offset}` }) }, `Partition ${at.partition}, offset ${at.offset}`));
  });
}

export function topic(signal, values) {
  const tabs = new Map(Object.entries({ messages, groups: () => groupList(signal, values.name), partitions, settings, ...!session.read_only && { produce } }));
  const chosen = tabs.has(values.tab) ? values.tab : 'messages';
  return [
    title(el('h1', el('a', { href: link('topics') }, 'Topics / '), values.name)),
    el('nav.tabs', { 'aria-label': 'Parts of the topic' }, [...tabs.keys()].map((tab) => el('a',
      { href: link('topic', { name: values.name, tab: tab === 'messages' ? null : tab }), 'aria-current': tab === chosen && 'page' },
      tab[0].toUpperCase() + tab.slice(1)))),
    tabs.get(chosen)(signal, values),
  ];
}
