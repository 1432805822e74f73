// Nodes, transactions, users and rights.
import { get } from './api.js';
import { bytes, count, el, list, poll, refill, table, tag, time, title, topicLink } from './ui.js';

const health = (state) => tag(state, state === 'up' ? 'good' : 'bad');

function use(disk) {
  if (disk.size_bytes == null) return null;
  const share = 1 - disk.free_bytes / disk.size_bytes;
  return [el('meter', { value: share, high: .8, 'aria-label': 'Share of the disk that is used' }), `${Math.round(100 * share)} %`];
}

export function cluster(signal) {
  const [body, id] = [el('div'), el('span.mono.dim.wide')];
  poll(signal, body, 2000, async () => {
    const all = await get('cluster', {}, signal);
    id.textContent = all.cluster;
    refill(body, el('h2', 'Brokers'), table([
      ['Id', (b) => b.id, { width: 64 }], ['Address', (b) => `${b.host}:${b.port}`], ['Rack', (b) => b.rack, { wide: true }],
      ['State', (b) => health(b.state), { width: 90 }],
    ], all.brokers), el('h2', 'Disks'), table([
      ['Broker', (d) => d.broker, { width: 76 }], ['Directory', (d) => el('span.mono', { title: d.path }, d.path)], ['Used', use],
      ['Free', (d) => d.free_bytes == null ? null : bytes(d.free_bytes), { width: 110, right: true, wide: true }], ['State', (d) => health(d.state), { width: 90 }],
    ], all.brokers.flatMap((b) => b.disks.map((disk) => ({ ...disk, broker: b.id }))), 'No broker tells of its disks.'), el('h2', 'Controllers'), table([
      ['Id', (v) => v.id, { width: 64 }], ['Role', (v) => tag(v.role, v.role === 'leader' ? 'good' : '')], ['End of the log', (v) => count(v.end), { right: true, wide: true }],
      ['Lag', (v) => count(v.lag), { right: true }], ['Last heard', (v) => v.ms_ago == null ? 'never' : `${(v.ms_ago / 1000).toFixed(1)} s ago`, { right: true }],
    ], all.quorum, 'No controller leads. A majority of the voters has to run.'), el('h2', 'Reassignments'), table([
      ['Topic', (m) => topicLink(m.topic)], ['Partition', (m) => m.partition], ['Replicas', (m) => m.replicas.join(', '), { wide: true }],
      ['Adding', (m) => m.adding.join(', ')], ['Removing', (m) => m.removing.join(', ')],
    ], all.reassignments, 'No partition is moving.'));
  });
  return [title(el('h1', 'Cluster'), id), body];
}

export const transactions = (signal) => [title(el('h1', 'Transactions')), list(signal, {
  path: 'transactions',
  noun: 'transactional id',
  empty: 'No producer has a transactional id.',
  columns: [
    ['Transactional id', (t) => el('span', { title: t.transactional_id }, t.transactional_id)],
    ['State', (t) => tag(t.state, t.state === 'Ongoing' ? 'good' : t.state.startsWith('Prepare') ? 'warn' : ''), { width: 150 }],
    ['Began', (t) => time(t.began_ms).slice(0, 19), { width: 180, wide: true }],
    ['Topics', (t) => t.topics.length ? t.topics.map((name) => [topicLink(name), ' ']) : null, { wide: true }],
    ['Producer', (t) => `${t.producer_id}, epoch ${t.producer_epoch}`, { wide: true }],
  ],
})];

export const access = (signal) => [title(el('h1', 'Access')), el('h2', 'Users'), list(signal, {
  path: 'users',
  noun: 'user',
  empty: ['Nobody logs in with a password. This sets up TLS, users and rights:', el('code', 'dlog secure --help')],
  columns: [['User', (u) => u.name], ['Mechanisms', (u) => [u.scram_sha_256 && 'SCRAM-SHA-256', u.scram_sha_512 && 'SCRAM-SHA-512'].filter(Boolean).join(', ')]],
}), el('h2', 'Rights'), list(signal, {
  path: 'acls',
  key: 'acl_',
  noun: 'right',
  empty: ['There is no access control entry.', el('code', 'dlog acl add --help')],
  columns: [
    ['Principal', (a) => a.principal],
    ['Operation', (a) => [tag(a.permission, a.permission === 'allow' ? 'good' : 'bad'), ' ', a.operation]],
    ['Resource', (a) => [el('span.dim', `${a.resource} `), a.name, a.pattern === 'prefixed' && '…']],
    ['From', (a) => a.host === '*' ? 'anywhere' : a.host, { wide: true }],
  ],
})];
