/**
 * A lock that comes free when its holder stops renewing it, and a resource that refuses a holder who has lost it.
 *
 *     node examples/lock.ts
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { jetstream, JetStreamApiCodes, JetStreamApiError } from '@nats-io/jetstream';
import { Kvm } from '@nats-io/kv';
import { connect } from '@nats-io/transport-node';
import { startServer } from 'millrace';
import { retry } from './lib/retry.ts';

/** Short, so that the example ends soon. Take 30 s or more, and renew after a third of it. */
const TTL_MS = 3000;
const POLL_MS = 200;

const connection = await connect({ servers: process.env['NATS_URL'] ?? (await startServer()).url });
// The bucket's TTL holds for every value, so a plain update renews a lock.
const locks = await retry(() => new Kvm(jetstream(connection)).create('report-locks', { ttl: TTL_MS }));

interface Lock {
  readonly key: string;
  readonly holder: string;
  /** The revision at which the lock was taken. Every later holder has a higher one. */
  readonly token: number;
  /** The revision of the last renewal. */
  revision: number;
}

/** Resolves with undefined if the key is not at the revision that the write expects. */
async function unlessChanged<T>(write: () => Promise<T>): Promise<T | undefined> {
  try {
    return await retry(write);
  } catch (error) {
    if (error instanceof JetStreamApiError && error.code === JetStreamApiCodes.StreamWrongLastSequence)
      return undefined;
    throw error;
  }
}

async function take(key: string, holder: string): Promise<Lock | undefined> {
  const token = await unlessChanged(() => locks.create(key, holder));
  return token === undefined ? undefined : { key, holder, token, revision: token };
}

async function waitFor(key: string, holder: string): Promise<Lock> {
  for (;;) {
    const lock = await take(key, holder);
    if (lock !== undefined) return lock;
    await sleep(POLL_MS);
  }
}

/** Resolves with false if the lock is lost. The holder must then stop its work. */
async function renew(lock: Lock): Promise<boolean> {
  const revision = await unlessChanged(() => locks.update(lock.key, lock.holder, lock.revision));
  if (revision !== undefined) lock.revision = revision;
  return revision !== undefined;
}

/** Without the revision, it could delete the lock of the next holder. */
async function release({ key, revision }: Lock): Promise<void> {
  await unlessChanged(() => locks.delete(key, { previousSeq: revision }));
}

// The resource, such as a row of a database. It must compare the token and write in one step.
let highestToken = 0;
function write({ token }: Lock, text: string): void {
  const isStale = token < highestToken;
  if (!isStale) highestToken = token;
  console.log(`the report ${isStale ? 'refuses' : 'takes'} "${text}"`);
}

const anna = await waitFor('report', 'anna');
if (await renew(anna)) write(anna, 'anna 1');
if ((await take('report', 'ben')) === undefined) console.log('ben has to wait');

// Anna's process stalls, so her lock expires.
const ben = await waitFor('report', 'ben');
write(ben, 'ben 1');

// She wakes up, and doesn't know it yet.
write(anna, 'anna 2');
if (!(await renew(anna))) console.log('anna has lost the lock');

await release(ben);
if ((await take('report', 'carl')) !== undefined) console.log('the lock is free again');
await connection.close();
