/**
 * Three accounts under load, for the tests that back up a whole cluster. STATS mirrors the orders of APP, and drains its
 * outbox. The jobs of BILLING all fail, and become dead letters.
 */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { JetStreamManager, StreamConfig } from '@nats-io/jetstream';
import { waitFor } from '../harness/wait-for.ts';
import { accountContents, addBusyConsumer } from './account-contents.ts';

const PAUSE_MS = 5;

export type Managers = Readonly<Record<'app' | 'stats' | 'billing', JetStreamManager>>;

/** The exports of APP. */
export const EXPORTS = [
  { service: '$JS.API.CONSUMER.>', response_type: 'stream' },
  { service: '$JS.FC.>' },
  { stream: 'to.stats.>' },
];

/** The configuration of the other two accounts. */
export function otherAccounts(password: string): Readonly<Record<'STATS' | 'BILLING', object>> {
  const imports = [
    { service: { account: 'APP', subject: '$JS.API.CONSUMER.>' }, to: 'APP.API.CONSUMER.>' },
    { service: { account: 'APP', subject: '$JS.FC.>' } },
    { stream: { account: 'APP', subject: 'to.stats.>' } },
  ];
  return {
    STATS: { jetstream: true, users: [{ user: 'stats', password }], imports },
    BILLING: { jetstream: true, users: [{ user: 'billing', password }] },
  };
}

/** The data that a restore must bring back, as plain JSON. */
export interface Promised {
  /** The numbers below this were acknowledged in all accounts. */
  readonly count: number;
  /** The contents of a stream that has no load. */
  readonly ledger: object[];
}

/** Creates the streams, and then publishes each number in all accounts until it is stopped. */
export class AccountsLoad {
  readonly #ledger: object[];
  readonly #running: Promise<void>;
  #count = 0;
  #isStopped = false;

  private constructor(managers: Managers, ledger: object[]) {
    this.#ledger = ledger;
    this.#running = this.#run(managers);
    // `stop` reports a failure.
    this.#running.catch(() => undefined);
  }

  static async start(managers: Managers): Promise<AccountsLoad> {
    const { app, stats, billing } = managers;
    const add = (manager: JetStreamManager, name: string, config: Partial<StreamConfig> = {}) =>
      waitFor(`the stream ${name}`, () => manager.streams.add({ name, num_replicas: 3, ...config }));
    const fromApp = (name: string) => ({ name, external: { api: 'APP.API', deliver: `to.stats.${name}` } });
    await add(app, 'LEDGER');
    for (let i = 0; i < 10; i++) await app.jetstream().publish('LEDGER', `entry ${i}`, { msgID: `${i}` });
    await addBusyConsumer(app, 'LEDGER');
    await add(app, 'ORDERS');
    await add(app, 'OUTBOX', { retention: 'workqueue' });
    await add(stats, 'ORDERS', { mirror: fromApp('ORDERS') });
    await add(stats, 'INBOX', { sources: [fromApp('OUTBOX')] });
    await add(billing, 'DEAD', { subjects: ['dead.>'], metadata: { 'millrace.accept_dead_letters': 'true' } });
    await add(billing, 'JOBS', { retention: 'workqueue' });
    const metadata = { 'millrace.dead_letter': 'dead' };
    await billing.consumers.add('JOBS', { durable_name: 'worker', ack_policy: 'explicit', metadata });
    const load = new AccountsLoad(managers, await accountContents(app, ['LEDGER']));
    await waitFor('some load', () => load.#count > 20);
    return load;
  }

  /** Read it before a backup begins. */
  get promised(): Promised {
    return { count: this.#count, ledger: this.#ledger };
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#running;
  }

  async #run(managers: Managers): Promise<void> {
    const [app, billing] = [managers.app.jetstream(), managers.billing.jetstream()];
    const worker = await billing.consumers.get('JOBS', 'worker');
    for (; !this.#isStopped; this.#count++) {
      const text = String(this.#count);
      await Promise.all([app.publish('ORDERS', text), app.publish('OUTBOX', text), billing.publish('JOBS', text)]);
      (await worker.next())?.term();
      // The rest of the machine needs CPU time too, and each message is read back singly.
      await delay(PAUSE_MS);
    }
  }
}

async function payloadsOf(manager: JetStreamManager, stream: string): Promise<string[]> {
  const { first_seq: first, last_seq: last } = (await manager.streams.info(stream)).state;
  const payloads: string[] = [];
  for (let seq = Math.max(1, first); seq <= last; seq++) {
    const message = await manager.streams.getMessage(stream, { seq });
    if (message !== null) payloads.push(message.string());
  }
  return payloads;
}

/** Checks that no account lacks a message, and that the copies continue. */
export async function assertRestored({ app, stats, billing }: Managers, { count, ledger }: Promised): Promise<void> {
  assert.equal(JSON.stringify(await accountContents(app, ['LEDGER'])), JSON.stringify(ledger));
  for (const stream of ['ORDERS', 'OUTBOX']) await app.jetstream().publish(stream, 'later');
  for (const name of ['ORDERS', 'INBOX']) {
    await waitFor(`a new message in ${name} of STATS`, async () => {
      const seq = (await stats.streams.info(name)).state.last_seq;
      return (await stats.streams.getMessage(name, { seq }))?.string() === 'later';
    });
  }
  const orders = await payloadsOf(app, 'ORDERS');
  assert.deepEqual(await payloadsOf(stats, 'ORDERS'), orders);
  // A message that left its queue during the backup may be there twice. The queue is read first, for the same reason.
  const jobs = new Set([...(await payloadsOf(billing, 'JOBS')), ...(await payloadsOf(billing, 'DEAD'))]);
  const inbox = new Set(await payloadsOf(stats, 'INBOX'));
  for (const [what, found] of Object.entries({ orders, inbox: [...inbox], jobs: [...jobs] })) {
    const numbers = found
      .filter((text) => text !== 'later')
      .map(Number)
      .sort((a, b) => a - b);
    assert.deepEqual(numbers, [...numbers.keys()], `${what} has a gap`);
    assert.ok(numbers.length >= count, `${what}: ${numbers.length} of ${count}`);
  }
}
