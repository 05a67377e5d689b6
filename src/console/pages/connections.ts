/** The console's pages for client connections: the list for all servers, and the page of one connection. */
import type { ConnectionDetails, ConnectionRow } from '../shapes.ts';
import { address } from '../parts/addresses.ts';
import {
  chip,
  element,
  factItems,
  heading,
  link,
  section,
  update,
  type ShownFact,
  type Page,
} from '../parts/elements.ts';
import { bytes, count, duration, exact, perSecond, Rates, time } from '../parts/format.ts';
import { listPage } from '../parts/list-page.ts';
import { view } from '../parts/server.ts';
import { Table } from '../parts/table.ts';

export function connectionKey({ node, serverId, id }: ConnectionRow): string {
  return `${node} ${serverId} ${id}`;
}

export function connectionLink(row: ConnectionRow): HTMLElement {
  return link(address('connections', row.node, row.id, row.serverId), titleOf(row));
}

export function connectionsPage(): Page {
  return listPage({
    view: 'connections',
    title: 'Connections',
    keyOf: connectionKey,
    columns: [
      { title: 'Client', kind: 'name', sort: 'name', cell: connectionLink },
      { title: 'State', kind: 'state', cell: stateChip },
      { title: 'User', sort: 'user', cell: userOf },
      { title: 'Address', sort: 'address', isMinor: true, cell: (row) => row.address },
      { title: 'Server', sort: 'node', cell: ({ node }) => node },
      { title: 'In', kind: 'number', sort: 'inRate', cell: ({ inRate }) => perSecond(inRate) },
      { title: 'Out', kind: 'number', sort: 'outRate', cell: ({ outRate }) => perSecond(outRate) },
      { title: 'Bytes in', kind: 'number', sort: 'inByteRate', cell: (row) => perSecond(row.inByteRate, bytes) },
      { title: 'Bytes out', kind: 'number', sort: 'outByteRate', cell: (row) => perSecond(row.outByteRate, bytes) },
      {
        title: 'Pending bytes',
        kind: 'number',
        sort: 'pendingBytes',
        isMinor: true,
        cell: (row) => bytes(row.pendingBytes),
      },
      {
        title: 'Subscriptions',
        kind: 'number',
        sort: 'subscriptions',
        isMinor: true,
        cell: (row) => count(row.subscriptions),
      },
      {
        title: 'Uptime',
        kind: 'number',
        isMinor: true,
        cell: ({ atMs, sinceMs }) => duration((atMs - sinceMs) / 1000),
      },
    ],
  });
}

/** `linkedServerId`: that of the connection's row. Empty: the page shows the first connection that it finds. */
export function connectionPage(name: Readonly<Record<'node' | 'id', string>>, linkedServerId: string): Page {
  let serverId = linkedServerId;
  const rates = new Rates();
  const [head, facts] = [element('div'), element('dl', { class: 'tiles' })];
  const table = new Table<ConnectionDetails['busiest'][number]>({
    keyOf: ({ sid }) => sid,
    columns: [
      { title: 'Subject', kind: 'name', cell: ({ subject }) => subject },
      { title: 'Queue group', cell: ({ queue }) => queue },
      { title: 'Messages', kind: 'number', cell: ({ messages }) => exact(messages) },
    ],
  });
  const content = element('div', { hidden: true }, facts, section('Subscriptions', table.element));
  const breadcrumbs = () => [link('#/connections', 'Connections'), ` of ${name.node}`];
  return {
    title: `Connection ${name.id}`,
    element: element('div', {}, head, content),
    async refresh() {
      const { rows, silent, isListInDoubt } = await view('connection', name);
      const [found] = rows;
      serverId ||= found?.serverId ?? '';
      const hasRestarted = found !== undefined && found.serverId !== serverId;
      const row = hasRestarted ? undefined : found;
      const absence = silent.includes(name.node)
        ? 'does not answer'
        : isListInDoubt
          ? 'may be out of reach'
          : 'reports no such connection';
      content.hidden = row === undefined;
      if (row === undefined) {
        update(
          head,
          heading(`Connection ${name.id}`, breadcrumbs()),
          element('p', {}, `${name.node} ${hasRestarted ? 'has restarted, which closed this connection' : absence}.`),
        );
        return;
      }
      const { closed, busiest } = row;
      rates.begin();
      update(
        head,
        heading(
          titleOf(row),
          breadcrumbs(),
          closed === undefined ? stateChip(row) : chip(`closed: ${closed.reason}`, 'warn'),
        ),
      );
      update(facts, ...factItems(factsOf(row, rates)));
      table.show(
        busiest,
        busiest.length === 0
          ? 'No subscriptions'
          : `${busiest.length} of ${exact(row.subscriptions)}, the busiest first`,
      );
    },
  };
}

function factsOf(row: ConnectionRow & ConnectionDetails, rates: Rates): ShownFact[] {
  const { atMs, closed, roundTripMs } = row;
  return [
    ['User', userOf(row)],
    ['Library', row.program || undefined],
    ['Address', row.address],
    ['Transport', `${row.type}, ${row.isEncrypted ? 'TLS' : 'no TLS'}`],
    ['Connected', time(row.sinceMs)],
    ['Closed', closed && time(closed.atMs)],
    ['Last activity', time(row.activeMs)],
    ['Round trip', roundTripMs !== undefined && `${roundTripMs.toFixed(1)} ms`],
    ['Messages in', `${exact(row.inMessages)} (${rates.of('in', row.inMessages, atMs)})`],
    ['Messages out', `${exact(row.outMessages)} (${rates.of('out', row.outMessages, atMs)})`],
    ['Bytes in', `${bytes(row.inBytes)} (${rates.of('bytes in', row.inBytes, atMs, bytes)})`],
    ['Bytes out', `${bytes(row.outBytes)} (${rates.of('bytes out', row.outBytes, atMs, bytes)})`],
    ['Pending bytes', bytes(row.pendingBytes)],
  ];
}

function titleOf({ name, program, id }: ConnectionRow): string {
  return name || program || `Connection ${id}`;
}

function userOf({ user, account }: ConnectionRow): string {
  return user === '' ? account : `${user} in ${account}`;
}

function stateChip({ isSlow }: ConnectionRow): HTMLElement {
  return isSlow ? chip('reads slowly', 'warn') : chip('connected', 'good');
}
