// The frame: which page the address names, the theme and the keys.
import { get, session } from './api.js';
import { access, cluster, transactions } from './cluster.js';
import { group, groups } from './groups.js';
import { overview } from './overview.js';
import { topic, topics } from './topics.js';
import { el, fill, link, pageName, state } from './ui.js';

const PAGES = new Map(Object.entries({ '': overview, topics, topic, groups, group, cluster, transactions, access }));
const main = document.querySelector('main');
let shown;

function show() {
  const name = pageName();
  const isFirst = !shown;
  shown?.abort();
  shown = new AbortController();
  for (const item of document.querySelectorAll('header nav a')) {
    if ([link(name), link(`${name}s`)].includes(item.hash)) item.setAttribute('aria-current', 'page');
    else item.removeAttribute('aria-current');
  }
  fill(main, PAGES.get(name)?.(shown.signal, state()) ?? el('div.card.note', 'There is no such page.'));
  document.title = `${state().name ?? main.querySelector('h1')?.textContent ?? 'Console'} · DistributedLog`;
  if (!isFirst) main.focus({ preventScroll: true });
}

const root = document.documentElement;
if (localStorage.theme) root.dataset.theme = localStorage.theme;
document.getElementById('theme').onclick = () => {
  const isDark = root.dataset.theme ? root.dataset.theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
  localStorage.theme = root.dataset.theme = isDark ? 'light' : 'dark';
};

addEventListener('keydown', (event) => {
  if (event.key !== '/' || event.target.matches('input, textarea, select')) return;
  event.preventDefault();
  main.querySelector('input[type=search]')?.focus();
});

// If that fails, so does the page, and says why.
Object.assign(session, await get('session').catch(() => ({})));
document.getElementById('who').textContent =
  [session.principal !== 'User:ANONYMOUS' && session.principal.replace(/^User:/, ''), session.read_only && 'read-only'].filter(Boolean).join(', ');
addEventListener('hashchange', show);
show();
