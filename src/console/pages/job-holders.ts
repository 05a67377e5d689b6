/** The columns that say, for each outstanding ack, which key the message holds, which worker has it, and for how long. */
import type { ConsumerDetails, OutstandingMessage, ViewRows } from '../shapes.ts';
import type { ConsumerName } from '../parts/addresses.ts';
import { element, type Child } from '../parts/elements.ts';
import { duration } from '../parts/format.ts';
import { loginAccount, may, request, view } from '../parts/server.ts';
import type { SortableColumn } from '../parts/table.ts';
import { WORKERS_REFRESH_MS } from '../time-limits.ts';
import { connectionLink } from './connections.ts';

/** Returns a sentence for the table's caption if the consumer doesn't record its workers, and otherwise nothing. */
export function whyNoWorkers({ outstanding }: ConsumerDetails): string {
  const isUnrecorded = outstanding.some(({ heldMs, worker }) => heldMs !== undefined && worker === undefined);
  return isUnrecorded
    ? '. Workers are recorded for pull consumers with a job setting, such as millrace.max_per_worker'
    : '';
}

export class JobHolders {
  readonly #name: ConsumerName;
  #keys = new Map<number, string | undefined>();
  /** Shown in place of a key. */
  #noKey = '';
  /** For each worker that was searched for: its connection, or why none was found. */
  #workers = new Map<string, ViewRows['workers'] | string>();
  #searchedMs = -Infinity;

  readonly columns: readonly SortableColumn<OutstandingMessage>[] = [
    { title: 'Key', cell: ({ seq }) => this.#keys.get(seq) ?? faint(this.#noKey) },
    { title: 'Held for', kind: 'number', cell: ({ heldMs }) => (heldMs === undefined ? '' : duration(heldMs / 1000)) },
    {
      title: 'Worker',
      cell: ({ worker, heldMs }) => {
        if (worker === undefined) return faint(heldMs === undefined ? 'none: the message waits' : 'not recorded');
        const row = this.#workers.get(worker) ?? '…';
        return typeof row === 'string' ? faint(row) : element('span', {}, connectionLink(row), ` ${row.address}`);
      },
    },
  ];

  constructor(name: ConsumerName) {
    this.#name = name;
  }

  async refresh(details: ConsumerDetails): Promise<void> {
    await Promise.all([this.#readKeys(details), this.#findWorkers(details)]);
  }

  /** Keys are parts of messages. Without the right to read those, the column says so. */
  async #readKeys({ info, outstanding }: ConsumerDetails): Promise<void> {
    const hasKeys = info.millrace?.num_blocked_keys !== undefined && outstanding.length > 0;
    const mayRead = may().messages && loginAccount() === this.#name.account;
    const answer = hasKeys && mayRead ? await request('jobKeys', this.#name).catch(() => undefined) : undefined;
    this.#keys = new Map(answer?.keys.map(({ seq, key }) => [seq, key]));
    if (hasKeys) this.#noKey = mayRead ? 'unknown' : 'needs a login';
    else this.#noKey = '–';
  }

  /** Each server looks at all its connections for this, so it is not done with every refresh. */
  async #findWorkers({ outstanding }: ConsumerDetails): Promise<void> {
    const workers = new Set(outstanding.flatMap(({ worker }) => worker ?? []));
    if (workers.size === 0 || performance.now() - this.#searchedMs < WORKERS_REFRESH_MS) return;
    const { rows, doubt } = await view('workers', { subjects: [...workers].join(' '), sort: 'name' });
    this.#searchedMs = performance.now();
    const absence = doubt === undefined ? 'disconnected' : `unknown, because ${doubt}`;
    this.#workers = new Map(
      [...workers].map((worker) => [worker, rows.find((row) => row.worker === worker) ?? absence]),
    );
  }
}

function faint(text: string): Child {
  return element('span', { class: 'faint' }, text);
}
