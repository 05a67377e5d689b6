/** Entry point of the web console. It shows the page that the address names, and refreshes it while it is visible. */
import { bucketsPage, keysPage } from './pages/buckets.ts';
import { clusterPage } from './pages/cluster.ts';
import { connectionPage, connectionsPage } from './pages/connections.ts';
import { consumerPage } from './pages/consumer.ts';
import { consumersPage } from './pages/consumers.ts';
import { messagesPage } from './pages/messages.ts';
import { mqttSessionPage, mqttSessionsPage } from './pages/mqtt-sessions.ts';
import { objectsPage, objectStoresPage } from './pages/objects.ts';
import { streamPage } from './pages/stream.ts';
import { streamsPage } from './pages/streams.ts';
import { byId, element, messageOf, notify, type Page } from './parts/elements.ts';
import { REPLACED } from './parts/identity.ts';
import { findOtherConsoles, showOutage } from './parts/outage.ts';
import { CHANGED, LOGGED_OUT, refreshRights } from './parts/server.ts';
import { LATE_ANSWER_MS, MAX_REFRESH_PAUSE_MS, REFRESH_MS } from './time-limits.ts';

/** The pause after a refresh is at least so many times as long as the refresh, so that a large cluster is spared. */
const PAUSE_FACTOR = 4;
/** A footnote explains this name on each page that shows it. */
const DEFAULT_ACCOUNT = '$G';

interface Section {
  readonly title: string;
  readonly list: () => Page;
  /** Creates the page of one item from the parts of the address after the section's name. */
  readonly item?: (first: string, second: string, third: string) => Page;
  /** The section that the navigation marks in place of this one. */
  readonly within?: string;
}

const SECTIONS = new Map<string, Section>([
  ['cluster', { title: 'Cluster', list: clusterPage }],
  ['streams', { title: 'Streams', list: streamsPage, item: (account, stream) => streamPage({ account, stream }) }],
  [
    'consumers',
    {
      title: 'Consumers',
      list: consumersPage,
      item: (account, stream, consumer) => consumerPage({ account, stream, consumer }),
    },
  ],
  [
    'connections',
    {
      title: 'Connections',
      list: connectionsPage,
      item: (node, id, serverId) => connectionPage({ node, id }, serverId),
    },
  ],
  ['buckets', { title: 'Key-value', list: bucketsPage, item: (account, bucket) => keysPage({ account, bucket }) }],
  [
    'objects',
    { title: 'Objects', list: objectStoresPage, item: (account, bucket) => objectsPage({ account, bucket }) },
  ],
  ['mqtt', { title: 'MQTT', list: mqttSessionsPage, item: (account, client) => mqttSessionPage({ account, client }) }],
  [
    'messages',
    {
      title: 'Messages',
      list: streamsPage,
      item: (account, stream, upTo) => messagesPage({ account, stream }, upTo),
      within: 'streams',
    },
  ],
]);

let page: Page | undefined;
let timer: number | undefined;
/** The page that is being refreshed, and whether something has changed since that began. */
let refreshing: Page | undefined;
let isStale = false;
/** When the page was last refreshed. Undefined: never. */
let shownMs: number | undefined;

function open(): void {
  const [asked = '', first = '', second = '', third = ''] = location.hash.replace(/^#\/?/, '').split('/').map(decoded);
  const name = SECTIONS.has(asked) ? asked : 'cluster';
  const { title, list, item, within = name } = SECTIONS.get(name)!;
  const links = [...SECTIONS].filter(([, section]) => section.within === undefined);
  byId('pages').replaceChildren(
    ...links.map(([each, section]) =>
      element('a', { href: `#/${each}`, 'aria-current': each === within && 'page' }, section.title),
    ),
  );
  notify('');
  page?.close?.();
  shownMs = undefined;
  page = item === undefined || second === '' ? list() : item(first, second, third);
  byId('main').replaceChildren(page.element);
  document.title = `${page.title ?? title} – Millrace`;
  void refresh();
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    // An address that was typed may contain a bare percent sign.
    return part;
  }
}

async function refresh(): Promise<void> {
  const current = page;
  isStale = current === refreshing;
  if (current === undefined || isStale || document.hidden) return;
  clearTimeout(timer);
  refreshing = current;
  const startMs = performance.now();
  void findOtherConsoles();
  void refreshRights();
  const late = setTimeout(() => {
    if (current === refreshing) showOutage('The server has not answered yet', shownMs);
  }, LATE_ANSWER_MS);
  const problem = await current.refresh().then(() => undefined, messageOf);
  clearTimeout(late);
  if (current !== refreshing) return;
  refreshing = undefined;
  if (problem === undefined) shownMs = Date.now();
  showOutage(problem, shownMs);
  byId('default-account').hidden = !current.element.textContent.includes(DEFAULT_ACCOUNT);
  timer = setTimeout(() => void refresh(), pauseAfter(performance.now() - startMs));
}

function pauseAfter(tookMs: number): number {
  return isStale ? 0 : Math.min(MAX_REFRESH_PAUSE_MS, Math.max(REFRESH_MS, tookMs * PAUSE_FACTOR));
}

addEventListener('hashchange', () => {
  for (const dialog of document.querySelectorAll('dialog')) dialog.close();
  open();
  scrollTo(0, 0);
  // The link that was followed has left the page.
  byId('main').focus({ preventScroll: true });
});
// A new page shows nothing that the former user has read.
addEventListener(LOGGED_OUT, open);
addEventListener(REPLACED, () => {
  open();
  notify('What this page showed was deleted and created again. It now shows the new one.', 'bad');
});
addEventListener(CHANGED, () => void refresh());
document.addEventListener('visibilitychange', () => void refresh());
byId('skip').addEventListener('click', (event) => {
  event.preventDefault();
  byId('main').focus();
});
open();
