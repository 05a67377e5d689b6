/**
 * Owns the clients of one stream. They publish, change and read it through the current leader, repeat failed requests
 * safely, and check the stream against all answers.
 */
import type { NodeId } from '../../../src/base/brand.ts';
import type { JobSettings } from '../../../src/consumer/index.ts';
import type { GroupId, LogIndex } from '../../../src/raft/index.ts';
import { chainChecksum, isCompacted } from '../../../src/storage/format/record.ts';
import {
  subjectFilter,
  type StreamConfig,
  type StreamOperation,
  type SubmissionException,
  type SubmissionOutcome,
} from '../../../src/stream/index.ts';
import { encodeMessage } from '../../stream/stream-fixture.ts';
import {
  checkContent,
  LogChecker,
  PublishChecker,
  ReadChecker,
  ReplicaReadChecker,
  type PublishOutcome,
  type ShownMessage,
} from '../models/checkers.ts';
import { ConsumerClient } from './consumer-client.ts';
import { drawConsumers, drawReplay, withJobs } from './consumer-plan.ts';
import type { EventLog } from './event-log.ts';
import { KeptStates } from '../models/kept-states.ts';
import type { Random } from '../random.ts';
import type { ClientInbox } from './recording-outlet.ts';
import { headerBlock, ReferenceStream, type SentMessage } from '../models/reference-stream.ts';
import type { OpenStream, SimulatedNode, StreamSpec } from './simulated-node.ts';
import { SimulatedWorkers } from './simulated-workers.ts';
import type { Origin } from '../models/taken-messages.ts';
import { CLIENT_SUBJECTS } from './taker-plan.ts';
import type { VirtualTime } from '../virtual-time.ts';
import type { MachineWatch } from './watched-machine.ts';

const SUBJECTS = ['a', 'b', 'k.1', 'k.2', 'k.3'];
const SCHEDULE_SUBJECTS = ['at.1', 'at.2', 'at.3'];
/** Time limit of a client's request. */
const TIMEOUT_MS = 700;
/** Time that a client needs to answer a flow control request. */
const ANSWER_MS = 1;
/** Error code: the leader was deposed before it proposed the message, which is certainly not stored. */
const UNAVAILABLE = 10008;
/** Longest allowed delay between the expiry of a message and its removal. */
const OVERDUE_MS = 15_000;
const SLOWEST_TIME = 0.8;
/** Largest allowed difference between a stream's time and the true time at the end. */
const LATE_US = 600_000_000;
const MAX_TRIES = 8;
/** Size of large messages. Removing one makes the stream rewrite its record. */
const LARGE_BYTES = 5000;
/** Messages of a rush, and the rounds in which workers take them one at a time. */
const RUSH_MESSAGES = 60;
const RUSH_ROUNDS = 30;
const REPLAY_MESSAGES = 5;

type PurgeOperation = Extract<StreamOperation, { readonly op: 'purge' }>;

export interface WorkloadSurroundings {
  readonly time: VirtualTime;
  readonly random: Random;
  readonly log: EventLog;
  readonly nodes: readonly SimulatedNode[];
  /** Speed of the fastest clock. By this factor, a consumer may end its waits early. */
  readonly fastestClock: number;
  readonly hasDailyJobs: boolean;
  readonly jobs: JobSettings | undefined;
  readonly hasReplays: boolean;
  /** Returns another stream, according to its log. */
  readonly origin: (name: string) => Origin;
}

