/**
 * Owns simulating one replica of a stream in memory: its messages are an array, and a fake group gives it entries to
 * apply. Consumers see the same interface as on a real stream, without disk or network.
 */
import type { NodeId, Seq, TimestampUs } from '../../src/base/brand.ts';
import { UnavailableError } from '../../src/base/errors.ts';
import { SystemRuntime, type Runtime } from '../../src/base/runtime.ts';
import { SubjectMatcher } from '../../src/base/subjects.ts';
import type { GroupStatus, LogIndex, Term } from '../../src/raft/index.ts';
import {
  APPLY_LEVEL,
  emptyMessageView,
  readMessage,
  SeqList,
  storedMessageBytes,
  writeMessagePrefix,
  type ApplyContext,
  type CursorStep,
  type ConsumerHost,
  type StoredMessage,
  type StreamConfig,
  type StreamCursor,
  type ConsumerMachine,
  type StreamState,
  type SubjectCounts,
  type SubjectFilter,
} from '../../src/stream/index.ts';

interface Message {
  readonly bytes: Buffer;
  readonly timestampUs: TimestampUs;
  live: boolean;
}

export function encodeMessage(subject: string, payload: string, headers = ''): Buffer {
  const lengths = {
    subject: Buffer.byteLength(subject),
    headers: Buffer.byteLength(headers),
    payload: Buffer.byteLength(payload),
  };
  const bytes = Buffer.alloc(storedMessageBytes(lengths.subject, lengths.headers, lengths.payload));
  const at = writeMessagePrefix(bytes, 0, lengths);
  bytes.write(subject + headers + payload, at);
  return bytes;
}

export const STATUS_FOLLOWER: GroupStatus = {
  role: 'follower',
  term: 0 as Term,
  leader: undefined,
  ready: false,
  commitIndex: 0 as LogIndex,
  lastApplied: 0 as LogIndex,
  voters: ['n1' as NodeId],
  learners: [],
  caughtUp: true,
  current: true,
  repairing: false,
  peers: [],
};

/** An entry in the log of a fake group. */
export type FakeEntry =
  | { readonly kind: 'store'; readonly messages: readonly Buffer[] }
  | { readonly kind: 'remove'; readonly seq: number }
  | { readonly kind: 'removeBelow'; readonly seq: number }
  | { readonly kind: 'operation'; readonly body: Buffer; readonly settle: (outcome: unknown) => void }
  | { readonly kind: 'progress'; readonly body: Buffer };

export interface Proposer {
  propose(entry: FakeEntry): boolean;
}

/** One replica of the stream. */
export class FakeStream implements ConsumerHost {
  readonly account = 'A';
  readonly createdUs = 0 as TimestampUs;
  /** Only lists of tens of thousands of messages use it. */
  runtime: Runtime = new SystemRuntime();
  readonly clock = { nowUs: () => 0 as TimestampUs, ageMs: () => this.offMs };
  config: StreamConfig;
  status: GroupStatus = STATUS_FOLLOWER;
  consumerMachine!: ConsumerMachine;
  /** Sequences of messages that are only on disk, and not readable until the test calls `arrive`. */
  readonly onDisk = new Set<number>();
  readonly #waiting: (() => void)[] = [];
  readonly #proposer: Proposer;
  readonly #messages: Message[] = [];
  #firstSeq = 1;
  #live = 0;
  /** While false, `messageRemoved` is called without the subject of the message. */
  tellsSubjects = true;
  /** How long the node was off, in milliseconds, before the entries that it applies or restores next. */
  offMs = 0;
  /** Set while the leader has no lease: settles when a quorum has said whether this node still leads. */
  doubts: Promise<void> | undefined;
  /** The newest apply level that all replicas know. */
  knownLevel = APPLY_LEVEL;

  constructor(config: StreamConfig, proposer: Proposer) {
    this.config = config;
    this.#proposer = proposer;
  }

  rulesAreKnown(level: number): boolean {
    return level <= this.knownLevel;
  }

