// All groups, and one group with its lag.
import { get, post, session } from './api.js';
import { chart, note, rates, series, spark } from './chart.js';
import { count, dialog, el, field, fill, link, list, poll, refill, select, short, table, tag, title, toast, topicLink } from './ui.js';

const stateTag = (state) => tag(state, { Stable: 'good', Empty: '', Dead: '' }[state] ?? 'warn');

// `topic`: only the groups that read it, with their lag there.
export function groupList(signal, topic) {
  const key = (group) => `lag ${topic ?? ''} ${group.group}`;
  return list(signal, {
    path: 'groups',
    noun: 'group',
    values: () => ({ topic }),
    seen: (items) => items.forEach((group) => note(key(group), group.lag)),
    empty: [topic ? 'No group has an offset in this topic.' : 'There is no group yet.', el('code', `dlog consume ${topic ?? 'demo'} --group billing`)],
    columns: [
      ['Group', (g) => el('a', { href: link('group', { name: g.group }), title: g.group }, g.group)],
      ['State', (g) => stateTag(g.state), { width: 170, wide: true }],
      ['Protocol', (g) => g.type, { width: 110, wide: true }],
      ['Lag', (g) => [spark(series(key(g)).slice(-30)), count(g.lag)], { width: 170, right: true }],
    ],
  });
}

export const groups = (signal) => [title(el('h1', 'Groups')), groupList(signal)];

function reset(group, topics) {
  const plan = el('div');
  const at = el('input', { name: 'at', step: 1, min: 0, 'aria-label': 'Time or offset', hidden: true });
  const apply = el('button.main', { value: 'apply', disabled: true }, 'Reset');
  const forget = () => {      // what is applied is what was previewed
    apply.disabled = true;
    fill(plan);
  };
  const to = select({ name: 'to', onchange: () => {
    const isAsked = ['time', 'offset'].includes(to.value);
    Object.assign(at, { hidden: !isAsked, required: isAsked, type: to.value === 'time' ? 'datetime-local' : 'number' });
    forget();
  } }, [['earliest', 'The oldest record'], ['latest', 'The end'], ['time', 'A time'], ['offset', 'An offset']]);
  at.oninput = forget;
  dialog(`Reset offsets of ${group}`, [field('Topic', select({ name: 'topic', onchange: forget }, topics.map((name) => [name, name]))), field('To', to), at, plan],
    [el('button', 'Preview'), apply], async (values, button) => {
      const request = { group, topic: values.topic, to: values.to, [values.to]: values.to === 'time' ? new Date(values.at).getTime() : values.at };
      if (button?.value === 'apply') return post('reset', request).then(() => toast('The offsets are reset.'));
      const change = (p) => p.committed == null ? '–' : p.new < p.committed ? `reads ${count(p.committed - p.new)} again` : p.new > p.committed ? `skips ${count(p.new - p.committed)}` : 'no change';
      fill(plan, table([['Partition', (p) => p.partition, { width: 84 }], ['Now', (p) => count(p.committed), { right: true, wide: true }],
        ['New', (p) => count(p.new), { right: true }], ['Effect', change, { width: 170, right: true }]], await get('reset', request)));
      apply.disabled = false;
      return false;
    });
}

export function group(signal, { name }) {
  const [body, status] = [el('div'), el('span')];
  const [lag, consumed] = [chart('Lag, in records', (n) => count(Math.round(n))), chart('Records consumed a second', short)];
  let topics = [];
  const button = el('button', { disabled: true, onclick: () => reset(name, topics) }, 'Reset offsets');
  poll(signal, body, 2000, async () => {
    const { state, members, offsets } = await get('group', { group: name }, signal);
    const sum = (part) => offsets.reduce((total, p) => total + +p[part], 0);
    topics = [...new Set(offsets.map((p) => p.topic))];
    Object.assign(button, { disabled: members.length > 0 || !topics.length, title: members.length ? 'Stop the consumers of the group first' : '' });
    lag.show(note(`lag  ${name}`, sum('lag')));
    consumed.show(rates(note(`committed ${name}`, sum('committed'))));
    fill(status, stateTag(state));
    refill(body, el('h2', 'Partitions'), table([
      ['Topic', (p) => topicLink(p.topic)],
      ['Partition', (p) => p.partition, { width: 84, right: true }],
      ['Committed', (p) => p.committed == null ? null
        : el('a', { href: link('topic', { name: p.topic, partition: p.partition, from: 'offset', at: p.committed }) }, count(p.committed)), { right: true, wide: true }],
      ['End', (p) => count(p.end), { right: true, wide: true }],
      ['Lag', (p) => count(p.lag), { right: true }],
      ['Client', (p) => p.client, { wide: true }],
    ], offsets, 'The group has no offsets.'), el('h2', 'Members'), table([
      ['Client', (m) => m.client],
      ['Host', (m) => m.host],
      ['Partitions', (m) => offsets.filter((p) => p.member === m.member).length, { width: 90, right: true }],
      ['Member id', (m) => el('span.mono.dim', { title: m.member }, m.member), { wide: true }],
    ], members, 'No consumer of this group is running.'));
  });
  return [title(el('h1', el('a', { href: link('groups') }, 'Groups / '), name), status, !session.read_only && button), el('div.charts', lag, consumed), body];
}
