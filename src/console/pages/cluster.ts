/**
 * The console's first page: traffic and backlog, the servers with their health, and the streams and consumers in
 * trouble.
 */
import type { ConsumerRow, ReplicaRow, ServerRow, SilentServerRow, StreamRow, View } from '../shapes.ts';
import { Charts } from '../parts/charts.ts';
import {
  adviceBoxes,
  button,
  chip,
  conditionChips,
  element,
  factItems,
  heading,
  section,
  update,
  type Child,
  type Page,
} from '../parts/elements.ts';
import { bytes, count, countOf, duration, exact, listCaption, Rates } from '../parts/format.ts';
import { act, change, mayChangeCluster, view } from '../parts/server.ts';
import { Table, type SortableColumn } from '../parts/table.ts';
import { ConsumerTable } from './consumers.ts';
import { streamColumns, streamKey } from './streams.ts';

const SHOWN_STREAMS = 25;
const SHOWN_CONSUMERS = 5;
const REPLICA_STATES: Readonly<Record<ReplicaRow['state'], readonly [text: string, kind: string]>> = {
  leader: ['leader', 'good'],
  current: ['current', 'faint'],
  behind: ['behind', 'warn'],
  offline: ['offline', 'warn'],
  unknown: ['replica', 'faint'],
};

export function clusterPage(): Page {
  const rates = new Rates();
  const charts = new Charts({}, [
    { title: 'Messages per second', labels: ['In', 'Out'] },
    { title: 'Backlog of all consumers', labels: ['Unprocessed', 'Outstanding acks'] },
  ]);
  const buttons = element('div', { class: 'tools' });
  const state = element('span');
  const cards = element('div', { class: 'cards' });
  const consumerTable = new ConsumerTable({ isOfOneStream: false });
  const streamArea = element('div');
  /** The table has a column for each server, so it is replaced when they change. */
  let replicas: { readonly servers: string; readonly table: Table<StreamRow> } | undefined;

  return {
    element: element(
      'div',
      {},
      heading('Cluster', [], state, buttons),
      charts.element,
      section('Servers', cards),
      section('Consumers', consumerTable.element),
      section('Streams and their replicas', streamArea),
    ),
    async refresh() {
      const [servers, streams, consumers] = await Promise.all([
        view('servers', { limit: 200 }),
        view('streams', { limit: SHOWN_STREAMS }),
        view('consumers', { limit: SHOWN_CONSUMERS }),
        charts.refresh(),
      ]);
      rates.begin();
      update(buttons, mayChangeCluster() && servers.rows.length > 1 && button('Move meta leader', moveMetaLeader));
      update(state, ...summary(servers, streams, consumers));
      update(cards, ...servers.rows.map((server) => card(server, rates)));
      consumerTable.show(consumers);
      const names = servers.rows.map(({ name }) => name).sort();
      if (replicas?.servers !== names.join(' ')) {
        const shared = streamColumns(rates);
        const columns = [shared.name, shared.account, shared.state, shared.stored, ...names.map(replicaColumn)];
        replicas = { servers: names.join(' '), table: new Table({ keyOf: streamKey, columns }) };
        streamArea.replaceChildren(replicas.table.element);
      }
      const caption = `${streams.rows.length} of ${exact(streams.total)}, trouble first, then the busiest`;
      replicas.table.show(streams.rows, listCaption(streams, caption, 'No streams'));
    },
    close: () => {
      charts.close();
    },
  };
}

/** Returns a chip for each kind of thing in trouble, so that a phone shows the state without scrolling. */
function summary(
  servers: View<ServerRow | SilentServerRow>,
  streams: View<StreamRow>,
  consumers: View<ConsumerRow>,
): HTMLElement[] {
  const { stopped, trouble } = streams.counts;
  const isBad = streams.rows.some(
    (row) => row.leader !== undefined && row.conditions.some(({ severity }) => severity === 'bad'),
  );
  const chips = [
    stopped > 0 ? chip(`${countOf(stopped, 'stream')} stopped`, 'bad') : undefined,
    troubleChip('server', servers),
    trouble > 0 ? chip(`${countOf(trouble, 'stream')} in trouble`, isBad ? 'bad' : 'warn') : undefined,
    troubleChip('consumer', consumers),
  ].filter((each) => each !== undefined);
  return chips.length > 0 ? chips : [chip('healthy', 'good')];
}

