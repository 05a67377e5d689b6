/**
 * A replicated stream with its consumers, for tests that script what happens to them. The real stream runs on each
 * member of a `ScriptedGroup`, on virtual time. Entries commit a millisecond after they were proposed.
 */
import type { TimestampUs } from '../../src/base/brand.ts';
import { silentLogger } from '../../src/base/logger.ts';
import {
  createConsumers,
  type DeadLetterPort,
  type ConsumerConfig,
  type ConsumerInfo,
  type ConsumerSet,
} from '../../src/consumer/index.ts';
import type { GroupHandle, LogIndex } from '../../src/raft/index.ts';
import type { LoggedOperation } from '../../src/stream/entries/operation-applier.ts';
import {
  type ConsumerHost,
  createStream,
  type StreamConfig,
  type StreamIndex,
  type StreamInstance,
  type StreamOperation,
} from '../../src/stream/index.ts';
import { plainStreamConfig } from '../harness/stream-config.ts';
import { openGroup, quiet, ScriptedGroup } from '../raft/scripted-group.ts';
import { Random } from '../sim/random.ts';
import { SimulatedRuntime, VirtualTime } from '../sim/virtual-time.ts';
import { GroupTap } from '../stream/group-tap.ts';
import { encodeMessage } from '../stream/stream-fixture.ts';
import { FakeOutlet, type Sent } from './fake-outlet.ts';

const COMMIT_DELAY_MS = 1;
const TIME_LIMIT_MS = 60_000;

export interface Replica {
  readonly stream: StreamInstance & StreamIndex;
  /** The stream as its consumers see it. */
  readonly host: ConsumerHost;
  readonly consumers: ConsumerSet;
  readonly outlet: FakeOutlet;
  readonly runtime: SimulatedRuntime;
  readonly tap: GroupTap;
  /** While this is set, the leader has no lease. It settles when a quorum has said whether the replica still leads. */
  doubts: Promise<void> | undefined;
}

export interface ConsumerGroupOptions {
  readonly clusterLevel?: () => number;
  readonly replicas?: number;
  readonly seed?: number;
  readonly stream?: Partial<StreamConfig>;
  readonly deadLetters?: DeadLetterPort;
}

export class ConsumerGroup {
  readonly time = new VirtualTime();
  readonly replicas: Replica[] = [];
  /** While false, nothing commits. */
  quorum = true;
  readonly #options: ConsumerGroupOptions;
  readonly #random: Random;
  readonly #raft: ScriptedGroup;
  #isCommitDue = false;

  static async open(options: ConsumerGroupOptions = {}): Promise<ConsumerGroup> {
    const group = new ConsumerGroup(options);
    await group.#raft.start();
    group.#raft.onWaiting = group.#commitSoon.bind(group);
    return group;
  }

  private constructor(options: ConsumerGroupOptions) {
    this.#options = options;
    this.#random = new Random(options.seed ?? 1);
    this.#raft = new ScriptedGroup({
      members: options.replicas ?? 1,
      open: openGroup((handle, at) => this.#newReplica(handle, at)),
    });
  }

  get leader(): Replica {
    return this.replicas[this.leaderAt]!;
  }

  get leaderAt(): number {
    return this.#raft.leaderAt;
  }

  get outlet(): FakeOutlet {
    return this.leader.outlet;
  }

  get consumers(): ConsumerSet {
    return this.leader.consumers;
  }

  /** Stores messages and commits them at once, unless there is no quorum. A string is a subject. */
  async store(...messages: (string | readonly [subject: string, payload: string, headers?: string])[]): Promise<void> {
    const encoded = messages.map((each) =>
      typeof each === 'string' ? encodeMessage(each, '') : encodeMessage(...each),
    );
    this.leader.stream.submit({ messages: Buffer.concat(encoded), count: messages.length, settle: () => undefined });
    await this.#commit();
  }

  storeMany(count: number, subject = 's'): Promise<void> {
    return this.store(...Array.from({ length: count }, (_, at) => [subject, `m${at + 1}`] as const));
  }

  remove(seq: number): Promise<void> {
    return this.#execute({ op: 'deleteMessage', seq, erase: false });
  }

  /** Removes messages as the stream's age limit does. */
  removeBelow(seq: number): Promise<void> {
    return this.#execute({ op: 'expire', below: seq });
  }

  /**
   * Makes the next replica the leader, or replica `to`. With `lose`, entries that are not committed yet are dropped.
   */
  async failOver(options: { readonly lose: boolean; readonly to?: number }): Promise<void> {
    if (!options.lose) await this.#commit();
    await this.#raft.elect(options.to ?? (this.leaderAt + 1) % this.replicas.length);
  }

  /** Restores the quorum and commits the entries that waited for it. */
  heal(): Promise<void> {
    this.quorum = true;
    return this.#commit();
  }

  /** Restarts a replica from its checkpoint, after it was off for `offMs` milliseconds. */
  restart(at: number, offMs = 0): Promise<void> {
    return this.#raft.restart(at, () => (this.replicas[at]!.runtime.wallOffsetUs += offMs * 1000));
  }

  /** Keeps the record of an entry on the disk of a replica, unreadable until the returned function is called. */
  leaveOnDisk({ tap }: Replica, index: LogIndex): () => void {
    let arrive!: () => void;
    tap.coldRecords.add(index);
    tap.disk = new Promise((resolve) => (arrive = resolve));
    return arrive;
  }

  async run(ms: number): Promise<Sent[]> {
    await quiet();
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
    await quiet();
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

  async #execute(operation: LoggedOperation): Promise<void> {
    // Without a quorum, the operation may be lost with its leader.
    this.leader.stream.execute(operation as StreamOperation).catch(() => undefined);
    await this.#commit();
  }

  #newReplica(handle: GroupHandle, at: number): ReturnType<typeof createStream> {
    const { outlet = new FakeOutlet(), runtime = new SimulatedRuntime(this.time, this.#random.fork()) } =
      this.replicas[at] ?? {};
    const { deadLetters, clusterLevel } = this.#options;
    const tap = new GroupTap(handle);
    let host!: ConsumerHost;
    let consumers!: ConsumerSet;
    const stream = createStream({
      account: 'A',
      config: plainStreamConfig(this.#options.stream),
      revision: 1,
      createdUs: 0 as TimestampUs,
      ...(clusterLevel && { clusterLevel }),
      group: handle,
      runtime,
      logger: silentLogger,
      createConsumerMachine: (offered) =>
        (consumers = createConsumers((host = offered), { runtime, outlet, deadLetters, logger: silentLogger })),
    });
    tap.watch(stream);
    const replica: Replica = { stream, host, consumers, outlet, runtime, tap, doubts: undefined };
    const [hasLease, readBarrier] = [host.hasLeaderLease.bind(host), host.readBarrier.bind(host)];
    host.hasLeaderLease = () => replica.doubts === undefined && hasLease();
    host.readBarrier = () => replica.doubts ?? readBarrier();
    this.replicas[at] = replica;
    return stream;
  }

  async #commit(): Promise<void> {
    if (this.quorum) await this.#raft.commit();
  }

  #commitSoon(): void {
    if (this.#isCommitDue) return;
    this.#isCommitDue = true;
    this.time.schedule(COMMIT_DELAY_MS, () => {
      this.#isCommitDue = false;
      void this.#commit();
    });
  }
}