export class Workload {
  readonly spec: StreamSpec;
  readonly logChecker: LogChecker;
  readonly publishes: PublishChecker;
  readonly reference: ReferenceStream;
  readonly consumers: readonly ConsumerClient[];
  readonly #surroundings: WorkloadSurroundings;
  readonly #reads: ReadChecker;
  readonly #replicaReads: ReplicaReadChecker;
  readonly #workers = new SimulatedWorkers();
  #messages = 0;
  #revision = 1;
  /** Settings that a mirror keeps after it became a regular stream. */
  #promotion: Partial<StreamConfig> = {};
  /** States of the consumers after each entry, according to the log. */
  readonly #consumerStates = new Map<LogIndex, string>();
  /** Messages that existed when all consumers had finished. */
  #served: ReadonlySet<number> = new Set();
  /** First due time of daily scheduled messages, by payload. */
  readonly #jobs = new Map<string, number>();
  /** True time at which a replica first applied each message. */
  readonly #storedMs = new Map<number, number>();
  readonly #kept: KeptStates;
  /** Whether all memory was lost, and no node has continued yet. */
  #isForgotten = false;
  /** After a loss on most nodes: the nodes that have neither restarted nor dropped their data yet. */
  readonly #survivors = new Set<NodeId>();
  /** Number of publishes that wait for an answer or will be repeated. */
  #open = 0;

  constructor(spec: StreamSpec, surroundings: WorkloadSurroundings) {
    this.spec = spec;
    this.#surroundings = surroundings;
    const complain = (violation: string): void => {
      surroundings.log.complain(`${spec.config.name}: ${violation}`);
    };
    this.logChecker = new LogChecker(complain);
    this.publishes = new PublishChecker(complain);
    this.#reads = new ReadChecker(complain);
    this.#replicaReads = new ReplicaReadChecker(complain);
    const { origin } = surroundings;
    this.reference = new ReferenceStream(spec.config, { publishes: this.publishes, complain, origin });
    this.consumers = this.#makeConsumers();
    this.#kept = new KeptStates(this.reference.persistent, complain);
    this.#watchConsumers();
  }

