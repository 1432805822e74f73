// The records of a topic: newest first, searched, or live.
import { get, pause, stream } from './api.js';
import { detail, download, preview } from './message.js';
import { count, el, fill, plural, remember, row, select, state, table, time } from './ui.js';

const LIVE_ROWS_MAX = 500;
const placeOf = (record) => `${record.partition}/${record.offset}`;

// key:abc header:trace=1 $.user.id=42 "other words" as the parameters of a search.
function filterOf(query = '') {
  const filter = {};
  for (const [, kind, path, word] of query.matchAll(/(?:(key|value|header):|(\$\.?))?((?:"[^"]*"|\S)+)/g)) {
    const name = kind ?? (path ? 'path' : 'text');
    const text = kind || path || /^"[^"]*"$/.test(word) ? word.replaceAll('"', '') : word;
    filter[name] = name === 'text' && filter.text ? `${filter.text} ${text}` : text;
  }
  return filter;
}

const COLUMNS = [
  ['Time', (r) => el('span.dim', time(r.timestamp)), { width: 196, wide: true }],
  ['Offset', (r) => [el('span.dim', `${r.partition}/`), r.offset], { width: 104 }],
  ['Key', (r) => preview(r, 'key'), { width: 120, wide: true }],
  ['Value', (r) => preview(r, 'value')],
];

// The table, and the record that is open beside it.
class Records {
  constructor(signal, topic) {
    Object.assign(this, { signal, topic, shown: [], rows: new Map(), aside: el('aside.card', { hidden: true, 'aria-label': 'Record' }) });
    this.table = table(COLUMNS, []);
    this.body = this.table.querySelector('tbody');
    this.body.onkeydown = (event) => {
      const next = { ArrowDown: event.target.nextSibling, ArrowUp: event.target.previousSibling, Enter: event.target }[event.key];
      if (!next) return;
      event.preventDefault();
      next.focus();
      if (event.key === 'Enter' || !this.aside.hidden) next.click();
    };
    addEventListener('keydown', (event) => event.key === 'Escape' && this.open(null), { signal });
  }

  // Rows that stay are not touched: the reader may have the focus or a selection there.
  show(records) {
    const rows = new Map(records.map((record) => [placeOf(record), this.rows.get(placeOf(record)) ?? this.rowOf(record)]));
    for (const [place, node] of this.rows) if (!rows.has(place)) node.remove();
    let next = this.body.firstChild;
    for (const node of rows.values()) {
      if (node === next) next = next.nextSibling;
      else this.body.insertBefore(node, next);
    }
    Object.assign(this, { rows, shown: records });
    if (this.body.firstChild) this.body.firstChild.tabIndex = 0;
  }

  rowOf(record) {
    const node = Object.assign(row(COLUMNS, record), { tabIndex: -1, onclick: () => this.open(placeOf(record), record) });
    node.ariaSelected = placeOf(record) === state().open;
    return node;
  }

  async open(place, record) {
    remember({ open: place });
    for (const [other, node] of this.rows) node.ariaSelected = other === place;
    this.aside.hidden = !place;
    if (!place) return;
    const [partition, offset] = place.split('/');
    try {
      const whole = record && !record.cut ? record : await get('message', { topic: this.topic, partition, offset }, this.signal);
      if (state().open === place) fill(this.aside, detail(whole, () => this.open(null)));
    } catch (error) {
      fill(this.aside, el('div.note', error.message));
    }
  }
}

// One search, from where the address says, and on when more is wanted.
class Search {
  constructor(signal, records, status) {
    const { name, q, from = 'newest', at, partition } = state();
    this.isOldest = from !== 'newest' && !state().live;
    this.what = { topic: name, partition, ...filterOf(q) };
    this.where = { order: this.isOldest ? 'oldest' : 'newest', time: from === 'time' && at ? new Date(at).getTime() : null, offset: from === 'offset' ? at : null };
    Object.assign(this, { signal, records, status, found: new Map(), scanned: 0, isFiltered: !!q });
  }

  add(events) {
    for (const { name, data } of events) if (name === 'record') this.found.set(placeOf(data), data);
  }

  // Records beyond the horizon wait: another partition may have some that belong before them.
  show(horizon) {
    const sign = this.isOldest ? 1 : -1;
    const all = [...this.found.values()].sort((a, b) => sign * (a.timestamp - b.timestamp || a.partition - b.partition || a.offset - b.offset));
    const settled = all.filter((record) => horizon == null || sign * (record.timestamp - horizon) <= 0);
    this.records.show(settled.length > this.records.shown.length || !this.isFinal ? settled : all);
  }

  async page() {
    const stop = new AbortController();
    const say = (progress, ...buttons) => this.status([
      plural(this.records.shown.length, 'record'),
      this.isFiltered && progress && ` found; searched ${count(this.scanned + progress.scanned)} of ${count(this.scanned + progress.scanned + progress.left)}`,
      progress?.partitions_left_out > 0 && `; ${plural(progress.partitions_left_out, 'partition')} left out: choose one`,
    ], buttons);
    const stopButton = el('button', { onclick: () => stop.abort() }, 'Stop');
    let progress;
    this.status('Reading…', stopButton);
    try {
      await stream('messages', { ...this.what, ...this.where }, AbortSignal.any([this.signal, stop.signal]), (events) => {
        this.add(events);
        const last = events.findLast((event) => event.name !== 'record');
        if (!last) return;
        progress = last.data;
        this.where.cursor = progress.cursor;
        this.isFinal = last.name === 'done';
        this.show(progress.horizon);
        say(progress, stopButton);
      });
    } catch (error) {
      if (!stop.signal.aborted) throw error;
      this.show(null);
    }
    if (progress?.left === 0 && !this.found.size) this.status(this.isFiltered ? `Nothing found in ${plural(this.scanned + progress.scanned, 'record')}.` : 'There are no records here.');
    else say(progress, progress?.left !== 0 && el('button', { onclick: () => this.run(() => this.page()) }, this.isOldest ? 'Show newer' : 'Show older'));
    this.scanned += progress?.scanned ?? 0;
  }

  // The tail begins first and the newest records follow, so that none falls between them.
  async live() {
    let cursor;
    const take = (events) => {
      const last = events.findLast((event) => event.name === 'live');
      const isNew = last && !cursor;
      cursor = last?.id ?? cursor;
      this.add(events);
      this.show(null);
      for (const old of this.records.shown.slice(LIVE_ROWS_MAX)) this.found.delete(placeOf(old));
      if (last) this.status([el('span.good', '● '), 'Live', last.data.skipped > 0 && `; ${plural(last.data.skipped, 'record')} skipped, too many to show`]);
      if (isNew) stream('messages', { ...this.what, cursor }, this.signal, take).catch(() => { /* the tail says what is wrong */ });
    };
    while (!this.signal.aborted) {
      const hidden = new AbortController();     // a browser has six connections for all its tabs
      document.addEventListener('visibilitychange', () => hidden.abort(), { signal: hidden.signal });
      try {
        await stream('tail', { ...this.what, cursor }, AbortSignal.any([this.signal, hidden.signal]), take);
      } catch (error) {
        if ([400, 401, 403].includes(error.status)) throw error;
        if (!this.signal.aborted && !hidden.signal.aborted) this.status([el('span.warn', '● '), `${error.message} Trying again…`]);
      }
      hidden.abort();
      await pause(500);
    }
  }

  run(step) {
    step().catch((error) => this.signal.aborted ||
      this.status(el('span.bad', error.message), el('button', { onclick: () => this.run(step) }, 'Try again')));
  }
}

export function messages(signal, values) {
  const records = new Records(signal, values.name);
  const foot = el('div.foot');
  const status = (text, buttons) => fill(foot, el('span', text), buttons);
  const more = el('div.foot');
  let running;

  function start(change) {
    remember(change);
    const { from, at: where, live: isLive } = state();
    Object.assign(at, { hidden: !!isLive || !['time', 'offset'].includes(from), type: from === 'time' ? 'datetime-local' : 'number', value: where ?? '' });
    order.disabled = !!isLive;
    live.ariaPressed = !!isLive;
    running?.abort();
    running = new AbortController();
    records.show([]);
    const search = new Search(AbortSignal.any([signal, running.signal]), records, (text, buttons) => {
      const isPaging = records.shown.length > 0 && [buttons].flat()[0]?.textContent?.startsWith('Show');
      status(text, [!isPaging && buttons, el('button.quiet', { onclick: () => download(`${values.name}.ndjson`, records.shown) }, 'Download')]);
      fill(more, isPaging && buttons);
    });
    search.run(() => isLive ? search.live() : search.page());
  }

  const query = el('input', { type: 'search', value: values.q, 'aria-label': 'Search', placeholder: 'Search: text  key:abc  header:trace=1  $.user.id=42',
    oninput: () => query.value || start({ q: null }) });
  const order = select({ 'aria-label': 'Start', onchange: () => start({ from: order.value, at: null }) },
    [['newest', 'Newest first'], ['oldest', 'Oldest first'], ['time', 'From a time'], ['offset', 'From an offset']], values.from);
  const at = el('input', { min: 0, step: 1, 'aria-label': 'Time or offset', onchange: () => start({ at: at.value }) });
  const partition = select({ 'aria-label': 'Partition', onchange: () => start({ partition: partition.value }) }, [['', 'All partitions']]);
  const live = el('button', { type: 'button', onclick: () => start({ live: state().live ? null : 1 }) }, 'Live');
  const onsubmit = (event) => {
    event.preventDefault();
    start({ q: query.value });
  };

  get('topic', { topic: values.name }, signal).then((topic) => partition.append(...topic.partitions.map((p) =>
    el('option', { value: p.partition, selected: `${p.partition}` === values.partition }, `Partition ${p.partition}`))), () => { /* the search says why */ });
  start({});
  if (values.open) records.open(values.open);
  return [el('form.bar', { role: 'search', onsubmit }, query, el('button', 'Search'), order, at, partition, live), foot,
    el('div.split', el('div.records', records.table, more), records.aside)];
}
