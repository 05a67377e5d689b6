/**
 * Sends one backup of a stream to a client. It reads the stream on its leader, and sends chunks as fast as the receiver
 * acknowledges them. Messages that are removed meanwhile are left out, and new ones are not included.
 *
 * So an archive equals the stream's state at its start only if it has as many messages as that state. An increment
 * repeats this for ever later states, until one is complete. That one is its cut, and nothing was pinned for it.
 *
 * A standard archive has no increment to make up for it, so it goes on by itself until it has every key of a bucket.
 * Nor may it miss a job whose result comes too late for it. So it reads ahead of its receiver where consumers take
 * results, begins again if it has missed a message and sent nothing yet, and otherwise fails.
 */
import type { MemoryBudget } from '../../../base/memory/memory-budget.ts';
import { byteString } from '../../../base/text/byte-string.ts';
import type { Seq } from '../../../base/brand.ts';
import type { Runtime } from '../../../base/runtime.ts';
import { nextSlice } from '../../../base/concurrency/slices.ts';
import { ArchiveWriter, CONTENT_HEADER, S2Encoder, type CutDocument } from '../../../archive/index.ts';
import { continuesCopy, lineageOfBackup } from '../../../stream/index.ts';
import type { StreamConfig, StreamCursor, StreamIndex } from '../../../stream/index.ts';
import {
  archivedConfigJson,
  archivedConsumerJson,
  streamStateJson,
  type ApiStream,
  type SnapshotRequest,
} from '../../../api/index.ts';
import type { RouteHandle, Router } from '../../../router/index.ts';
import { BACKUP_ACK_TIMEOUT_MS, BACKUP_INTEREST_MS } from '../../time-limits.ts';
import { MissedKeys } from './missed-keys.ts';

/** How many bytes are compressed at once. */
const BLOCK_BYTES = 128 * 1024;
/** A block is read from disk, collected, compressed, joined with the rest of the last one, and published. */
const BLOCK_COPIES = 5;
/** Further chunks wait while this much is on its way to the receiver, or to the receiver's node. */
const MAX_BACKLOG_BYTES = 2 * 1024 * 1024;
/** While an increment catches up, it holds back at most this much, so as not to wait for a slow receiver. */
const MAX_HELD_BYTES = 64 * 1024 * 1024;
/** Held data is in a buffer that doubles as it grows, and is copied once more. */
const HELD_COPIES = 3;
/** How much is held back in one slice. */
const SLICE_BYTES = 2 * 1024 * 1024;
/** An increment fails after so many rounds in a row that came no closer: in all, and with waiting for the receiver. */
const MAX_FRUITLESS_ROUNDS = { all: 100, sent: 6 } as const;
const MAX_ATTEMPTS = 20;
const RESULTS_MISSED = 'results finished jobs before the snapshot had read them: use millrace stream backup';
const NO_INTEREST = 'NATS/1.0 408 No Interest\r\n\r\n';
const NO_FLOW_RESPONSE = 'NATS/1.0 408 No Flow Response\r\n\r\n';
const INTERNAL_ERROR = 'NATS/1.0 500 internal error\r\n\r\n';
const END_OF_CHUNKS = 'NATS/1.0 204\r\n\r\n';
const NOTHING = Buffer.alloc(0);

/** Ends a session early. `status` is for the receiver, the message for advisories. */
class Aborted extends Error {
  readonly status: string;

  constructor(problem: string, status: string) {
    super(problem);
    this.status = status;
  }
}

function failed(problem: string): Aborted {
  return new Aborted(problem, `NATS/1.0 500 ${problem}\r\n\r\n`);
}

function hasKeys({ retention, maxMsgsPerSubject, allowRollupHdrs }: StreamConfig): boolean {
  return retention === 'limits' && (maxMsgsPerSubject > 0 || allowRollupHdrs);
}

/** The stream at one moment, which becomes the cut if the archive gets all its messages. */
interface Moment {
  readonly lastSeq: Seq;
  readonly document: Omit<CutDocument<object, object>, 'exact'>;
}

