/** The clients of one routing topology. They set up its receivers, send its probes, and note what arrives. */
import type { RawClient, Reply } from '../../rig/raw-client.ts';
import type { Fleet } from './fleet.ts';
import type { Difference } from './model.ts';
import { times } from './random-topology.ts';
import type { Call, Client, Death, Probe, Receiver, Topology, World } from './topology.ts';
import { agrees, COPY, feedSubject, type Outcome, type Wanted, wantedOf } from './verdicts.ts';

/** Several, because queue groups choose at random. */
const MESSAGES_PER_PROBE = 3;
/** Every third plain subscriber has so many connections, which makes the server deliver to them in runs. */
const CROWD = 4;
/** Subscribers answer with this text. Every other answer comes from a server. */
const ANSWER = 'answer';
const STREAM_EXISTS = 10058;
const STREAM_IS_GONE = 10059;
const CALL_TIMEOUT_MS = 10_000;
/** Also takes the messages that earlier rounds have left. */
const PULL = JSON.stringify({ batch: 100, expires: 1e9 });

/** A probe that is ready to be sent. */
interface Armed {
  readonly probe: Probe;
  readonly wanted: Wanted;
  /** Sends the probe once, and returns what becomes of each of its messages. */
  readonly fire: () => Outcome[];
}

type Round = readonly { readonly armed: Armed; readonly outcome: Outcome }[];

export class Trial {
  readonly topology: Topology;
  /** Probes that were not sent because the reference server is known to differ, with the reason. */
  readonly skipped: Difference[] = [];
  readonly #fleet: Fleet;
  readonly #clients = new Map<string, Promise<RawClient>>();
  /** Each of these removes a receiver. */
  readonly #receivers = new Map<Receiver, () => unknown>();
  /** Each of these removes what a probe of the current world needed. */
  #endings: (() => unknown)[] = [];
  #armed: Armed[] = [];
  /** The last two rounds. */
  #rounds: Round[] = [];
  /** By the payload of the message. */
  readonly #outcomes = new Map<string, Outcome>();
  #lastId = 0;
  #plainSubscribers = 0;

  constructor(topology: Topology, fleet: Fleet) {
    this.topology = topology;
    this.#fleet = fleet;
  }

  get probes(): number {
    return this.#armed.length;
  }

  /** Whether the last round agrees with the model so far. */
  get agrees(): boolean {
    return this.#rounds.at(-1)!.every(({ armed, outcome }) => agrees(outcome, armed.wanted));
  }

  /** The probes that disagree in the last two rounds. */
  get disagreements(): { readonly probe: Probe; readonly wanted: Wanted; readonly outcome: Outcome }[] {
    const wrong = this.#rounds.flat().filter(({ armed, outcome }) => !agrees(outcome, armed.wanted));
    return wrong.map(({ armed: { probe, wanted }, outcome }) => ({ probe, wanted, outcome }));
  }

  /** Listens in every account for what a server publishes on the subjects that senders name. */
  async overhear(): Promise<void> {
    // The reference server sends a PubAck into an account that only imports the message. It would also give its
    // "no responders" to this subscription, in place of the sender's.
    if (this.#hasReference) return;
    for (const place of this.topology.places) {
      const connection = await this.#connect({ place, node: 0, isRestricted: false });
      connection.subscribe('_INBOX.*.*', undefined, ({ subject, payload, replyTo }) => {
        const id = replyTo === '' ? subject.split('.')[2]! : payload;
        if (payload !== ANSWER) this.#outcomes.get(id)?.answeredIn.push(place);
      });
    }
  }

  get #hasReference(): boolean {
    return this.topology.places.some(({ site }) => site.isReference);
  }

