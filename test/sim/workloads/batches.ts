/**
 * A workload that publishes atomic and fast batches, some of them with a gap or a bad message. An atomic batch is
 * stored in one piece or not at all. A fast one keeps its order, and has what its last reply counts. One
 * without a flaw succeeds, unless a fault excuses it.
 */
import type { Client } from '../clients/client.ts';
import { ATTEMPT_MS, outcomeOf, readStream } from '../clients/jetstream.ts';
import type { Stage, Workload } from '../stage.ts';

const FAST = { start: 0, append: 1, commit: 2, end: 3, ping: 4 };
/** No stream has this sequence, so a message that expects it is refused. */
const REFUSED = { 'Nats-Expected-Last-Subject-Sequence': 2 ** 53 - 2 };

interface Batch {
  readonly id: string;
  readonly mode: 'atomic' | 'fail' | 'ok';
  readonly size: number;
  /** The number of a message that is not sent, or must be refused; 0 for none. */
  readonly flawed: number;
  readonly flaw: 'gap' | 'refused';
  readonly sentMs: number;
  /** The messages up to this number were acknowledged. */
  confirmed: number;
}

export const batches: Workload = async (stage) => {
  const { world, random, operator } = stage;
  await stage.addStream('BATCH', { subjects: ['batch.*'], allow_atomic: true, allow_batched: true });
  const all: Batch[] = [];
  const senders = [stage.client('batcher'), stage.client('batcher')].map((client) =>
    stage.repeat(client.name, 600, () => {
      const size = random.integer(1, 9);
      const flawed = size > 2 && random.chance(0.3) ? random.integer(2, size) : 0;
      const [mode, flaw] = [random.pick(['atomic', 'fail', 'ok'] as const), random.pick(['gap', 'refused'] as const)];
      const batch = { id: `b${all.length}`, mode, size, flawed, flaw, sentMs: world.nowMs, confirmed: 0 };
      all.push(batch);
      return (mode === 'atomic' ? sendAtomic : sendFast)(stage, client, batch);
    }),
  );
  return async () => {
    for (const done of senders) await done();
    // The last replies to fast batches may still come.
    await world.sleep(ATTEMPT_MS);
    const content = await stage.eventually('BATCH is read', () => readStream(world, operator.admin, 'BATCH'));
    for (const batch of all)
      judge(
        stage,
        batch,
        content.filter(({ payload }) => payload.startsWith(`${batch.id} `)),
      );
  };
};

function numbersOf({ size, flawed, flaw }: Batch): number[] {
  return Array.from({ length: size }, (_, at) => at + 1).filter((number) => number !== flawed || flaw !== 'gap');
}

async function sendAtomic({ world, random }: Stage, client: Client, batch: Batch): Promise<void> {
  const { id, size, flawed } = batch;
  await client.connected();
  for (const number of numbersOf(batch)) {
    const headers = { 'Nats-Batch-Id': id, 'Nats-Batch-Sequence': number, ...(number === flawed && REFUSED) };
    const [subject, payload] = [`batch.${number}`, `${id} ${number}`];
    if (number < size) client.publish(subject, payload, { headers, ...(number === 1 && { reply: client.newInbox() }) });
    else {
      const commit = { headers: { ...headers, 'Nats-Batch-Commit': 1 }, timeoutMs: ATTEMPT_MS };
      if (outcomeOf(await client.request(subject, payload, commit)).kind === 'done') batch.confirmed = size;
    }
    if (random.chance(0.2)) await world.sleep(50 * random.next());
  }
}

async function sendFast({ world, random }: Stage, client: Client, batch: Batch): Promise<void> {
  const { id, mode, size, flawed } = batch;
  await client.connected();
  const inbox = `${client.newInbox()}.${id}.${random.pick([1, 3, 100])}.${mode}`;
  let isWhole = true;
  const endsEmpty = size === 1 || random.chance(0.5);
  const unsubscribe = client.subscribe(`${inbox}.>`, ({ subject, status, payload }) => {
    // A ping after the commit finds no batch, and its refusal may arrive before the commit's answer.
    if (!endsEmpty && subject === `${inbox}.${size}.${FAST.ping}.$FI`) return;
    const reply = (status === 0 ? JSON.parse(payload) : {}) as { type?: string; count?: number; error?: object };
    // A batch that allows gaps counts the messages that it has lost too.
    if (mode === 'ok' && (reply.type === 'gap' || reply.error !== undefined || status !== 0)) isWhole = false;
    if (isWhole && reply.count !== undefined && reply.error === undefined) batch.confirmed = reply.count;
  });
  const send = (number: number, op: keyof typeof FAST, payload = ''): void => {
    const headers = number === flawed && op !== 'ping' && { headers: REFUSED };
    client.publish(`batch.${number}`, payload, { reply: `${inbox}.${number}.${FAST[op]}.$FI`, ...headers });
  };
  for (const number of numbersOf(batch)) {
    send(number, number === 1 ? 'start' : number === size && !endsEmpty ? 'commit' : 'append', `${id} ${number}`);
    if (random.chance(0.1)) send(number, 'ping');
    if (random.chance(0.2)) await world.sleep(50 * random.next());
  }
  if (endsEmpty) send(size + 1, 'end');
  world.clients.after(ATTEMPT_MS, unsubscribe);
  await world.sleep(300);
}

function judge({ history, world }: Stage, batch: Batch, stored: readonly { seq: number; payload: string }[]): void {
  const { mode, size, flawed, confirmed } = batch;
  const numbers = stored.map(({ payload }) => Number(payload.split(' ')[1]));
  const check = (holds: boolean, what: string): void => {
    history.check(holds, () => `the batch ${JSON.stringify(batch)} ${what}: ${numbers.join()}`);
  };
  check(numbers.length >= confirmed, 'lacks acknowledged messages');
  check(!numbers.includes(flawed), 'has a message that was to be refused');
  check(
    numbers.every((number, at) => (mode === 'ok' ? number > (numbers[at - 1] ?? 0) : number === at + 1)),
    'is out of order',
  );
  if (mode === 'atomic' && stored.length > 0) {
    check(stored.length === size && stored.at(-1)!.seq - stored[0]!.seq === size - 1, 'is not stored in one piece');
  }
  if (flawed === 0 && confirmed < size)
    world.excuses.judge('abandoned batch', batch.sentMs, `the batch ${JSON.stringify(batch)} has failed`);
  if (confirmed > 0) history.count(`batches of the mode ${mode}`);
}