  #watchConsumers(): void {
    this.reference.consumers.events = {
      began: (name, start) => this.#consumer(name)?.began(start),
      ended: (name) => this.#consumer(name)?.ended(),
      finished: (name, seq, through) => this.#consumer(name)?.finished(seq, through),
    };
  }

  /** All nodes have lost their memory. */
  memoryLost(): void {
    if (this.spec.config.storage !== 'memory') return;
    this.#isForgotten = true;
    this.#survivors.clear();
    this.logChecker.forget();
    this.#forgetReads();
  }

  /** Most nodes have lost their memory. The stream continues only after `survivors` have dropped their data too. */
  majorityLost(survivors: readonly NodeId[]): void {
    if (this.spec.config.storage !== 'memory' || this.#isForgotten || this.#survivors.size > 0) return;
    for (const node of survivors) this.#survivors.add(node);
  }

  #forgot(node: NodeId): void {
    if (this.#survivors.delete(node) && this.#survivors.size === 0) this.memoryLost();
  }

  /** A replica has loaded the state after entry `index`. A repairing replica waits for a leader. */
  #restored(node: NodeId, index: LogIndex): void {
    const isRepairing = this.#streamOn(node)?.handle.status.repairing === true;
    // The survivors may have no data to drop, because they restarted earlier.
    if (!isRepairing && this.#survivors.size > 0 && !this.#survivors.has(node)) this.memoryLost();
    if (!isRepairing && this.#isForgotten) this.#beginAgain(index);
    else if (isRepairing && index === 0) this.#forgot(node);
  }

  /** Resets the checks of reads, as sequences start again. */
  #forgetReads(): void {
    this.publishes.beganAgain();
    this.#reads.forget();
    this.#replicaReads.forget();
  }

  /** The stream continues with the state after entry `index`, without messages. */
  #beginAgain(index: LogIndex): void {
    this.#isForgotten = false;
    this.#surroundings.log.note(`${this.spec.config.name} begins again behind ${index}`);
    this.reference.beginAgain(this.#kept.after(index));
    this.#watchConsumers();
    this.#consumerStates.clear();
    this.#storedMs.clear();
    this.#forgetReads();
    for (const consumer of this.consumers) {
      if (this.reference.consumers.get(consumer.config.name) === undefined) consumer.ended();
      else consumer.began(1);
    }
  }

  get group(): GroupId {
    return this.spec.group;
  }

  /** Whether all publishes are answered, and all consumers are finished. */
  get isServed(): boolean {
    // A leader that is still paused may have been replaced, and knows nothing of later messages.
    const leader = this.open().find((stream) => stream.handle.status.ready && this.#isCurrent(stream));
    if (this.#open > 0 || leader === undefined || !this.reference.isCaughtUp) return false;
    if (!this.consumers.every((consumer) => consumer.isDone(leader))) return false;
    this.#served = new Set(this.reference.model.messages.keys());
    return true;
  }

  /** Describes what is unfinished, for analysing a failed run. */
  describeWaiting(): string {
    const leader = this.open().find(({ handle }) => handle.status.ready);
    const busy = leader === undefined ? [] : this.consumers.filter((consumer) => !consumer.isDone(leader));
    const upstream = this.reference.isCaughtUp ? 'caught up' : 'behind upstream';
    const names = busy.map(({ config }) => config.name).join();
    return `${this.spec.config.name}: ${this.#open} open, ${leader === undefined ? 'no leader, ' : ''}${upstream}, busy ${names}`;
  }

  /** Returns the observer for a replica of a new process. */
  watch(node: NodeId): MachineWatch {
    this.#forgot(node);
    this.#replicaReads.started(node, this.publishes.acknowledgedSeq);
    return {
      applying: (entry) => {
        const checksum = chainChecksum(entry.record);
        if (isCompacted(entry.record)) this.#surroundings.log.note(`${node} applies ${entry.index} compacted`);
        if (this.logChecker.applying(node, { index: entry.index, term: entry.term, checksum })) {
          this.#surroundings.log.note(`${this.spec.config.name} ${entry.index}@${entry.term} ${checksum}`);
          const { lastSeq } = this.reference.model;
          this.reference.apply(entry.body);
          const { nowMs } = this.#surroundings.time;
          for (let seq = lastSeq + 1; seq <= this.reference.model.lastSeq; seq++) this.#storedMs.set(seq, nowMs);
          this.#kept.applied(entry.index, this.reference.persistent);
        }
      },
      applied: (index: LogIndex, digest: number) => {
        this.logChecker.applied(node, index, digest);
        this.#compareConsumers(node, index);
      },
      restored: (index: LogIndex, digest: number) => {
        this.#surroundings.log.note(`${node} restored ${this.spec.config.name} at ${index}`);
        this.#restored(node, index);
        this.logChecker.restored(node, index, digest);
      },
      statusChanged: ({ role, term, ready }) => {
        this.#surroundings.log.note(`${node} ${this.spec.config.name} ${role} of ${term} ${ready}`);
        for (const { model } of this.consumers) model.leaderChanged();
      },
    };
  }

  /** Checks that the replica's consumers after entry `index` have the states that follow from the log. */
  #compareConsumers(node: NodeId, index: LogIndex): void {
    const { consumers } = this.reference;
    if (!this.#consumerStates.has(index)) {
      this.#consumerStates.set(
        index,
        JSON.stringify(consumers.names.map((name) => [name, consumers.get(name)!.archived()])),
      );
    }
    const set = this.#streamOn(node)?.consumers;
    const shown = set && JSON.stringify(set.registry.names().map((name) => [name, set.archived(name)?.state]));
    if (shown === undefined || shown === this.#consumerStates.get(index)) return;
    this.#surroundings.log.complain(
      `${node} after ${index}: consumers are ${shown}, and should be ${this.#consumerStates.get(index)!}`,
    );
  }

  inbox(node: NodeId): ClientInbox {
    return {
      message: (to, message) => {
        const consumer = this.#consumer(message.reply.split('.', 4)[3]!);
        const receipt = consumer?.received(node, to, message);
        if (receipt !== undefined) {
          this.#surroundings.time.schedule(0, () => {
            const stream = this.#streamOn(node);
            stream?.whenAwake(() => {
              consumer?.send(stream, message.reply, receipt);
            });
          });
        }
        if (this.reference.stored.get(message.seq)?.payload !== message.payload) {
          this.#surroundings.log.complain(`${this.spec.config.name}: ${message.seq} was delivered with other bytes`);
        }
      },
      flowAsked: (subject) => {
        this.#surroundings.time.schedule(ANSWER_MS, () => {
          const stream = this.#streamOn(node);
          if (stream !== undefined) this.#consumer(subject.split('.', 4)[3]!)?.flowAsked(stream, subject);
        });
      },
      published: (subject) => {
        for (const consumer of this.consumers) consumer.answered(subject);
      },
      watchWorker: (worker, onChange) => this.#workers.watch(worker, onChange),
    };
  }

  /** Performs one random action of a client. */
  act(): void {
    const { random } = this.#surroundings;
    this.#readReplicas();
    const leader = this.leader();
    if (leader === undefined) return;
    if (this.#surroundings.jobs?.order !== undefined && random.chance(0.008)) this.#rush(RUSH_ROUNDS);
    if (this.#surroundings.hasReplays) this.#replay(leader);
    const dice = random.integer(0, 100);
    if (dice < 45 && !this.#takesPublishes) this.#actAsConsumer(leader);
    else if (dice < 45 && this.spec.config.allowAtomic && random.chance(0.2)) this.#publishAtomic(leader);
    else if (dice < 45) this.publish(random.chance(0.7) ? 1 : random.integer(2, 6));
    else if (dice < 50) void this.#operate(leader);
    else if (dice < 62) void this.#read(random.chance(0.7) ? leader : random.pick(this.open()));
    else if (dice < 66) this.#inspect();
    else this.#actAsConsumer(leader);
  }

  /** Keeps several workers busy for a while, so that consumers with order by key clear messages ahead. */
  #rush(rounds: number): void {
    if (rounds === RUSH_ROUNDS) this.publish(RUSH_MESSAGES, () => this.#composeKeyed());
    const leader = this.leader();
    leader?.whenAwake(() => {
      for (const consumer of this.consumers) consumer.rush(leader);
    });
    if (rounds === 0) return;
    this.#surroundings.time.schedule(this.#surroundings.random.integer(3, 7), () => {
      this.#rush(rounds - 1);
    });
  }

  /** Keeps a consumer without acks so busy that it reserves messages. */
  #replay(leader: OpenStream): void {
    this.publish(REPLAY_MESSAGES, () => this.#composeKeyed());
    leader.whenAwake(() => {
      for (const consumer of this.consumers) consumer.replay(leader, 2 * REPLAY_MESSAGES);
    });
  }

  #actAsConsumer(leader: OpenStream): void {
    const consumer = this.#surroundings.random.pick(this.consumers);
    leader.whenAwake(() => {
      consumer.act(leader);
    });
  }

  /** Returns the stream on a node that considers itself the leader. For a moment there may be several. */
  leader(): OpenStream | undefined {
    const leaders = this.open().filter(({ handle }) => handle.status.role === 'leader');
    return leaders.length === 0 ? undefined : this.#surroundings.random.pick(leaders);
  }

  open(): OpenStream[] {
    return this.#surroundings.nodes.map((node) => node.streams.get(this.group)).filter((open) => open !== undefined);
  }

  get #takesPublishes(): boolean {
    const { mirror, subjects } = this.reference.config;
    return mirror === undefined && subjects.length > 0;
  }

  publish(count: number, compose = (): SentMessage => this.#compose()): void {
    if (!this.#takesPublishes) return;
    const batch = Array.from({ length: count }, compose);
    for (const message of batch) {
      this.publishes.sending(message.id);
      this.reference.sending(message);
    }
    this.#submit(batch, 1);
  }

  /** Whether no schedules, expired messages or unfinished purges are left. */
  get isQuiet(): boolean {
    const { model, openPurges } = this.reference;
    return model.schedules.size === 0 && openPurges.size === 0 && this.#overdue.length === 0;
  }

  /** Messages that should have expired, according to the true time. */
  get #overdue(): number[] {
    const { model } = this.reference;
    return [...model.messages].flatMap(([seq, { timestampUs }]) => {
      const passedMs = this.#surroundings.time.nowMs - (this.#storedMs.get(seq) ?? Infinity) - OVERDUE_MS;
      return passedMs > 0 && model.isDue(seq, timestampUs + passedMs * 1000 * SLOWEST_TIME) ? [seq] : [];
    });
  }

  /** Checks that no lease outlives its leader: at any time, one node at most is sure to lead. */
  checkLeases(): void {
    const holders = this.open().filter(({ handle }) => handle.hasLease());
    if (holders.length > 1) this.#surroundings.log.complain(`${this.spec.config.name}: two nodes hold its lease`);
  }

  /** Checks that entries have the right time after clocks were corrected. */
  checkClock(): void {
    const lateUs = this.#surroundings.time.wallUs - this.reference.clockUs;
    if (lateUs > LATE_US)
      this.#surroundings.log.complain(`${this.spec.config.name}: the latest entry is dated ${lateUs} µs ago`);
  }

  /** Whether all due daily messages were published, even if they became due without a leader. */
  get haveJobsRun(): boolean {
    const { messages, schedules } = this.reference.model;
    return [...schedules].every(([seq, firedUs]) => {
      const dueUs = this.#jobs.get(messages.get(seq)!.payload) ?? Infinity;
      return dueUs > this.#surroundings.time.wallUs || firedUs >= dueUs;
    });
  }

  /** Removes all schedules. */
  quieten(): void {
    const leader = this.open().find(({ handle }) => handle.status.ready);
    if (this.reference.model.schedules.size === 0 || leader === undefined) return;
    leader.instance.execute({ op: 'purge', filter: 'at.*', seq: undefined, keep: undefined }).catch(() => undefined);
  }

  /** Lets the clients of all consumers pull and ack all messages. */
  drain(): void {
    const leader = this.open().find(({ handle }) => handle.status.ready);
    if (leader !== undefined) for (const consumer of this.consumers) consumer.drain(leader);
  }

  // ---- what must be true in the end ----------------------------------------------------------------------------

  /** Checks the messages of an up-to-date replica. */
  checkContent(node: NodeId, shown: readonly ShownMessage[]): void {
    checkContent(node, shown, this.reference.expected(), this.#surroundings.log.complain);
  }

  /** Checks that all remaining messages were delivered, and that all replicas have the same consumer states. */
  checkConsumers(): void {
    for (const consumer of this.consumers) {
      consumer.checkDelivered(this.#served);
      for (const stream of this.open()) if (this.#isCurrent(stream)) consumer.inspect(stream);
    }
  }

  // ---- publishing ----------------------------------------------------------------------------------------------

  #compose(): SentMessage {
    const { random } = this.#surroundings;
    const { retention, allowRollupHdrs, allowMsgTtl, allowMsgSchedules } = this.spec.config;
    const id = `m${++this.#messages}`;
    const headers: Record<string, string> = {};
    // Use a few ids for several messages, to create duplicates.
    if (random.chance(0.5)) headers['Nats-Msg-Id'] = random.chance(0.1) ? `id${random.integer(0, 5)}` : id;
    if (random.chance(0.1)) headers['Nats-Expected-Last-Sequence'] = `${this.#guess(this.reference.model.lastSeq)}`;
    const subject = random.pick(SUBJECTS);
    if (retention === 'limits' && random.chance(0.1)) {
      const last = this.reference.model.matching((each) => each === subject).at(-1) ?? 0;
      headers['Nats-Expected-Last-Subject-Sequence'] = `${this.#guess(last)}`;
    }
    if (allowRollupHdrs && random.chance(0.04)) headers['Nats-Rollup'] = random.pick(['sub', 'all']);
    if (allowMsgTtl && random.chance(0.4)) headers['Nats-TTL'] = random.pick(['1', '1s', '2', '3600', 'never']);
    if (allowMsgSchedules && random.chance(0.15)) return this.#composeSchedule(id);
    const fill = 'x'.repeat(random.chance(0.1) ? LARGE_BYTES : random.integer(0, 40));
    return { id, subject, headers, payload: `${id} ${fill}` };
  }

  /** Creates a small message with an id of its own, which may serve as its key. */
  #composeKeyed(): SentMessage {
    const id = `m${++this.#messages}`;
    return { id, subject: this.#surroundings.random.pick(SUBJECTS), headers: { 'Nats-Msg-Id': id }, payload: `${id} ` };
  }

  /** Creates a scheduled message that is due once a day, and soon. */
  #composeJob(id: string): SentMessage {
    const { random, time } = this.#surroundings;
    const due = new Date(Math.ceil(time.wallUs / 1e6 + random.integer(0, 3)) * 1000);
    const payload = `${id} job`;
    this.#jobs.set(payload, due.getTime() * 1000);
    const headers = {
      'Nats-Schedule': `${due.getUTCSeconds()} ${due.getUTCMinutes()} ${due.getUTCHours()} * * *`,
      'Nats-Schedule-Target': random.pick(SUBJECTS),
      'Nats-Rollup': 'sub',
    };
    return { id, subject: random.pick(SCHEDULE_SUBJECTS), headers, payload };
  }

  #composeSchedule(id: string): SentMessage {
    const { random, time, hasDailyJobs } = this.#surroundings;
    if (hasDailyJobs) return this.#composeJob(id);
    const at = new Date(time.wallUs / 1000 + random.integer(-500, 1500)).toISOString();
    const headers = {
      'Nats-Schedule': random.pick([`@at ${at}`, '@every 1s', '* * * * * *']),
      'Nats-Schedule-Target': random.pick(SUBJECTS),
      ...(random.chance(0.3) && { 'Nats-Schedule-TTL': '1' }),
      ...(random.chance(0.3) && { 'Nats-Schedule-Rollup': 'sub' }),
      'Nats-Rollup': 'sub',
    };
    return { id, subject: random.pick(SCHEDULE_SUBJECTS), headers, payload: `${id} ` };
  }

  /** Publishes an atomic batch without repeating it. The answer to the last message counts for all. */
  #publishAtomic({ instance }: OpenStream): void {
    const { random, log } = this.#surroundings;
    const count = random.integer(1, 5);
    const batch = Array.from({ length: count }, (_, at): SentMessage => {
      const id = `m${++this.#messages}`;
      const headers: Record<string, string> = { 'Nats-Batch-Id': 'batch', 'Nats-Batch-Sequence': `${at + 1}` };
      if (at === count - 1) headers['Nats-Batch-Commit'] = '1';
      if (random.chance(0.4)) headers['Nats-Msg-Id'] = random.chance(0.2) ? `id${random.integer(0, 5)}` : id;
      return { id, subject: random.pick(SUBJECTS), headers, payload: `${id} batch` };
    });
    for (const message of batch) {
      this.publishes.sending(message.id);
      this.reference.sending(message);
    }
    const messages = Buffer.concat(
      batch.map(({ subject, payload, headers }) => encodeMessage(subject, payload, headerBlock(headers))),
    );
    const settle = (outcome: SubmissionOutcome): void => {
      log.note(`${this.spec.config.name} batch ${batch[0]!.id}+${count} ${outcome.kind}`);
      if (outcome.kind === 'applied') this.#answered(batch, outcome.exceptions.at(-1)?.reply);
    };
    instance.submit({ messages, count, settle });
  }

  /** Handles the answer to the commit of a batch. Undefined: its result is unknown. */
  #answered(batch: readonly SentMessage[], reply: string | undefined): void {
    if (reply === undefined) return;
    const { error, seq } = JSON.parse(reply) as { error?: { err_code: number }; seq: number };
    if (error?.err_code === UNAVAILABLE) return;
    batch.forEach(({ id }, at) => {
      const stored = { kind: 'stored', seq: seq - batch.length + 1 + at } as const;
      this.publishes.acknowledged(id, error === undefined ? stored : { kind: 'error', errCode: error.err_code });
    });
    this.#reads.knows(this.publishes.acknowledgedSeq);
  }

  #guess(right: number): number {
    return this.#surroundings.random.chance(0.7) ? right : Math.max(1, right - 1);
  }

  #submit(batch: readonly SentMessage[], tries: number): void {
    const leader = this.leader();
    this.#open++;
    if (leader === undefined) {
      this.#later(batch, tries, 'refused');
      return;
    }
    const { log, time } = this.#surroundings;
    let isSettled = false;
    const settle = (outcome: SubmissionOutcome): void => {
      if (isSettled) return;
      isSettled = true;
      timeout.cancel();
      log.note(`${this.spec.config.name} ${batch[0]!.id}+${batch.length} ${outcome.kind}`);
      if (outcome.kind === 'applied') this.#applied(batch, outcome);
      else this.#later(batch, tries, outcome.kind);
    };
    const timeout = time.schedule(TIMEOUT_MS, () => {
      settle({ kind: 'unknown' });
    });
    const messages = Buffer.concat(
      batch.map(({ subject, payload, headers }) => encodeMessage(subject, payload, headerBlock(headers))),
    );
    leader.whenAwake(() => {
      leader.instance.submit({ messages, count: batch.length, settle });
    });
  }

  #applied(batch: readonly SentMessage[], outcome: Extract<SubmissionOutcome, { kind: 'applied' }>): void {
    this.#open--;
    let seq: number = outcome.firstSeq;
    batch.forEach(({ id }, ordinal) => {
      const exception = outcome.exceptions.find((each) => each.ordinal === ordinal);
      if (exception === undefined) {
        this.publishes.acknowledged(id, { kind: 'stored', seq: seq++ });
      } else {
        if (exception.stored) seq++;
        this.publishes.acknowledged(id, outcomeOf(exception));
      }
    });
    this.#reads.knows(this.publishes.acknowledgedSeq);
  }

  /** Repeats messages later. Messages that may be stored are repeated only if they have an id. */
  #later(batch: readonly SentMessage[], tries: number, why: 'refused' | 'unknown'): void {
    const { time, random } = this.#surroundings;
    const again = why === 'refused' ? batch : batch.filter(({ headers, id }) => headers['Nats-Msg-Id'] === id);
    if (again.length > 0 && tries < MAX_TRIES) {
      time.schedule(random.integer(5, 100), () => {
        this.#open--;
        this.#submit(again, tries + 1);
      });
      return;
    }
    this.#open--;
    if (why === 'refused' && tries === 1) for (const { id } of batch) this.publishes.refused(id);
  }

  // ---- changing and reading ------------------------------------------------------------------------------------

  async #operate({ instance }: OpenStream): Promise<void> {
    const { random, log } = this.#surroundings;
    const operation = this.#drawOperation(random);
    log.note(`${this.spec.config.name} ${JSON.stringify(operation).slice(0, 60)}`);
    const end = operation.op === 'purge' && operation.keep === undefined ? this.#endOfPurge(operation) : 0;
    try {
      await instance.execute(operation);
    } catch {
      return; // The log shows whether the request was executed.
    }
    if (operation.op === 'purge') this.#checkPurged(operation, end);
  }

  #endOfPurge({ seq }: PurgeOperation): number {
    const end = this.publishes.acknowledgedSeq + 1;
    return seq === undefined || seq === 0 ? end : Math.min(seq, end);
  }

  /** Checks that an answered purge has removed all earlier messages. */
  #checkPurged({ filter }: PurgeOperation, end: number): void {
    const isPurged = (subject: string): boolean =>
      filter === undefined || subjectFilter([filter])!.matches(Buffer.from(subject), 0, subject.length);
    const left = this.reference.model.matching(isPurged).filter((seq) => seq < end);
    if (left.length > 0) this.#surroundings.log.complain(`${this.spec.config.name}: the purge left ${left.join(', ')}`);
  }

  #drawOperation(random: Random): StreamOperation {
    const takes = this.#drawTakes(random);
    if (takes !== undefined) {
      const config = { ...this.reference.config, ...takes, ...this.#promotion };
      return { op: 'configure', config, revision: ++this.#revision };
    }
    const { lastSeq } = this.reference.model;
    const isKept = this.spec.config.retention === 'limits';
    switch (random.integer(0, 5)) {
      case 0:
        return {
          op: 'purge',
          filter: random.pick([undefined, 'a', 'k.*']),
          seq: random.chance(0.8) ? random.integer(0, lastSeq + 3) : undefined,
          keep: undefined,
        };
      case 1:
        if (!isKept) break;
        return { op: 'purge', filter: random.pick([undefined, 'b']), seq: undefined, keep: random.integer(1, 10) };
      case 2: {
        if (!isKept) break;
        const { config } = this.reference;
        const limits = { maxMsgs: random.pick([-1, 10, 50]), maxMsgsPerSubject: random.pick([-1, 2, 5]) };
        return { op: 'configure', config: { ...config, ...limits, ...this.#promotion }, revision: ++this.#revision };
      }
      default:
    }
    return { op: 'deleteMessage', seq: random.integer(1, lastSeq + 2), erase: random.chance(0.5) };
  }

  /** Chooses other sources, or ends a mirror. */
  #drawTakes(random: Random): Partial<StreamConfig> | undefined {
    const { mirror, sources } = this.spec.config;
    if (this.reference.config.mirror !== undefined) {
      if (mirror === undefined || !random.chance(0.03)) return undefined;
      return (this.#promotion = { mirror: undefined, subjects: CLIENT_SUBJECTS, subjectTransform: undefined });
    }
    if (sources.length === 0 || random.chance(0.9)) return undefined;
    return { sources: sources.filter(() => random.chance(0.7)) };
  }

  /**
   * Reads the last sequence, which shows the age of the state. All other reads of the same state are as old.
   */
  async #read({ instance, whenAwake }: OpenStream): Promise<void> {
    const finish = this.#reads.begin();
    await new Promise<void>((resolve) => {
      whenAwake(resolve);
    });
    try {
      await instance.readBarrier();
    } catch {
      return; // The node is no longer the leader, so there is no result.
    }
    finish(instance.state().lastSeq);
  }

  /** Starts a linearizable read. Call the returned function with the last sequence that it saw. */
  beginRead(): (lastSeq: number) => void {
    return this.#reads.begin();
  }

  /** Reads from each replica that may answer direct gets. */
  #readReplicas(): void {
    for (const { id, streams } of this.#surroundings.nodes) {
      const instance = streams.get(this.group)?.instance;
      if (instance?.status.current === true) this.#replicaReads.read(id, instance.state().lastSeq);
    }
  }

  #inspect(): void {
    const { random } = this.#surroundings;
    const streams = this.open().filter((stream) => this.#isCurrent(stream));
    if (streams.length > 0) random.pick(this.consumers).inspect(random.pick(streams));
  }

  /** Returns whether the replica has applied all entries that any other one has applied. */
  #isCurrent({ handle }: OpenStream): boolean {
    return handle.status.lastApplied >= this.logChecker.lastApplied && !handle.status.repairing;
  }

  #streamOn(node: NodeId): OpenStream | undefined {
    return this.#surroundings.nodes.find(({ id }) => id === node)?.streams.get(this.group);
  }

  #consumer(name: string): ConsumerClient | undefined {
    return this.consumers.find(({ config }) => config.name === name);
  }

  #makeConsumers(): ConsumerClient[] {
    const { random, log, time, fastestClock, jobs, hasReplays } = this.#surroundings;
    const configs = hasReplays ? [drawReplay(this.spec.config, random)] : drawConsumers(this.spec.config, random);
    return configs.map(
      (config) =>
        new ConsumerClient(withJobs(config, jobs), {
          workers: this.#workers,
          random,
          log,
          nowMs: () => time.nowMs * fastestClock,
          wallUs: () => time.wallUs,
          reference: () => this.reference.consumers.get(config.name),
          creating: () => this.#kept.creating(config.name),
        }),
    );
  }
}

function outcomeOf({ reply }: SubmissionException): PublishOutcome {
  const parsed = JSON.parse(reply!) as { error?: { err_code: number }; seq: number };
  return parsed.error ? { kind: 'error', errCode: parsed.error.err_code } : { kind: 'duplicate', seq: parsed.seq };
}
