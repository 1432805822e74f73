// Lines over time. A point is [milliseconds, value].
import { el, fill } from './ui.js';

const POINTS_MAX = 1800;

function pathOf(points, top) {
  const from = points[0][0];
  const span = points.at(-1)[0] - from || 1;
  return points.map(([at, value], i) => `${i ? 'L' : 'M'}${(100 * (at - from) / span).toFixed(2)} ${(100 - 100 * value / top).toFixed(2)}`).join('');
}

const canvas = (name, ...paths) => el(name, { viewBox: '0 0 100 100', preserveAspectRatio: 'none', 'aria-hidden': 'true' }, paths);
const topOf = (points) => Math.max(1, ...points.map(([, value]) => value));

export const spark = (points) => canvas('svg.spark', points.length > 1 && el('path.line', { d: pathOf(points, topOf(points)) }));

export function chart(label, format) {
  const [now, scale, since, plot] = [el('b'), el('span'), el('span'), canvas('svg')];
  const node = el('div.card.chart', el('span.dim', label), now, el('small', el('span'), scale), plot, el('small', since, el('span', 'now')));
  node.show = (points) => {
    now.textContent = points.length ? format(points.at(-1)[1]) : '–';
    if (points.length < 2) return;
    const top = topOf(points);
    const seconds = Math.round((points.at(-1)[0] - points[0][0]) / 1000);
    const d = pathOf(points, top);
    scale.textContent = format(top);
    since.textContent = seconds < 120 ? `${seconds} s ago` : `${Math.round(seconds / 60)} min ago`;
    fill(plot, el('path.area', { d: `${d}V100H0Z` }), el('path.line', { d }));
  };
  return node;
}

// What this tab has seen of a value, by name. It outlives the page that shows it.
const seen = new Map();
export const series = (name) => seen.get(name) ?? [];
export function note(name, value) {
  if (value != null) seen.set(name, [...series(name).slice(1 - POINTS_MAX), [Date.now(), +value]]);
  return series(name);
}

// A counter as its growth in a second.
export const rates = (points) => points.slice(1).map(([at, value], i) => [at, Math.max(0, value - points[i][1]) * 1000 / Math.max(1, at - points[i][0])]);
