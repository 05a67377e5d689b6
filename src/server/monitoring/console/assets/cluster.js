/** Owns the first page: servers with their health, and which of them lead and hold the streams that matter now. */
import { chip, element, factList, notify } from './elements.js';
import { bytes, count, duration, perSecond, Rates, streamLink } from './format.js';
import { act, may, view } from './server.js';
import { Table } from './table.js';

const SHOWN_STREAMS = 25;
const STATES = {
  leader: ['leads', 'good'],
  current: ['current', 'faint'],
  behind: ['behind', 'warn'],
  offline: ['offline', 'bad'],
  unknown: ['holds it', 'faint'],
};

export function clusterPage() {
  const rates = new Rates();
  const cards = element('div', { class: 'cards' });
  const map = element('div');
  const stepDown = async () => {
    if ((await act('stepDownMeta')) !== undefined) notify('Another server is about to lead the meta group');
  };
  const move = element('button', { hidden: true, click: stepDown }, 'Move meta leader');
  let table;
  let columns = '';

  return {
    element: element(
      'div',
      {},
      element('h2', {}, 'Servers'),
      cards,
      element('div', { class: 'tools' }, move),
      element('h2', {}, 'Streams and their replicas'),
      map,
    ),
    async refresh() {
      const [servers, streams] = await Promise.all([
        view('servers', { sort: 'name' }),
        view('streams', { limit: SHOWN_STREAMS }),
      ]);
      rates.begin();
      move.hidden = !may().actions || servers.rows.length < 2;
      cards.replaceChildren(...servers.rows.map((server) => card(server, rates)));
      const names = servers.rows.map(({ name }) => name);
      if (table === undefined || columns !== names.join(' ')) {
        columns = names.join(' ');
        table = replicaTable(names, rates);
        map.replaceChildren(table.element);
      }
      const caption = `${streams.rows.length} of ${streams.total} streams: those in trouble, then the busiest`;
      table.show(streams.rows, { caption });
      return servers;
    },
  };
}

function card(server, rates) {
  const { name, isUp, isMetaLeader, version, reasons } = server;
  const isKnown = server.atMs !== undefined;
  const state = !isUp ? ['offline', 'bad'] : reasons.length > 0 ? ['unhealthy', 'bad'] : ['healthy', 'good'];
  const rate = (key) => perSecond(rates.of(`${name} ${key}`, server[key], server.atMs));
  const facts = isKnown && [
    ['Messages in', rate('inMessages')],
    ['Messages out', rate('outMessages')],
    ['Connections', count(server.connections)],
    ['Streams led', `${count(server.led)} of ${count(server.streams)}`],
    ['Consumers', count(server.consumers)],
    ['File streams', share(server.fileBytes, server.fileLimitBytes)],
    ['Disk', server.diskTotalBytes && share(server.diskTotalBytes - server.diskFreeBytes, server.diskTotalBytes)],
    ['Memory', bytes(server.residentBytes)],
    ['Runs for', duration(server.uptimeSeconds)],
  ];
  return element(
    'section',
    { class: 'card', 'aria-label': `Server ${name}` },
    element(
      'header',
      {},
      element('h3', {}, name),
      element('span', {}, chip(...state), isMetaLeader && chip('meta leader')),
    ),
    isKnown ? factList(facts) : element('p', { class: 'faint' }, `Version ${version} tells nothing more`),
    server.isFull && element('p', { class: 'bad' }, 'Full: publishes are refused'),
    reasons.length > 0 && element('ul', { class: 'reasons' }, ...reasons.map((reason) => element('li', {}, reason))),
  );
}

function share(used, limit) {
  if (!limit) return bytes(used);
  const meter = element('meter', { max: limit, high: limit * 0.9, optimum: 0, value: used });
  return element('span', {}, `${bytes(used)} of ${bytes(limit)} `, meter);
}

function replicaTable(names, rates) {
  const replica = (name) => ({
    title: name,
    chips: ({ replicas }) =>
      replicas
        .filter((each) => each.name === name)
        .map(({ state, lag }) => {
          const [text, kind] = STATES[state];
          return [lag > 0 && state !== 'current' ? `${text}: ${count(lag)}` : text, kind];
        }),
  });
  return new Table({
    keyOf: ({ account, name }) => `${account} ${name}`,
    columns: [
      { title: 'Stream', text: ({ name }) => name, link: streamLink, isName: true },
      { title: 'Account', text: ({ account }) => account, isMinor: true },
      {
        title: 'Leader',
        text: ({ leader }) => leader ?? 'none',
        kind: ({ leader }) => (leader === undefined ? 'bad' : undefined),
      },
      {
        title: 'Stored',
        isNumber: true,
        text: ({ account, name, lastSeq, atMs }) => perSecond(rates.of(`${account} ${name}`, lastSeq ?? 0, atMs)),
      },
      ...names.map(replica),
    ],
  });
}
