/**
 * A workload with a key-value bucket whose writers update by revision. No two updates of one revision succeed. A
 * get sees every write that any client knew of, unless the bucket asks for plain gets: then those of its own
 * connection.
 */
import type { Client } from '../clients/client.ts';
import { ATTEMPT_MS, outcomeOf, type PubAck, tryApi } from '../clients/jetstream.ts';
import { headerOf } from '../clients/message-reader.ts';
import type { Stage, Workload } from '../stage.ts';

const STREAM = 'KV_store';
const KEYS = ['$KV.store.a', '$KV.store.b', '$KV.store.c'];
const NO_MESSAGE_FOUND = 10_037;

interface Write {
  readonly key: string;
  /** The revision that it replaces; 0 if it creates the key. */
  readonly expected: number;
  revision?: number;
  isRefused?: boolean;
}

type Read = (client: Client, key: string) => Promise<{ revision: number; value: string } | undefined>;

export const bucket: Workload = async (stage) => {
  const { random } = stage;
  const reads = random.pick(['direct', 'direct', 'plain', 'leader'] as const);
  await stage.addStream(STREAM, {
    subjects: ['$KV.store.>'],
    max_msgs_per_subject: random.pick([1, 5]),
    discard: 'new',
    allow_direct: reads !== 'leader',
    allow_rollup_hdrs: true,
    deny_delete: true,
    metadata: reads === 'plain' ? { 'millrace.reads': reads } : {},
  });
  const register = new Register(stage, reads === 'leader' ? leaderGet : directGet, reads !== 'plain');
  const users = Array.from({ length: 3 }, () => register.user(stage.client('user')));
  const running = users.map((update) => stage.repeat('a user of the bucket', 400, () => update(random.pick(KEYS))));

  return async () => {
    for (const done of running) await done();
    for (const [at, key] of KEYS.entries()) await stage.eventually(`${key} is updated`, () => users[at]!(key));
  };
};

const directGet: Read = async (client, key) => {
  const answer = await client.request(`$JS.API.DIRECT.GET.${STREAM}.${key}`, '', { timeoutMs: ATTEMPT_MS });
  if (answer?.status === 404) return { revision: 0, value: '' };
  if (answer?.status !== 0) return undefined;
  return { revision: Number(headerOf(answer, 'Nats-Sequence')), value: answer.payload };
};

const leaderGet: Read = async (client, key) => {
  type Found = { readonly message: { readonly seq: number; readonly data: string } };
  const outcome = await tryApi<Found>(client, `STREAM.MSG.GET.${STREAM}`, { last_by_subj: key });
  if (outcome.kind === 'refused' && outcome.error?.err_code === NO_MESSAGE_FOUND) return { revision: 0, value: '' };
  if (outcome.kind !== 'done') return undefined;
  return { revision: outcome.value.message.seq, value: atob(outcome.value.message.data) };
};

class Register {
  readonly #stage: Stage;
  readonly #read: Read;
  readonly #isLinearizable: boolean;
  /** A value is the position of its write in this list. */
  readonly #writes: Write[] = [];
  /** The highest revision of each key that any client knows. */
  readonly #known = new Map<string, number>();
  /** The write that replaced each `<key> <revision>`. */
  readonly #successors = new Map<string, Write>();

  constructor(stage: Stage, read: Read, isLinearizable: boolean) {
    this.#stage = stage;
    this.#read = read;
    this.#isLinearizable = isLinearizable;
  }

  /** Returns a function that reads a key and updates it. That resolves with true if both have succeeded. */
  user(client: Client): (key: string) => Promise<boolean> {
    const { history } = this.#stage;
    const written = new Map<string, number>();
    client.onReconnect(() => {
      written.clear();
    });
    return async (key) => {
      await client.connected();
      const least = (this.#isLinearizable ? this.#known : written).get(key) ?? 0;
      const found = await this.#read(client, key);
      if (found === undefined) return false;
      const { revision, value } = found;
      history.count('gets');
      history.check(revision >= least, () => `${client.name} read revision ${revision} of ${key} after ${least}`);
      if (revision > 0) this.#stored(this.#writes[Number(value)]!, key, revision);
      await client.connected();
      const connection = client.connections;
      const updated = await this.#update(client, { key, expected: revision });
      if (updated !== undefined && connection === client.connections) written.set(key, updated);
      return updated !== undefined;
    };
  }

  async #update(client: Client, write: Write): Promise<number | undefined> {
    const { key, expected } = write;
    const options = { headers: { 'Nats-Expected-Last-Subject-Sequence': expected }, timeoutMs: ATTEMPT_MS };
    const outcome = outcomeOf<PubAck>(await client.request(key, String(this.#writes.push(write) - 1), options));
    write.isRefused = outcome.kind === 'refused';
    const revision = outcome.kind === 'done' ? outcome.value.seq : write.revision;
    if (revision !== undefined) this.#stored(write, key, revision);
    return outcome.kind === 'done' ? revision : undefined;
  }

  #stored(write: Write, key: string, revision: number): void {
    const { history } = this.#stage;
    const replaced = `${key} ${write.expected}`;
    const isOwn = write.key === key && (write.revision ??= revision) === revision && revision > write.expected;
    history.check(isOwn, () => `revision ${revision} of ${key} has the value of another write`);
    history.check(write.isRefused !== true, () => `revision ${revision} of ${key} is an update that was refused`);
    history.check((this.#successors.get(replaced) ?? write) === write, () => `two updates of ${replaced} succeeded`);
    this.#successors.set(replaced, write);
    this.#known.set(key, Math.max(revision, this.#known.get(key) ?? 0));
  }
}
