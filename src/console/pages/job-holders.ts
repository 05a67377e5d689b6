/** The columns that say, for each outstanding ack, which key the message holds, which worker has it, and for how long. */
import type { ConsumerDetails, OutstandingMessage, ViewRows } from '../shapes.ts';
import type { ConsumerName } from '../parts/addresses.ts';
import { element } from '../parts/elements.ts';
import { duration } from '../parts/format.ts';
import { loginAccount, may, request, view } from '../parts/server.ts';
import type { SortableColumn } from '../parts/table.ts';
import { WORKERS_REFRESH_MS } from '../time-limits.ts';
import { connectionLink } from './connections.ts';

export class JobHolders {
  readonly #name: ConsumerName;
  #keys = new Map<number, string | undefined>();
  #workers = new Map<string | undefined, ViewRows['workers']>();
  #searchedMs = -Infinity;

  readonly columns: readonly SortableColumn<OutstandingMessage>[] = [
    { title: 'Key', cell: ({ seq }) => this.#keys.get(seq) ?? '' },
    { title: 'Held for', kind: 'number', cell: ({ heldMs }) => (heldMs === undefined ? '' : duration(heldMs / 1000)) },
    {
      title: 'Worker',
      cell: ({ worker }) => {
        const row = this.#workers.get(worker);
        return row === undefined ? '' : element('span', {}, connectionLink(row), ` ${row.address}`);
      },
    },
  ];

  constructor(name: ConsumerName) {
    this.#name = name;
  }

  async refresh(details: ConsumerDetails): Promise<void> {
    await Promise.all([this.#readKeys(details), this.#findWorkers(details)]);
  }

  /** Keys are parts of messages. Without the right to read those, the column stays empty. */
  async #readKeys({ info, outstanding }: ConsumerDetails): Promise<void> {
    const hasKeys = info.millrace?.num_blocked_keys !== undefined && outstanding.length > 0;
    const mayRead = may().messages && loginAccount() === this.#name.account;
    const answer = hasKeys && mayRead ? await request('jobKeys', this.#name).catch(() => undefined) : undefined;
    this.#keys = new Map(answer?.keys.map(({ seq, key }) => [seq, key]));
  }

  /** Each server looks at all its connections for this, so it is not done with every refresh. */
  async #findWorkers({ outstanding }: ConsumerDetails): Promise<void> {
    const workers = new Set(outstanding.flatMap(({ worker }) => worker ?? []));
    if (workers.size === 0 || performance.now() - this.#searchedMs < WORKERS_REFRESH_MS) return;
    const { rows } = await view('workers', { subjects: [...workers].join(' '), sort: 'name' });
    this.#searchedMs = performance.now();
    this.#workers = new Map(rows.map((row) => [row.worker, row]));
  }
}
