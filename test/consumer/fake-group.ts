/**
 * Owns simulating a replicated stream with consumers: entries commit after a delay, leaders change, and uncommitted
 * entries can be lost.
 */
import type { NodeId } from '../../src/base/brand.ts';
import { silentLogger } from '../../src/base/logger.ts';
import {
  createConsumers,
  type DeadLetterPort,
  type ConsumerConfig,
  type ConsumerInfo,
  type ConsumerSet,
} from '../../src/consumer/index.ts';
import type { Term } from '../../src/raft/index.ts';
import { APPLY_LEVEL, type StreamConfig } from '../../src/stream/index.ts';
import { Random } from '../sim/random.ts';
import { SimulatedRuntime, VirtualTime } from '../sim/virtual-time.ts';
import { FakeOutlet, type Sent } from './fake-outlet.ts';
import { FakeStream, STATUS_FOLLOWER, encodeMessage, type FakeEntry } from './fake-stream.ts';
import { plainStreamConfig } from '../harness/stream-config.ts';

const COMMIT_DELAY_MS = 1;
const TIME_LIMIT_MS = 60_000;
/** Small, so that a checkpoint takes several steps. */
const PAGE_BYTES = 100;

export interface Replica {
  readonly stream: FakeStream;
  readonly consumers: ConsumerSet;
  readonly outlet: FakeOutlet;
  readonly runtime: SimulatedRuntime;
}

export class FakeGroup {
  readonly time = new VirtualTime();
  readonly random: Random;
  readonly replicas: Replica[] = [];
  /** The checkpoint pages that each replica has stored, by key. */
  readonly #pages: Map<string, Buffer>[] = [];
  /** While false, nothing commits. */
  quorum = true;
  #leader = 0;
  #term = 1;
  #uncommitted: { readonly entry: FakeEntry; readonly proposer: number; readonly term: number }[] = [];
  #committing = false;
  readonly committed: FakeEntry[] = [];