  apply(entry: FakeEntry, context: ApplyContext): void {
    switch (entry.kind) {
      case 'store':
        this.#store(entry.messages, context.timestampUs);
        return;
      case 'remove':
        this.removeMessage(entry.seq as Seq);
        return;
      case 'removeBelow':
        this.#removeBelow(entry.seq);
        return;
      case 'operation': {
        const outcome = this.consumerMachine.applyOperation(entry.body, context);
        if (context.ownProposal) entry.settle(outcome);
        return;
      }
      case 'progress':
        this.consumerMachine.applyProgress(entry.body, context);
    }
  }

  #store(messages: readonly Buffer[], timestampUs: TimestampUs): void {
    const first = this.#messages.length + 1;
    for (const bytes of messages) this.#messages.push({ bytes, timestampUs, live: true });
    this.#live += messages.length;
    this.consumerMachine.term?.messagesStored(first as Seq, this.#messages.length as Seq);
  }

  removeMessage(seq: Seq): void {
    const message = this.#messages[seq - 1];
    if (message?.live !== true) return;
    message.live = false;
    this.#live--;
    this.#trim();
    const view = emptyMessageView();
    readMessage(message.bytes, 0, message.bytes.length, view);
    if (this.tellsSubjects) this.consumerMachine.messageRemoved(seq, view.buffer, view.subjectStart, view.headersStart);
    else this.consumerMachine.messageRemoved(seq);
  }

