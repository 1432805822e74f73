// Elements, tables, forms and numbers. Children are nodes or text, so no record can ever become markup.
import { get, pause } from './api.js';

const present = (children) => children.flat(Infinity).filter((child) => child != null && child !== false);

// el('a.tag', {href, onclick}, 'text', ...); the attributes may be left out.
export function el(selector, ...children) {
  const [name, ...classes] = selector.split('.');
  const node = ['svg', 'path'].includes(name) ? document.createElementNS('http://www.w3.org/2000/svg', name) : document.createElement(name);
  node.classList.add(...classes.filter(Boolean));
  if (children[0]?.constructor === Object) {
    for (const [key, value] of Object.entries(children.shift())) {
      if (key.startsWith('on')) node[key] = value;
      else if (value != null && value !== false) node.setAttribute(key, value === true ? '' : value);
    }
  }
  node.append(...present(children));
  return node;
}

export const fill = (node, ...children) => node.replaceChildren(...present(children));

// The address holds the state: #/topic?name=orders&tab=groups
export const link = (page, values = {}) => {
  const query = new URLSearchParams(Object.entries(values).filter(([, value]) => value != null && value !== '')).toString();
  return `#/${page}${query && '?'}${query}`;
};
export const state = () => Object.fromEntries(new URLSearchParams(location.hash.replace(/^[^?]*\??/, '')));
export const pageName = () => location.hash.slice(2).split('?')[0];
export const remember = (values) => history.replaceState(null, '', link(pageName(), { ...state(), ...values }));
export const topicLink = (name) => el('a', { href: link('topic', { name }), title: name }, name);

export const count = (n) => n == null ? '–' : typeof n === 'string' ? n : n.toLocaleString('en-US');
export const plural = (n, noun) => `${count(n)} ${noun}${n === 1 ? '' : 's'}`;
export const short = (n) => n.toLocaleString('en-US', { notation: 'compact', maximumFractionDigits: n >= 10 && n < 1000 ? 0 : 1 });
export function bytes(n) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(n, 1)) / 10));
  return `${(n / 1024 ** power).toFixed(power && n / 1024 ** power < 100 ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

// 2026-12-19 14:00:07.250, in local time.
export function time(ms) {
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60000);
  return ms == null || ms < 0 || isNaN(local) ? '–' : local.toISOString().slice(0, -1).replace('T', ' ');
}

export const tag = (text, kind = '') => el(`span.tag.${kind}`, text);
export const title = (...children) => el('div.title', ...children);

let toastTimer;
export function toast(text) {
  const node = document.getElementById('toast');
  node.textContent = text;
  clearTimeout(toastTimer);
  if (text) toastTimer = setTimeout(() => node.textContent = '', 4000);
}

// A column is [heading, cell(row), {width, right, wide}]; a wide one is left out in a narrow window.
const classesOf = ([, , how = {}]) => `${how.right ? '.right' : ''}${how.wide ? '.wide' : ''}`;
export const row = (columns, item) => el('tr', columns.map((column) => el(`td${classesOf(column)}`, column[1](item) ?? '–')));
export function table(columns, items, empty) {
  if (!items.length && empty) return el('div.card.note', empty);
  const heads = columns.map((column) => {
    const head = el(`th${classesOf(column)}`, { scope: 'col' }, column[0]);
    if (column[2]?.width) head.style.width = `${column[2].width}px`;
    return head;
  });
  return el('div.scroll', el('table', el('thead', el('tr', heads)), el('tbody', items.map((item) => row(columns, item)))));
}

// Replace what `node` shows, and keep the focus, the scroll position and any selection of the reader.
export function refill(node, ...children) {
  if (!getSelection().isCollapsed && node.contains(getSelection().anchorNode)) return;
  const targets = () => [...node.querySelectorAll('a, button')];
  const focus = targets().indexOf(document.activeElement);
  const left = node.querySelector('.scroll')?.scrollLeft;
  fill(node, children);
  targets()[focus]?.focus({ preventScroll: true });
  node.querySelector('.scroll')?.scrollTo({ left });
}

// Run `step` now and then until the signal ends. What goes wrong shows in `node` instead.
export async function poll(signal, node, ms, step) {
  while (!signal.aborted) {
    try {
      await step();
    } catch (error) {
      if (signal.aborted) return;
      fill(node, el('div.card.note', { role: 'alert' }, error.message));
      if (error.status === 401 || error.status === 403) return;
    }
    await pause(ms);
  }
}

// A list that the broker filters and pages. `key` tells two lists of one page apart in the address.
export function list(signal, { path, values = () => ({}), noun, columns, empty, key = '', controls, seen }) {
  const body = el('div');
  let loading;
  const load = (change) => {
    remember(change);
    loading?.abort();
    loading = new AbortController();
    const own = AbortSignal.any([signal, loading.signal]);
    const filter = state()[`${key}filter`];
    const page = +state()[`${key}page`] || 0;
    const turn = (text, to, isThere) => el('button', { disabled: !isThere, onclick: () => load({ [`${key}page`]: to || null }) }, text);
    poll(own, body, 2000, async () => {
      const { items, total, page_size: size } = await get(path, { ...values(), filter, page }, own);
      seen?.(items);
      refill(body, table(columns, items, filter ? `No ${noun} has “${filter}” in its name.` : empty), total > 0 && el('div.foot',
        el('span', total > size ? `${count(page * size + 1)} to ${count(page * size + items.length)} of ` : '', plural(total, noun)),
        (total > size || page > 0) && [turn('Previous', page - 1, page > 0), turn('Next', page + 1, (page + 1) * size < total)]));
    });
  };
  const search = el('input', { type: 'search', placeholder: 'Filter by name', 'aria-label': `Filter by the name of a ${noun}`,
    value: state()[`${key}filter`], oninput: () => load({ [`${key}filter`]: search.value, [`${key}page`]: null }) });
  load({});
  return [el('div.bar', search, controls?.(load)), body];
}

export const field = (label, input, hint) => el('label', el('span', label), input, hint && el('small', hint));
export const select = (attributes, options, chosen) =>
  el('select', attributes, options.map(([value, text]) => el('option', { value, selected: `${value}` === chosen }, text)));

// `submit` gets the values of the fields; what it throws stands above the buttons.
export function form(children, buttons, submit) {
  const fault = el('p.fault', { role: 'alert' });
  const node = el('form.fields', children, fault, el('div.bar', buttons));
  node.onsubmit = async (event) => {
    event.preventDefault();
    fault.textContent = '';
    try {
      await submit(Object.fromEntries(new FormData(node)), event.submitter);
    } catch (error) {
      fault.textContent = error.message;
    }
  };
  return node;
}

// It closes when `submit` returns anything but false.
export function dialog(heading, children, buttons, submit) {
  const node = el('dialog', { 'aria-label': heading, onclose: () => node.remove() },
    form([el('h2', heading), children], [buttons, el('button', { type: 'button', onclick: () => node.close() }, 'Cancel')],
      async (values, button) => await submit(values, button) === false || node.close()));
  document.querySelector('main').append(node);
  node.showModal();
}
