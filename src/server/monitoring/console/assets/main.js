/** Owns the console's frame: which page is shown, and keeping it up to date while it is visible. */
import { byId, element, notify } from './elements.js';
import { bucketsPage } from './buckets.js';
import { clusterPage } from './cluster.js';
import { connectionsPage } from './connections.js';
import { consumersPage } from './consumers.js';
import { messagesPage } from './messages.js';
import { streamsPage } from './streams.js';

const REFRESH_MS = 2000;

/** A page is made from the parts of the address after its name; it has an `element`, and `refresh()` if it changes. */
const PAGES = {
  cluster: { title: 'Cluster', create: clusterPage },
  streams: { title: 'Streams', create: streamsPage },
  consumers: { title: 'Consumers', create: consumersPage },
  connections: { title: 'Connections', create: connectionsPage },
  buckets: { title: 'Key-value', create: bucketsPage },
  messages: { title: 'Messages', create: messagesPage, isHidden: true },
};

let page;
let timer;

function open() {
  const [name, ...parts] = location.hash.replace(/^#\/?/, '').split('/').map(decodeURIComponent);
  const known = Object.hasOwn(PAGES, name) ? name : 'cluster';
  const links = Object.entries(PAGES).filter(([, { isHidden }]) => !isHidden);
  byId('pages').replaceChildren(
    ...links.map(([each, { title }]) =>
      element('a', { href: `#/${each}`, 'aria-current': each === known && 'page' }, title),
    ),
  );
  notify('');
  document.title = `${PAGES[known].title} – Millrace`;
  page = PAGES[known].create(...parts);
  byId('main').replaceChildren(page.element);
  void refresh();
}

async function refresh() {
  clearTimeout(timer);
  const current = page;
  if (!document.hidden && current.refresh !== undefined) {
    try {
      const shown = await current.refresh();
      if (current !== page) return;
      byId('cluster-name').textContent = shown?.clusterName ?? '';
      if (byId('notice').dataset.isLost) notify('');
      delete byId('notice').dataset.isLost;
    } catch (error) {
      if (current !== page) return;
      notify(`${error.message}. Trying again …`);
      byId('notice').dataset.isLost = 'yes';
    }
  }
  timer = setTimeout(refresh, REFRESH_MS);
}

addEventListener('hashchange', open);
document.addEventListener('visibilitychange', () => document.hidden || refresh());
open();