interface Cut extends Moment {
  readonly exact: boolean;
  readonly live: readonly Buffer[];
}

export interface SnapshotSessionOptions {
  readonly router: Router;
  readonly runtime: Runtime;
  readonly budget: MemoryBudget;
  readonly account: string;
  readonly local: ApiStream;
  readonly request: SnapshotRequest;
  /** Unique id of the session, part of the subjects of its acks. */
  readonly id: string;
}

export class SnapshotSession {
  readonly #options: SnapshotSessionOptions;
  readonly #encoder = new S2Encoder();
  #writer = new ArchiveWriter();
  readonly #ackSubject: string;
  readonly #route: RouteHandle;
  /** Compressed bytes that do not fill a chunk yet. */
  #framed: Buffer = NOTHING;
  /** The writer collects this much before it is sent. */
  #flushBytes = BLOCK_BYTES;
  #flushes = 0;
  /** The sequence of the archive's last message so far. */
  #writtenSeq = 0;
  /** Only for a standard archive of a stream with keys. */
  #keys: MissedKeys | undefined;
  /** Charged to the budget, beyond the fixed amount for each session. */
  #chargedBytes = 0;
  #chunks = 0;
  #unacked = 0;
  /** Wakes the session when an ack, a subscription or data from disk has arrived. */
  #wake: () => void = () => undefined;