  #removeBelow(seq: number): void {
    for (let at = this.#firstSeq; at < seq; at++) {
      const message = this.#messages[at - 1]!;
      if (!message.live) continue;
      message.live = false;
      this.#live--;
    }
    this.#trim();
    this.consumerMachine.messagesRemovedBelow(seq as Seq);
  }

  #trim(): void {
    while (this.#firstSeq <= this.#messages.length && !this.#messages[this.#firstSeq - 1]!.live) this.#firstSeq++;
  }

  proposeOperation(body: Buffer): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (!this.#proposer.propose({ kind: 'operation', body, settle: resolve })) {
        reject(new UnavailableError('notLeader', 'not the leader'));
      }
    });
  }

  get namesSourcesForServers(): boolean {
    return false;
  }

  hasLeaderLease(): boolean {
    return this.doubts === undefined;
  }

  identity(): Promise<string> {
    return Promise.resolve('fake');
  }

  readBarrier(): Promise<void> {
    return this.doubts ?? Promise.resolve();
  }

  proposeProgress(body: Buffer): boolean {
    return this.#proposer.propose({ kind: 'progress', body });
  }

  /** Simulates the end of a disk read: messages that were only on disk become readable. */
  arrive(): void {
    this.onDisk.clear();
    for (const onReady of this.#waiting.splice(0)) onReady();
  }

  state(): StreamState {
    const { length } = this.#messages;
    return {
      messages: this.#live,
      bytes: 0,
      firstSeq: this.#firstSeq as Seq,
      firstTimestampUs: 0 as TimestampUs,
      lastSeq: length as Seq,
      lastTimestampUs: 0 as TimestampUs,
      numSubjects: 0,
      numDeleted: 0,
      consumerCount: this.consumerMachine.registry.size,
    };
  }

  isLive(seq: Seq): boolean {
    return this.#messages[seq - 1]?.live === true;
  }

  timeOf(seq: Seq): TimestampUs {
    const message = this.#messages[seq - 1];
    return message?.live === true ? message.timestampUs : (0 as TimestampUs);
  }

  read(seq: Seq, into: StoredMessage, onReady: () => void): 'message' | 'gone' | 'wait' | 'lost' {
    const message = this.#messages[seq - 1];
    if (message?.live !== true) return 'gone';
    if (this.onDisk.has(seq)) {
      this.#waiting.push(onReady);
      return 'wait';
    }
    readMessage(message.bytes, 0, message.bytes.length, into);
    into.seq = seq;
    into.timestampUs = message.timestampUs;
    return 'message';
  }

  matches(seq: number, filter: SubjectFilter | undefined): boolean {
    const message = this.#messages[seq - 1];
    if (message?.live !== true) return false;
    if (filter === undefined) return true;
    const { bytes } = message;
    return filter.matches(bytes, 12, 12 + bytes.readUInt16BE(8));
  }

  openCursor(options: {
    readonly position: Seq;
    readonly filter: SubjectFilter | undefined;
    readonly onReady: () => void;
  }): StreamCursor {
    return new FakeCursor(this, options);
  }

  seqAtTime(timestampUs: TimestampUs): Seq {
    for (let seq = this.#firstSeq; seq <= this.#messages.length; seq++) {
      if (this.isLive(seq as Seq) && this.#messages[seq - 1]!.timestampUs >= timestampUs) return seq as Seq;
    }
    return (this.#messages.length + 1) as Seq;
  }

  lastSeqOf(filter: SubjectFilter | undefined): Seq {
    for (let seq = this.#messages.length; seq > 0; seq--) if (this.matches(seq, filter)) return seq as Seq;
    return 0 as Seq;
  }

  lastSeqOfSubject(buffer: Buffer, start: number, end: number): Seq {
    return this.lastSeqOf(new SubjectMatcher([buffer.toString('utf8', start, end)]));
  }

  lastSeqPerSubject(filter: SubjectFilter | undefined): Float64Array<ArrayBuffer> {
    const last = new Map<string, number>();
    for (let seq = 1; seq <= this.#messages.length; seq++) {
      if (!this.matches(seq, filter)) continue;
      const { bytes } = this.#messages[seq - 1]!;
      last.set(bytes.toString('utf8', 12, 12 + bytes.readUInt16BE(8)), seq);
    }
    return Float64Array.from(last.values()).sort();
  }

  nextSeqOf(filter: SubjectFilter, from: Seq): Promise<Seq> {
    for (let seq: number = from; seq <= this.#messages.length; seq++) {
      if (this.matches(seq, filter)) return Promise.resolve(seq as Seq);
    }
    return Promise.resolve(0 as Seq);
  }

  allLastSeqs(filter: SubjectFilter | undefined): SeqList {
    return SeqList.of(this.lastSeqPerSubject(filter));
  }

  mostSubjects(): number {
    return this.#live;
  }

  prepareFilter(): undefined {
    return undefined;
  }

  subjectOf(seq: Seq): Buffer | undefined {
    if (!this.isLive(seq)) return undefined;
    const { bytes } = this.#messages[seq - 1]!;
    return bytes.subarray(12, 12 + bytes.readUInt16BE(8));
  }

  subjectCounts(filter: SubjectFilter): Promise<SubjectCounts> {
    const counts = new Map<string, number>();
    for (let seq = 1; seq <= this.#messages.length; seq++) {
      if (!this.matches(seq, filter)) continue;
      const { bytes } = this.#messages[seq - 1]!;
      const subject = bytes.toString('utf8', 12, 12 + bytes.readUInt16BE(8));
      counts.set(subject, (counts.get(subject) ?? 0) + 1);
    }
    return Promise.resolve({ total: counts.size, page: [...counts].sort(([a], [b]) => (a < b ? -1 : 1)) });
  }
}

class FakeCursor implements StreamCursor {
  readonly view: StoredMessage = { ...emptyMessageView(), seq: 0 as Seq, timestampUs: 0 as TimestampUs };
  readonly #stream: FakeStream;
  readonly #onReady: () => void;
  #filter: SubjectFilter | undefined;
  position: Seq;

  constructor(
    stream: FakeStream,
    options: { readonly position: Seq; readonly filter: SubjectFilter | undefined; readonly onReady: () => void },
  ) {
    this.#stream = stream;
    this.#filter = options.filter;
    this.#onReady = options.onReady;
    this.position = options.position;
  }

  advance(): CursorStep {
    const { lastSeq, firstSeq } = this.#stream.state();
    this.position = Math.max(this.position, firstSeq) as Seq;
    for (; this.position <= lastSeq; this.position = (this.position + 1) as Seq) {
      if (!this.#stream.matches(this.position, this.#filter)) continue;
      const step = this.#stream.read(this.position, this.view, this.#onReady);
      if (step === 'wait') return 'wait';
      this.position = (this.position + 1) as Seq;
      if (step === 'message') return 'message';
    }
    return 'end';
  }

  seek(position: Seq): void {
    this.position = position;
  }

  countPending(): number {
    let count = 0;
    for (let seq: number = this.position; seq <= this.#stream.state().lastSeq; seq++) {
      if (this.#stream.matches(seq, this.#filter)) count++;
    }
    return count;
  }

  setFilter(filter: SubjectFilter | undefined): void {
    this.#filter = filter;
  }

  close(): void {
    this.#filter = new SubjectMatcher([]);
  }
}