function troubleChip(noun: string, { rows, counts }: View<SilentServerRow | ConsumerRow>): HTMLElement | undefined {
  const worst = rows.map(({ conditions }) => conditions[0]?.severity ?? 'note').filter((each) => each !== 'note');
  if (worst.length === 0) return undefined;
  const text = `${countOf(Math.max(worst.length, counts.trouble), noun)} in trouble`;
  return chip(text, worst.includes('bad') ? 'bad' : 'warn');
}

function moveMetaLeader(): Promise<void> {
  return act(async () => {
    await change('stepDownMeta', {});
    return 'Another server is about to lead the meta group';
  });
}

function card(server: ServerRow | SilentServerRow, rates: Rates): HTMLElement {
  const { name, version, conditions } = server;
  const known = 'atMs' in server ? server : undefined;
  const state = healthChip(server);
  return element(
    'section',
    { class: 'card', 'aria-label': `Server ${name}` },
    element(
      'header',
      {},
      element('h4', {}, name),
      element('span', {}, state, known?.isMetaLeader === true && chip('meta leader')),
    ),
    known === undefined ? element('p', { class: 'faint' }, `Version ${version}`) : serverFacts(known, rates),
    ...adviceBoxes(conditions),
  );
}

function healthChip(server: ServerRow | SilentServerRow): HTMLElement {
  if (!('atMs' in server)) return chip(server.isUp ? 'no answer' : 'offline', 'bad');
  return conditionChips(server.conditions);
}

function serverFacts(server: ServerRow, rates: Rates): HTMLElement {
  const { name, atMs, diskTotalBytes, diskFreeBytes = 0 } = server;
  const traffic = `${rates.of(`${name} in`, server.inMessages, atMs)} in, ${rates.of(`${name} out`, server.outMessages, atMs)} out`;
  const unknown = server.isListInDoubt === true && server.streams === 0 ? 'unknown' : undefined;
  const facts = factItems([
    ['Messages', traffic],
    ['Connections', count(server.connections)],
    ['Streams led', unknown ?? `${count(server.led)} of ${count(server.streams)}`],
    ['Consumers', unknown ?? count(server.consumers)],
    ['File streams', unknown ?? share(server.fileBytes, server.fileLimitBytes)],
    ['Disk', diskTotalBytes !== undefined && share(diskTotalBytes - diskFreeBytes, diskTotalBytes)],
    ['Memory', bytes(server.residentBytes)],
    ['Uptime', duration(server.uptimeSeconds)],
    ['Version', server.version],
  ]);
  return element('dl', { class: 'pairs' }, ...facts);
}

function share(used: number, limit = 0): Child {
  if (limit <= 0) return bytes(used);
  const meter = element('meter', { max: limit, high: limit * 0.9, optimum: 0, value: used });
  return element('span', {}, `${bytes(used)} of ${bytes(limit)} `, meter);
}

function replicaColumn(server: string): SortableColumn<StreamRow> {
  return {
    title: server,
    cell: ({ replicas }) => {
      const replica = replicas.find(({ name }) => name === server);
      if (replica === undefined) return undefined;
      const [text, kind] = REPLICA_STATES[replica.state];
      if (replica.copy !== undefined && replica.state === 'behind') return chip(replica.copy, kind);
      if (replica.lag <= 0 || replica.state === 'current') return chip(text, kind);
      return chip(`${text}: lacks ${count(replica.lag)} log ${replica.lag === 1 ? 'entry' : 'entries'}`, kind);
    },
  };
}
