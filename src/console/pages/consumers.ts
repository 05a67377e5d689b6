/** The console's lists of consumers, which show whether their workers keep up, and the button that pauses one. */
import type { ConsumerRow } from '../shapes.ts';
import { consumerAddress, streamAddress, type ConsumerName } from '../parts/addresses.ts';
import { conditionChips, input, labelled, link, type Child, type Page } from '../parts/elements.ts';
import { count, exact, listCaption, Rates } from '../parts/format.ts';
import { tie } from '../parts/identity.ts';
import { listPage } from '../parts/list-page.ts';
import { api } from '../parts/rights.ts';
import { act, askAndAct, change, mayChange, offer, type Shown } from '../parts/server.ts';
import { Table, type SortableColumn } from '../parts/table.ts';

const MAX_PAUSE_MINUTES = 7 * 24 * 60;

export function consumersPage(): Page {
  const rates = new Rates();
  return listPage({ view: 'consumers', title: 'Consumers', rates, keyOf, columns: columns(rates, false) });
}

/** The consumers on the page of the cluster or of a stream. */
export class ConsumerTable {
  readonly #rates = new Rates();
  readonly #table: Table<ConsumerRow>;

  constructor({ isOfOneStream }: { readonly isOfOneStream: boolean }) {
    this.#table = new Table({ columns: columns(this.#rates, isOfOneStream), keyOf });
  }

  get element(): HTMLElement {
    return this.#table.element;
  }

  show(shown: Shown<ConsumerRow>): void {
    const { rows, total } = shown;
    this.#rates.begin();
    this.#table.show(rows, listCaption(shown, `${rows.length} of ${exact(total)}, trouble first`, 'No consumers'));
  }
}

export function pauseButton(row: ConsumerRow): Child {
  const isAllowed = (): boolean => mayChange(row.account, api(`CONSUMER.PAUSE.${row.stream}.${row.name}`));
  const name = nameOf(row);
  const made = row.isPaused
    ? offer(isAllowed, 'Resume', () => resume(name))
    : offer(isAllowed, 'Pause …', () => pause(name));
  if (made === false) return undefined;
  // The attribute makes a refresh replace the button of a consumer that was created again.
  made.dataset['created'] = row.consumerCreated;
  return made;
}

function keyOf({ account, stream, name }: ConsumerRow): string {
  return `${account} ${stream} ${name}`;
}

function nameOf(row: ConsumerRow): ConsumerName {
  const name: ConsumerName = { account: row.account, stream: row.stream, consumer: row.name };
  tie(name, row);
  return name;
}

function columns(rates: Rates, isOfOneStream: boolean): SortableColumn<ConsumerRow>[] {
  const streamColumns: SortableColumn<ConsumerRow>[] = [
    { title: 'Stream', sort: 'stream', cell: (row) => link(streamAddress(row), row.stream) },
    { title: 'Account', sort: 'account', cell: ({ account }) => account },
  ];
  return [
    { title: 'Consumer', kind: 'name', sort: 'name', cell: (row) => link(consumerAddress(nameOf(row)), row.name) },
    ...(isOfOneStream ? [] : streamColumns),
    { title: 'State', kind: 'state', cell: ({ conditions, activity }) => conditionChips(conditions, activity) },
    {
      title: 'Delivered',
      kind: 'number',
      isMinor: true,
      cell: (row) => rates.of(keyOf(row), row.deliveries, row.atMs),
    },
    { title: 'Unprocessed', kind: 'number', sort: 'pending', cell: ({ pending }) => count(pending) },
    { title: 'Outstanding acks', kind: 'number', sort: 'ackPending', cell: ({ ackPending }) => count(ackPending) },
    {
      title: 'Redelivered',
      kind: 'number',
      sort: 'redelivered',
      isMinor: true,
      cell: ({ redelivered }) => count(redelivered),
    },
    { title: 'Waiting pulls', kind: 'number', sort: 'waiting', isMinor: true, cell: ({ waiting }) => count(waiting) },
    { title: '', kind: 'action', isMinor: true, cell: pauseButton },
  ];
}

function pause(name: ConsumerName): Promise<void> {
  const minutes = input({ type: 'number', min: 1, max: MAX_PAUSE_MINUTES, value: 10, required: true });
  return askAndAct({
    title: `Pause ${name.consumer} of ${name.stream} in ${name.account}`,
    text: 'Nothing is delivered meanwhile; messages stay in the stream.',
    fields: [labelled('Minutes', minutes)],
    needs: { account: name.account, operation: `CONSUMER.PAUSE.${name.stream}.${name.consumer}` },
    confirm: 'Pause',
    submit: async () => {
      await change('pauseConsumer', { ...name, minutes: minutes.valueAsNumber });
      return `${name.consumer} is paused`;
    },
  });
}

function resume(name: ConsumerName): Promise<void> {
  return act(async () => {
    await change('pauseConsumer', { ...name, minutes: 0 });
    return `${name.consumer} is no longer paused`;
  });
}