  constructor(options: SnapshotSessionOptions) {
    this.#options = options;
    this.#ackSubject = byteString(`$JS.SNAPSHOT.ACK.${options.local.stream.config.name}.${options.id}`);
    this.#route = options.router.openRoute(options.account, byteString(options.request.deliverSubject), () => {
      this.#wake();
    });
  }

  /** Resolves once the backup was sent, or the error instead of it. The result is the error, or undefined. */
  async run(): Promise<string | undefined> {
    const { router, account } = this.#options;
    const unsubscribe = router.subscribe(account, `${this.#ackSubject}.>`, () => {
      this.#unacked--;
      this.#wake();
    });
    try {
      await this.#awaitInterest();
      await this.#sendArchive();
      this.#publish(NOTHING, { headers: this.#chunks > 0 ? END_OF_CHUNKS : '' });
      return undefined;
    } catch (error) {
      this.#publish(NOTHING, { headers: error instanceof Aborted ? error.status : INTERNAL_ERROR });
      if (!(error instanceof Aborted)) throw error;
      return error.message;
    } finally {
      this.#options.budget.shares.archives.release(this.#chargedBytes);
      unsubscribe();
      this.#route.close();
    }
  }

  /**
   * Waits for a subscription to exactly the deliver subject. The `nats` tool subscribes only when it has the answer, and
   * drops the chunks that reach its wildcard inbox before that. Any other receiver counts once the time is over.
   */
  async #awaitInterest(): Promise<void> {
    const route = this.#route;
    const isSubscribed = await this.#until(() => route.exactPlain() > 0, BACKUP_INTEREST_MS);
    if (!isSubscribed && !route.taken) throw new Aborted('no interest', NO_INTEREST);
  }

  async #sendArchive(): Promise<void> {
    const { stream } = this.#options.local;
    const identity = await stream.identity();
    const { cut, startSeq } = this.#options.request;
    // They are older than the archive, so none stands for a message that it has missed. A part without a cut is no backup.
    const ids = cut === undefined && startSeq > 0 ? NOTHING : await stream.queryInSlices((index) => index.savedIds());
    if (this.#mayMissResults) this.#holdBack();
    const send = (index: StreamIndex) => this.#sendFrom(this.#moment(index, identity), ids);
    for (let attempt = 1; !(await stream.query(send)); attempt++) {
      if (this.#flushes > 0 || attempt === MAX_ATTEMPTS) throw failed(RESULTS_MISSED);
      this.#writer = new ArchiveWriter();
      this.#writtenSeq = 0;
    }
  }

  get #isStandard(): boolean {
    const { cut, startSeq } = this.#options.request;
    return cut === undefined && startSeq === 0;
  }

  /** True if a job may leave the stream after its result was stored, and no increment will make up for it. */
  get #mayMissResults(): boolean {
    const { stream, consumers } = this.#options.local;
    const losesJobs = stream.config.retention !== 'limits' || hasKeys(stream.config);
    return this.#isStandard && losesJobs && consumers.registry.takesResults;
  }

  /**
   * Call it at the moment `start`, because it takes the consumers and counts the messages before its first wait. Resolves
   * with false, and doesn't end the archive, if that may have neither a job nor its result.
   */
  async #sendFrom(start: Moment, ids: Buffer): Promise<boolean> {
    const { local, request } = this.#options;
    const { stream, consumers } = local;
    const names = request.withConsumers ? consumers.registry.names() : [];
    // Consumers are older than the cut, so after a restore they may repeat a message, but skip none.
    const archived = names.map((name) => ({ name, consumer: consumers.archived(name) }));
    const { identity, state, lineage } = start.document;
    // The reference server ignores the lineage and the ids.
    const saved = { lineage, ...(ids.length > 0 && { message_ids: ids.toString('base64') }) };
    this.#writer.state({ ...state, consumer_count: archived.length, ...saved });
    for (const { name, consumer } of archived) {
      if (consumer !== undefined) this.#writer.consumer(name, archivedConsumerJson(consumer));
    }
    const cursor = stream.openCursor({
      position: Math.max(stream.state().firstSeq, request.startSeq) as Seq,
      filter: undefined,
      onReady: () => {
        this.#wake();
      },
    });
    let cut: Cut;
    try {
      cut = request.cut === 'end' ? await this.#readIncrement(cursor, identity) : await this.#readWhole(cursor, start);
    } finally {
      cursor.close();
    }
    if (!cut.exact && this.#mayMissResults && stream.state().lastSeq > start.lastSeq) return false;
    this.#writer.end();
    await this.#flush();
    if (this.#framed.length > 0) this.#publish(this.#framed, {});
    if (request.cut !== undefined) await this.#sendCut(cut);
    return true;
  }

  #moment(index: StreamIndex, identity: string): Moment {
    const { stream, consumers } = this.#options.local;
    const state = index.state();
    const lineage = lineageOfBackup(index.lineage(), [stream.originIdentity, identity], state.lastSeq);
    const document = {
      identity,
      config: archivedConfigJson(stream.config),
      state: streamStateJson(state, {}),
      lineage,
      redrives: consumers.registry.redrives.digest(),
    };
    return { lastSeq: state.lastSeq, document };
  }

  async #readWhole(cursor: StreamCursor, start: Moment): Promise<Cut> {
    const { stream } = this.#options.local;
    const { maxMsgsPerSubject } = stream.config;
    const makesUp = hasKeys(stream.config) && this.#isStandard && !this.#mayMissResults;
    const keys = (this.#keys = makesUp ? new MissedKeys(stream) : undefined);
    const exact = cursor.countPending() === (await this.#read(cursor, start.lastSeq));
    if (!exact && keys !== undefined) {
      cursor.seek((start.lastSeq + 1) as Seq);
      // The value of an object is many messages, so an object store needs all that are newer.
      const isWhole = maxMsgsPerSubject <= 0 && (await this.#catchUp(cursor, start.document.identity)) !== undefined;
      if (!isWhole)
        await keys.makeUp(Math.max(start.lastSeq, this.#writtenSeq) as Seq, (seq) => this.#readOne(cursor, seq));
    }
    return { ...start, exact, live: [] };
  }

  async #readOne(cursor: StreamCursor, seq: Seq): Promise<boolean> {
    cursor.seek(seq);
    await this.#read(cursor, seq);
    return this.#writtenSeq === seq;
  }

  async #readIncrement(cursor: StreamCursor, identity: string): Promise<Cut> {
    const cut = await this.#catchUp(cursor, identity);
    if (cut === undefined) throw failed('the stream replaces its messages faster than the backup receives them');
    return cut;
  }

  /** Reads in rounds, each up to the stream's end at its start, until one has missed no message. Undefined: none has. */
  async #catchUp(cursor: StreamCursor, identity: string): Promise<Cut | undefined> {
    const { stream } = this.#options.local;
    const sequences = stream.liveSequences();
    const { lastSeq, lastTimestampUs } = stream.state();
    const beginRound = (index: StreamIndex) => {
      const live = sequences.now();
      if (live === undefined) return undefined;
      if (!continuesCopy(index, { lastSeq, newestSeq: lastSeq, newestUs: lastTimestampUs }))
        throw failed('the stream has started again');
      const moment = this.#moment(index, identity);
      const consumers = moment.lastSeq > lastSeq ? this.#consumersWithResults() : undefined;
      const document = { ...moment.document, ...(consumers && { consumers }) };
      return { live, moment: { ...moment, document }, behind: cursor.countPending() };
    };
    let leastBehind = Infinity;
    let fruitless = { all: 0, sent: 0 };
    while (fruitless.all < MAX_FRUITLESS_ROUNDS.all && fruitless.sent < MAX_FRUITLESS_ROUNDS.sent) {
      let round = await stream.query(beginRound);
      for (; round === undefined; round = await stream.query(beginRound)) await nextSlice(stream.runtime);
      const [{ live, moment, behind }, flushes] = [round, this.#flushes];
      if ((await this.#read(cursor, moment.lastSeq)) === behind) return { ...moment, exact: true, live };
      cursor.seek((moment.lastSeq + 1) as Seq);
      const hasSent = this.#flushes > flushes;
      fruitless =
        behind < leastBehind ? { all: 0, sent: 0 } : { all: fruitless.all + 1, sent: fruitless.sent + Number(hasSent) };
      leastBehind = Math.min(leastBehind, behind);
      if (!hasSent) continue;
      await this.#flush();
      this.#holdBack();
    }
    return undefined;
  }

  /** With their older state from the start of the archive, these consumers would repeat results after a restore. */
  #consumersWithResults(): Record<string, object> | undefined {
    const { local, request } = this.#options;
    const { registry } = local.consumers;
    if (!request.withConsumers || !registry.takesResults) return undefined;
    const names = registry.namesWithResults();
    return Object.fromEntries(names.map((name) => [name, archivedConsumerJson(local.consumers.archived(name)!)]));
  }

  /** Makes room for as much of the archive as the memory budget allows. */
  #holdBack(): void {
    if (this.#chargedBytes > 0) return;
    const { limitBytes, heldBytes } = this.#options.budget.shares.archives;
    const affordable = Math.floor((limitBytes - heldBytes) / (HELD_COPIES + 1));
    this.#flushBytes = Math.max(BLOCK_BYTES, Math.min(affordable, MAX_HELD_BYTES));
    this.#charge(this.#flushBytes * HELD_COPIES);
  }

  #charge(bytes: number): void {
    this.#chargedBytes += bytes;
    this.#options.budget.shares.archives.charge(bytes);
  }

  /** Adds the messages up to `lastSeq` to the archive, and resolves with their number. */
  async #read(cursor: StreamCursor, lastSeq: Seq): Promise<number> {
    let count = 0;
    let sliceEnd = this.#writer.bytes + SLICE_BYTES;
    while (cursor.position <= lastSeq) {
      // Prepared before `advance`, because the event that ends the wait may happen immediately.
      const ready = this.#nextWake();
      const step = cursor.advance();
      if (step === 'unavailable' || step === 'lost') {
        if (cursor.unreadSeq > lastSeq) break;
        throw failed(`message ${cursor.unreadSeq} can not be read${step === 'lost' ? '' : ' now'}`);
      }
      if (step === 'end' || (step === 'message' && cursor.view.seq > lastSeq)) break;
      if (step === 'wait') {
        await ready;
        continue;
      }
      this.#writer.message(cursor.view);
      this.#keys?.saved(cursor.view);
      this.#writtenSeq = cursor.view.seq;
      count++;
      if (this.#writer.bytes < Math.min(sliceEnd, this.#flushBytes)) continue;
      await (this.#writer.bytes < this.#flushBytes ? nextSlice(this.#options.runtime) : this.#flush());
      sliceEnd = this.#writer.bytes + SLICE_BYTES;
    }
    return count;
  }

  /** Compresses the collected data, and sends all full chunks. */
  async #flush(): Promise<void> {
    const { runtime, budget, request } = this.#options;
    this.#flushes++;
    const data = this.#writer.take();
    // The last message of a block usually ends a little after BLOCK_BYTES, which is not worth another block.
    const blockBytes = Math.ceil(data.length / Math.max(1, Math.floor(data.length / BLOCK_BYTES)));
    for (let at = 0; at < data.length; at += blockBytes) {
      await nextSlice(runtime);
      budget.allocated(blockBytes * BLOCK_COPIES);
      this.#framed = Buffer.concat([this.#framed, await this.#encoder.encode(data.subarray(at, at + blockBytes))]);
      for (; this.#framed.length >= request.chunkBytes; this.#framed = this.#framed.subarray(request.chunkBytes)) {
        await this.#sendChunk(this.#framed.subarray(0, request.chunkBytes), '');
      }
    }
  }

  async #sendCut({ document, exact, live }: Cut): Promise<void> {
    const { chunkBytes } = this.#options.request;
    const contents = { cut: Buffer.from(JSON.stringify({ ...document, exact })), live: Buffer.concat(live) };
    this.#charge(2 * contents.live.length);
    for (const [content, data] of Object.entries(contents)) {
      const headers = `NATS/1.0\r\n${CONTENT_HEADER}: ${content}\r\n\r\n`;
      for (let at = 0; at < data.length; at += chunkBytes)
        await this.#sendChunk(data.subarray(at, at + chunkBytes), headers);
    }
  }

  async #sendChunk(chunk: Buffer, headers: string): Promise<void> {
    const { chunkBytes, windowBytes } = this.#options.request;
    const fitsWindow = (): boolean => (this.#unacked + 1) * chunkBytes <= windowBytes;
    if (!(await this.#until(fitsWindow, BACKUP_ACK_TIMEOUT_MS)))
      throw new Aborted('no flow response', NO_FLOW_RESPONSE);
    await this.#awaitCapacityForOutput();
    this.#unacked++;
    this.#publish(chunk, { headers, reply: `${this.#ackSubject}.${chunkBytes}.${++this.#chunks}` });
  }

  /** The window of one backup may be larger than the node's memory for all output, and than the queue of a link. */
  async #awaitCapacityForOutput(): Promise<void> {
    const { budget } = this.#options;
    const isBackedUp = (): boolean => this.#route.pendingBytes() >= MAX_BACKLOG_BYTES || this.#route.hasSlowReader();
    const hasCapacity = (): boolean => this.#unacked <= 0 || !(budget.shares.output.isLow || isBackedUp());
    if (!(await this.#until(hasCapacity, BACKUP_ACK_TIMEOUT_MS)))
      throw new Aborted('no flow response', NO_FLOW_RESPONSE);
  }

  #publish(
    payload: Buffer,
    { headers = '', reply = '' }: { readonly headers?: string; readonly reply?: string },
  ): void {
    const { router, account, request } = this.#options;
    router.publish(account, {
      subject: byteString(request.deliverSubject),
      reply,
      headers: Buffer.from(headers),
      payload,
    });
    router.flushSoon();
  }

  #nextWake(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve;
    });
  }

  /** Waits until the condition holds. Resolves with false if it does not within `timeoutMs`. */
  async #until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    if (condition()) return true;
    const { promise: timeout, resolve } = Promise.withResolvers<boolean>();
    using _timer = this.#options.runtime.after(timeoutMs, () => {
      resolve(true);
    });
    let timedOut = false;
    while (!timedOut && !condition()) timedOut = await Promise.race([this.#nextWake().then(() => false), timeout]);
    return condition();
  }
}