  async createFeed(): Promise<void> {
    if (this.topology.feed === undefined) return;
    const { name, owner, pushesTo, republishesTo } = this.topology.feed;
    const republish = { src: feedSubject('republish'), dest: republishesTo };
    await this.#createStream(owner, { name, subjects: ['feed.*'], republish, allow_direct: true });
    await this.#createConsumer(owner, name, {
      name: 'push',
      filter_subject: feedSubject('push'),
      deliver_subject: pushesTo,
    });
    await this.#createConsumer(owner, name, {
      name: 'pull',
      filter_subject: feedSubject('pull'),
      ack_policy: 'explicit',
    });
  }

  /** Adds and removes receivers, and prepares the probes. */
  async enter(world: World): Promise<void> {
    for (const end of this.#endings.splice(0)) await end();
    for (const [receiver, remove] of this.#receivers) {
      if (world.receivers.includes(receiver)) continue;
      this.#receivers.delete(receiver);
      await remove();
    }
    for (const receiver of world.receivers) {
      if (!this.#receivers.has(receiver)) this.#receivers.set(receiver, await this.#listen(receiver));
    }
    this.#armed = [];
    this.#rounds = [];
    this.#outcomes.clear();
    for (const probe of world.probes) {
      if (('prefix' in probe || probe.kind === 'deadLetter') && !this.#fleet.hasWholeApi) continue;
      const wanted = wantedOf(world, probe);
      const [difference] = wanted.differences;
      if (difference !== undefined) this.skipped.push(difference);
      else this.#armed.push({ probe, wanted, fire: await this.#arm(probe) });
    }
    for (const client of this.#clients.values()) await (await client).flush();
  }

  sendRound(): void {
    const round = this.#armed.flatMap((armed) => armed.fire().map((outcome) => ({ armed, outcome })));
    this.#rounds = [...this.#rounds.slice(-1), round];
  }

  async close(): Promise<void> {
    for (const client of await Promise.allSettled(this.#clients.values())) {
      if (client.status === 'fulfilled') client.value.close();
    }
  }

  async #listen({ name, kind, client, filter, queue, acceptsDeadLetters }: Receiver): Promise<() => unknown> {
    const metadata = acceptsDeadLetters === true ? { 'millrace.accept_dead_letters': 'true' } : {};
    if (kind === 'stream') return this.#watchStream(client, { name, subjects: [filter], metadata });
    const isCrowd = queue === undefined && ++this.#plainSubscribers % 3 === 1;
    const seats = isCrowd ? times(CROWD, (at) => `${name} ${at}`) : [''];
    const connections = await Promise.all(seats.map((seat) => this.#connect(client, seat)));
    // A crowd counts as one receiver, which has a message when each of its connections has that.
    const copies = new Map<string, number[]>();
    const subscriptions = connections.map((connection, at) =>
      connection.subscribe(filter, queue, (message) => {
        const counts = copies.getOrInsertComputed(`${message.subject} ${message.payload}`, () => seats.map(() => 0));
        const count = ++counts[at]!;
        if (counts.some((other) => other < count)) return;
        this.#arrived(name, message);
        if (message.replyTo !== '' && !message.replyTo.startsWith('$JS.')) connection.publish(message.replyTo, ANSWER);
      }),
    );
    return () => {
      for (const subscription of subscriptions) subscription.close();
    };
  }

  /** Creates a stream, whose messages a consumer shows. The returned function deletes it. */
  async #watchStream(
    client: Client,
    config: { readonly name: string } & Record<string, unknown>,
  ): Promise<() => Promise<void>> {
    const { name } = config;
    const seen = `seen.${name}`;
    const subscription = (await this.#connect(client)).subscribe(seen, undefined, (message) => {
      this.#arrived(name, message);
    });
    await this.#createStream(client, config);
    await this.#createConsumer(client, name, { name: 'seen', deliver_subject: seen });
    return async () => {
      await this.#call(client, `STREAM.DELETE.${name}`, undefined, STREAM_IS_GONE);
      subscription.close();
    };
  }

  /** A server may add headers, but never a block without any. */
  #arrived(receiver: string, { subject, headers, payload }: Reply): void {
    const flaw = headers.trim() === 'NATS/1.0' ? ' with an empty header block' : '';
    this.#outcomes.get(payload)?.deliveries.push(`${receiver} ${subject}${flaw}`);
  }

  async #arm(probe: Probe): Promise<Armed['fire']> {
    if (probe.kind === 'deadLetter') return this.#armDeath(probe);
    if ('prefix' in probe && probe.kind !== 'mirror' && probe.kind !== 'source') return this.#armCall(probe);
    if ('prefix' in probe) {
      const origin = {
        name: probe.feed.name,
        filter_subject: feedSubject(probe.kind),
        external: { api: probe.prefix, deliver: 'copy' },
      };
      const config = probe.kind === 'mirror' ? { mirror: origin } : { sources: [origin] };
      this.#endings.push(await this.#watchStream(probe.client, { name: COPY, ...config }));
    }
    const [client, subject] =
      'feed' in probe ? [probe.feed.owner, feedSubject(probe.kind)] : [probe.client, probe.subject];
    const connection = await this.#connect(client);
    const inbox = probe.kind === 'request' ? this.#openInbox(connection) : undefined;
    return () =>
      times(MESSAGES_PER_PROBE, (number) => {
        const { id, outcome } = this.#newOutcome();
        const isTraced = probe.kind === 'publish' && number === 0 && !this.#hasReference;
        const headers = isTraced ? `Nats-Trace-Dest: _INBOX.trace.${id}` : undefined;
        connection.publish(subject, id, inbox === undefined ? { headers } : { reply: `${inbox}.${id}` });
        return outcome;
      });
  }

  /** The first token of the subject is the consumer's prefix, and the rest is the subject of the stored message. */
  async #armDeath({ client, subject }: Death): Promise<Armed['fire']> {
    const [prefix, ...stored] = subject.split('.');
    const name = `DYING${++this.#lastId}`;
    const [entry, worker] = [`dying.${name}`, `worker.${name}`];
    const connection = await this.#connect(client);
    const subscription = connection.subscribe(worker, undefined, ({ replyTo }) => {
      connection.publish(replyTo, '+TERM');
    });
    await this.#createStream(client, {
      name,
      subjects: [entry],
      subject_transform: { src: entry, dest: stored.join('.') },
    });
    const metadata = { 'millrace.dead_letter': prefix };
    await this.#createConsumer(client, name, { name, deliver_subject: worker, ack_policy: 'explicit', metadata });
    this.#endings.push(async () => {
      await this.#call(client, `STREAM.DELETE.${name}`, undefined, STREAM_IS_GONE);
      subscription.close();
    });
    return () => {
      const { id, outcome } = this.#newOutcome();
      connection.publish(entry, id);
      return [outcome];
    };
  }

  async #armCall({ kind, feed, client, prefix }: Call): Promise<Armed['fire']> {
    const [connection, owner] = [await this.#connect(client), await this.#connect(feed.owner)];
    const inbox = this.#openInbox(connection);
    return () => {
      const { id, outcome } = this.#newOutcome();
      const options = { reply: `${inbox}.${id}` };
      if (kind === 'api') connection.publish(`${prefix}.STREAM.INFO.${feed.name}`, '', options);
      if (kind === 'directGet') connection.publish(`${prefix}.DIRECT.GET.${feed.name}`, '{"seq":1}', options);
      if (kind === 'pull') {
        owner.publish(feedSubject(kind), id);
        connection.publish(`${prefix}.CONSUMER.MSG.NEXT.${feed.name}.pull`, PULL, options);
      }
      return [outcome];
    };
  }

  #newOutcome(): { readonly id: string; readonly outcome: Outcome } {
    const [id, outcome] = [String(++this.#lastId), { deliveries: [], answers: 0, noResponders: 0, answeredIn: [] }];
    this.#outcomes.set(id, outcome);
    return { id, outcome };
  }

  /** Returns the prefix of reply subjects, which end in the id of an outcome. Pulled messages are acknowledged. */
  #openInbox(connection: RawClient): string {
    const inbox = `_INBOX.${++this.#lastId}`;
    const subscription = connection.subscribe(`${inbox}.*`, undefined, ({ subject, headers, payload, replyTo }) => {
      const isPulled = replyTo !== '';
      if (isPulled) connection.publish(replyTo, '+ACK', { reply: `${inbox}.${payload}` });
      const outcome = this.#outcomes.get(isPulled ? payload : subject.slice(inbox.length + 1));
      if (outcome === undefined || /^NATS\/1\.0 40[89]/.test(headers) || payload.includes('"error"')) return;
      outcome[headers.startsWith('NATS/1.0 503') ? 'noResponders' : 'answers']++;
    });
    this.#endings.push(() => {
      subscription.close();
    });
    return inbox;
  }

  #createStream(client: Client, config: { readonly name: string } & Record<string, unknown>): Promise<void> {
    return this.#call(client, `STREAM.CREATE.${config.name}`, { ...config, storage: 'memory' }, STREAM_EXISTS);
  }

  #createConsumer(
    client: Client,
    stream: string,
    config: { readonly name: string } & Record<string, unknown>,
  ): Promise<void> {
    const request = { stream_name: stream, config: { durable_name: config.name, ack_policy: 'none', ...config } };
    return this.#call(client, `CONSUMER.DURABLE.CREATE.${stream}.${config.name}`, request);
  }

  /** Calls the API until it succeeds, or fails with `harmless` because an earlier attempt has succeeded. */
  async #call(client: Client, call: string, body: object | undefined, harmless?: number): Promise<void> {
    const connection = await this.#connect(client);
    await this.#fleet.retry(`${call} in ${client.place.name}`, async () => {
      const text = body === undefined ? '' : JSON.stringify(body);
      const [reply] = await connection.request(`$JS.API.${call}`, text, { timeoutMs: CALL_TIMEOUT_MS });
      const { error } = JSON.parse(reply!.payload) as { readonly error?: { readonly err_code: number } };
      if (error !== undefined && error.err_code !== harmless) throw new Error(reply!.payload);
    });
  }

  #connect(client: Client, seat = ''): Promise<RawClient> {
    const key = `${client.place.name} ${client.node} ${client.isRestricted} ${seat}`;
    if (!this.#clients.has(key)) this.#clients.set(key, this.#fleet.connect(client));
    return this.#clients.get(key)!;
  }
}
