/**
 * A workload of linearizable direct gets through every node, while a busy client writes a few keys. A get sees every
 * write that any client knew of when it was sent, with or without a read lease, and has one answer. After the faults,
 * each node answers them.
 */
import type { Client } from '../clients/client.ts';
import { ATTEMPT_MS, outcomeOf, type PubAck } from '../clients/jetstream.ts';
import { headerOf } from '../clients/message-reader.ts';
import { ReadChecker } from '../models/checkers.ts';
import type { Stage, Workload } from '../stage.ts';

const STREAM = 'COUNTER';
const GET = `$JS.API.DIRECT.GET.${STREAM}`;

/** A subject, and the latest sequence that any client knows of it. */
interface Key {
  readonly subject: string;
  readonly reads: ReadChecker;
}

export const replicaReads: Workload = async (stage) => {
  const { world, history, random } = stage;
  const complain = history.complainAbout('linearizable gets');
  const keys = ['a', 'b', 'ab'].map((name): Key => ({
    subject: `${STREAM}.${name}`,
    reads: new ReadChecker(complain),
  }));
  const settings = { subjects: [`${STREAM}.*`], allow_direct: true, max_msgs_per_subject: 1 };
  await stage.addStream(STREAM, { ...settings, num_replicas: world.nodes.length });
  const readers = world.nodes.map((node) => new Reader(stage, stage.client('reader', { node, stays: true })));
  const write = async ({ client }: Reader, { subject, reads }: Key): Promise<boolean> => {
    const outcome = outcomeOf<PubAck>(await client.request(subject, '', { timeoutMs: ATTEMPT_MS }));
    if (outcome.kind === 'done') reads.knows(outcome.value.seq);
    return outcome.kind === 'done';
  };
  for (const key of keys)
    await stage.eventually(`${key.subject} has a message`, () => write(random.pick(readers), key));
  const running = stage.repeat('reading', 15, () => {
    const [writer, key] = [random.pick(readers), random.pick(keys)];
    const read = (): void => {
      random.pick(readers).read(key);
    };
    // The followers are furthest behind just after an acknowledgement.
    if (random.chance(0.5) && writer.client.isConnected) void write(writer, key).then(read);
    else read();
    return Promise.resolve();
  });

  return async () => {
    await running();
    for (const reader of readers) {
      const { name } = reader.client.node;
      const { confirmed } = reader;
      await stage.eventually(`${name} answers a linearizable get`, () => {
        reader.read(random.pick(keys));
        return reader.confirmed > confirmed;
      });
      await stage.eventually(`every get through ${name} has an answer`, () => reader.isServed);
    }
  };
};

class Reader {
  readonly client: Client;
  /** The number of gets that were answered with a message. */
  confirmed = 0;
  readonly #stage: Stage;
  /** The gets of the present connection that have no answer yet, by their reply subject. */
  readonly #open = new Map<string, { readonly finish: (seq: number) => void; readonly isLocal: boolean }>();
  readonly #answered = new Set<string>();
  #sent = 0;

  constructor(stage: Stage, client: Client) {
    const { history } = stage;
    this.client = client;
    this.#stage = stage;
    client.onReconnect(() => {
      this.#open.clear();
    });
    client.subscribe(`${client.name}.*`, (answer) => {
      const get = this.#open.get(answer.subject);
      history.check(!this.#answered.has(answer.subject), () => `a get through ${client.node.name} got a second answer`);
      this.#answered.add(answer.subject);
      this.#open.delete(answer.subject);
      if (get === undefined || (answer.status !== 0 && answer.status !== 404)) return;
      this.confirmed++;
      get.finish(Number(headerOf(answer, 'Nats-Sequence') ?? 0));
      if (this.#replica?.handle.status.role === 'follower') history.count('gets at followers');
    });
  }

  /** A get that its node has passed on to another one may be lost with that. */
  get isServed(): boolean {
    return ![...this.#open.values()].some(({ isLocal }) => isLocal);
  }

  read({ subject, reads }: Key): void {
    if (!this.client.isConnected) return;
    const reply = `${this.client.name}.${++this.#sent}`;
    this.#open.set(reply, { finish: reads.begin(), isLocal: this.#replica?.instance.status.current === true });
    if (this.#replica?.handle.leases?.index !== undefined) this.#stage.history.count('gets under a read lease');
    // A get with a body takes the path of all API calls.
    if (this.#stage.random.chance(0.2)) this.client.publish(GET, JSON.stringify({ last_by_subj: subject }), { reply });
    else this.client.publish(`${GET}.${subject}`, '', { reply });
  }

  get #replica() {
    return this.#stage.inspector.replicasOf(STREAM).find(({ node }) => node === this.client.node.name);
  }
}
