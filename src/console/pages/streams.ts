/** The console's list of streams, and the columns that other lists of streams share with it. */
import type { StreamRow } from '../shapes.ts';
import { streamAddress } from '../parts/addresses.ts';
import { editConfig, savedText } from '../parts/configuration.ts';
import { conditionChips, link, type Page } from '../parts/elements.ts';
import { bytes, count, Rates } from '../parts/format.ts';
import { listPage } from '../parts/list-page.ts';
import { api } from '../parts/rights.ts';
import { change, loginAccount, mayChange, offer, view } from '../parts/server.ts';
import { STREAM_SETTINGS } from '../parts/settings.ts';
import type { SortableColumn } from '../parts/table.ts';

/** The fewest replicas with which a stream survives the loss of a server. */
const PROPOSED_REPLICAS = 3;

export function streamsPage(): Page {
  const rates = new Rates();
  return listPage({
    view: 'streams',
    title: 'Streams',
    rates,
    keyOf: streamKey,
    columns: Object.values(streamColumns(rates)),
    buttons: () => [
      offer(() => mayChange(loginAccount() ?? '', api('STREAM.CREATE.*')), 'New stream …', createStream, 'primary'),
    ],
  });
}

export function streamKey({ account, name }: StreamRow): string {
  return `${account} ${name}`;
}

export function streamColumns(rates: Rates) {
  return {
    name: {
      title: 'Stream',
      kind: 'name',
      sort: 'name',
      cell: ({ account, name }) => link(streamAddress({ account, stream: name }), name),
    },
    account: { title: 'Account', sort: 'account', cell: ({ account }) => account },
    state: { title: 'State', kind: 'state', cell: (row) => conditionChips(row.conditions) },
    stored: { title: 'Stored', kind: 'number', cell: (row) => rates.of(streamKey(row), row.lastSeq, row.atMs) },
    messages: { title: 'Messages', kind: 'number', sort: 'messages', cell: ({ messages }) => count(messages) },
    size: { title: 'Size', kind: 'number', sort: 'bytes', cell: (row) => bytes(row.bytes) },
    consumers: {
      title: 'Consumers',
      kind: 'number',
      sort: 'consumers',
      isMinor: true,
      cell: ({ consumers }) => count(consumers),
    },
  } satisfies Record<string, SortableColumn<StreamRow>>;
}

async function createStream(): Promise<void> {
  const account = loginAccount();
  if (account === undefined) return;
  const replicas = (await view('servers')).total >= PROPOSED_REPLICAS ? PROPOSED_REPLICAS : 1;
  await editConfig({
    title: `New stream in ${account}`,
    config: { name: '', storage: 'file', retention: 'limits', discard: 'old', num_replicas: replicas },
    isNew: true,
    needs: { account },
    settings: STREAM_SETTINGS,
    save: async (config) => {
      const stream = String(config['name']);
      const saved = await change('saveStream', { account, stream, config, isNew: true });
      return savedText(stream, saved, 'created');
    },
  });
}