  constructor(
    options: {
      readonly replicas?: number;
      readonly seed?: number;
      readonly stream?: Partial<StreamConfig>;
      readonly deadLetters?: DeadLetterPort;
    } = {},
  ) {
    this.random = new Random(options.seed ?? 1);
    const count = options.replicas ?? 1;
    for (let at = 0; at < count; at++) {
      this.replicas.push(this.#newReplica(at, plainStreamConfig(options.stream), options.deadLetters));
      this.#pages.push(new Map());
    }
    this.#announce();
  }

  get leader(): Replica {
    return this.replicas[this.#leader]!;
  }

  get leaderAt(): number {
    return this.#leader;
  }

  get outlet(): FakeOutlet {
    return this.leader.outlet;
  }

  get consumers(): ConsumerSet {
    return this.leader.consumers;
  }

  /** Stores messages and commits them at once, unless there is no quorum. */
  store(...messages: (string | readonly [subject: string, payload: string, headers?: string])[]): void {
    const encoded = messages.map((message) =>
      typeof message === 'string' ? encodeMessage(message, '') : encodeMessage(...message),
    );
    this.propose({ kind: 'store', messages: encoded });
    this.#commit();
  }

  storeMany(count: number, subject = 's'): void {
    this.store(...Array.from({ length: count }, (_, at) => [subject, `m${at + 1}`] as const));
  }

  remove(seq: number): void {
    this.propose({ kind: 'remove', seq });
    this.#commit();
  }

  removeBelow(seq: number): void {
    this.propose({ kind: 'removeBelow', seq });
    this.#commit();
  }

  propose(entry: FakeEntry): boolean {
    return this.#proposeAt(this.#leader, entry);
  }

  /**
   * Makes the next replica the leader, or replica `to`. With `lose`, entries that are not committed yet are dropped.
   */
  failOver(options: { readonly lose: boolean; readonly to?: number }): void {
    if (options.lose) this.#uncommitted = [];
    else this.#commit();
    const to = options.to ?? (this.#leader + 1) % this.replicas.length;
    this.#term++;
    const before = this.leader;
    this.#leader = to;
    before.stream.status = this.#statusOf(false);
    before.consumers.statusChanged(before.stream.status);
    this.#announce();
  }

  async run(ms: number): Promise<Sent[]> {
    // An empty timer at the end: without it, virtual time would run on to the next scheduled event.
    this.time.schedule(ms, () => undefined);
    await this.time.run(ms);
    return this.outlet.take();
  }

  async create(config: ConsumerConfig, action: 'create' | 'update' | '' = ''): Promise<ConsumerInfo> {
    const result = await this.settle(this.consumers.create(config, action));
    if (!result.ok) throw new Error(`${result.error.errCode} ${result.error.description}`);
    return result.value;
  }

  /** Runs virtual time until `promise` settles. */
  async settle<T>(promise: Promise<T>): Promise<T> {
    let done = false;
    const settled = promise.finally(() => {
      done = true;
    });
    settled.catch(() => undefined);
    // An empty timer at the start: the code under test may schedule its own only after promise callbacks have run.
    this.time.schedule(0, () => undefined);
    await this.time.runUntil(() => done, TIME_LIMIT_MS);
    return settled;
  }

  info(name = 'C'): ConsumerInfo {
    const info = this.consumers.info(name);
    if (info === undefined) throw new Error(`no consumer ${name}`);
    return info;
  }

  pull(body: string | object = '', inbox = 'inbox', name = 'C', headers = ''): boolean {
    return this.consumers.pull(name, {
      reply: inbox,
      headers: Buffer.from(headers),
      body: Buffer.from(typeof body === 'string' ? body : JSON.stringify(body)),
    });
  }

  /**
   * Sends an ack. `ackSubject` is the reply subject of a delivered message. Returns false if no consumer awaits this
   * ack.
   */
  ack(ackSubject: string, payload = '', reply = ''): boolean {
    const [, , , name] = ackSubject.split('.');
    const subject = Buffer.from(ackSubject);
    const body = Buffer.from(payload);
    return this.consumers.ack(name!, {
      subject,
      start: `$JS.ACK.S.${name!}.`.length,
      end: subject.length,
      open: false,
      payload: body,
      payloadStart: 0,
      payloadEnd: body.length,
      reply,
    });
  }

  /** Restarts a replica: its memory is lost, and restored from a checkpoint taken `offMs` milliseconds ago. */
  async restart(at: number, offMs = 0): Promise<void> {
    const { consumers, stream } = this.replicas[at]!;
    const pages = this.#pages[at]!;
    const sink = {
      put: (key: Buffer, value: Buffer): void => {
        pages.set(key.toString('hex'), value);
      },
      delete: (key: Buffer): void => {
        pages.delete(key.toString('hex'));
      },
    };
    consumers.registry.pages.begin();
    while (!consumers.registry.pages.write(sink, PAGE_BYTES)) await Promise.resolve();
    consumers.registry.pages.end(true);
    stream.offMs = offMs;
    consumers.restore(
      [...pages].sort(([a], [b]) => (a < b ? -1 : 1)).map(([key, value]) => [Buffer.from(key, 'hex'), value]),
    );
    stream.offMs = 0;
    if (at === this.#leader) this.#announce();
  }

  #newReplica(at: number, config: StreamConfig, deadLetters: DeadLetterPort | undefined): Replica {
    const runtime = new SimulatedRuntime(this.time, this.random.fork());
    const outlet = new FakeOutlet();
    const stream = new FakeStream(config, { propose: (entry) => this.#proposeAt(at, entry) });
    const consumers = createConsumers(stream, { runtime, outlet, deadLetters, logger: silentLogger });
    // The sender of dead letters takes its timers from the stream.
    if (deadLetters !== undefined) stream.runtime = runtime;
    stream.consumerMachine = consumers;
    return { stream, consumers, outlet, runtime };
  }

  #statusOf(leads: boolean): FakeStream['status'] {
    return {
      ...STATUS_FOLLOWER,
      role: leads ? 'leader' : 'follower',
      ready: leads,
      term: this.#term as Term,
      voters: this.replicas.map((_, at) => `n${at + 1}` as NodeId),
    };
  }

  #announce(): void {
    this.replicas.forEach((replica, at) => {
      replica.stream.status = this.#statusOf(at === this.#leader);
      replica.consumers.statusChanged(replica.stream.status);
    });
  }

  #proposeAt(at: number, entry: FakeEntry): boolean {
    if (at !== this.#leader) return false;
    this.#uncommitted.push({ entry, proposer: at, term: this.#term });
    if (!this.#committing) {
      this.#committing = true;
      this.time.schedule(COMMIT_DELAY_MS, () => {
        this.#committing = false;
        this.#commit();
      });
    }
    return true;
  }

  /** Applies all proposed entries on every replica. */
  #commit(): void {
    if (!this.quorum) return;
    for (let next = this.#uncommitted.shift(); next !== undefined; next = this.#uncommitted.shift()) {
      const { entry, proposer, term } = next;
      this.committed.push(entry);
      const timestampUs = this.leader.runtime.wallUs();
      this.replicas.forEach((replica, at) => {
        replica.stream.apply(entry, {
          timestampUs,
          level: APPLY_LEVEL,
          ownProposal: at === proposer && term === this.#term,
        });
      });
    }
  }

  /** Restores the quorum and commits the entries that waited for it. */
  heal(): void {
    this.quorum = true;
    this.#commit();
  }
}
