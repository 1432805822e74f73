// What is wrong, how large the cluster is, and how much goes through this node.
import { get } from './api.js';
import { chart, rates } from './chart.js';
import { bytes, count, el, fill, link, plural, poll, refill, title } from './ui.js';

// Commands in a piece of advice stand out.
const advice = (text) => text.split(/(dlog (?:cluster|topic|txn|log) [a-z-]+(?: --[a-z-]+(?: [A-Z0-9]\w*)?| ID)*)/)
  .map((part, i) => i % 2 ? el('code', part) : part);

function verdict(status) {
  if (status.well) return el('div.card.verdict.good', el('strong', 'All is well'), el('p', 'Every broker answers, and every replica is in sync.'));
  return el('div.card.verdict.bad', el('strong', plural(status.problems.length, 'problem')),
    status.problems.map((problem) => [el('p.what', problem.what), el('p', advice(problem.advice))]));
}

const figures = (status = {}) => [
  ['Brokers', status.brokers, 'cluster'], ['Topics', status.topics, 'topics'], ['Partitions', status.partitions, 'topics'],
  ['Under-replicated', status.partitions_under_replicated, 'cluster'], ['Without a leader', status.partitions_without_leader, 'cluster'],
].map(([label, value, page]) => el('a.card.figure', { href: link(page) }, el('span.dim', label), el('b', count(value))));

export function overview(signal) {
  const findings = el('div', el('div.card.verdict.dim'));
  const numbers = el('div.figures', figures());
  const charts = { bytes_in: chart('Produced', (n) => `${bytes(n)}/s`), bytes_out: chart('Consumed', (n) => `${bytes(n)}/s`) };
  const throughput = el('div');
  const both = el('div.charts', Object.values(charts));

  poll(signal, findings, 3000, async () => {
    const status = await get('status', {}, signal);
    refill(findings, verdict(status));
    refill(numbers, figures(status));
  });
  fill(throughput, both);
  poll(signal, throughput, 2000, async () => {
    const samples = await get('rates', {}, signal);
    // The last one is of this moment: right after the one before, it would show noise.
    if (samples.length > 2 && samples.at(-1).time - samples.at(-2).time < 2000) samples.splice(-2, 1);
    for (const [name, node] of Object.entries(charts)) node.show(rates(samples.map((sample) => [sample.time, sample[name]])));
    if (!both.isConnected) fill(throughput, both);
  });
  return [title(el('h1', 'Overview')), findings, numbers, el('h2', 'Throughput of this node'), throughput];
}
