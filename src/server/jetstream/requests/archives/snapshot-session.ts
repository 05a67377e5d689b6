/**
 * Owns sending one backup. It reads the stream on its leader, and sends chunks as fast as the receiver acknowledges
 * them. Messages that are removed meanwhile are left out, and new ones are not included.
 */
import type { MemoryBudget } from '../../../../base/memory-budget.ts';
import { byteString } from '../../../../base/byte-string.ts';
import type { Seq } from '../../../../base/brand.ts';
import { type Runtime, type Timer, yieldToEventLoop } from '../../../../base/runtime.ts';
import { ArchiveWriter, S2Encoder } from '../../../../archive/index.ts';
import { lineageOfBackup, type StreamCursor } from '../../../../stream/index.ts';
import { archivedConsumerJson, streamStateJson, type ApiStream, type SnapshotRequest } from '../../../../api/index.ts';
import type { RouteHandle, Router } from '../../../router/types.ts';

/** Time limit for the receiver to subscribe. */
const INTEREST_TIMEOUT_MS = 2_000;
/** The backup fails if chunks wait and none is acknowledged for this long. */
const ACK_TIMEOUT_MS = 5_000;
/** How many bytes are compressed at once. */
const BLOCK_BYTES = 128 * 1024;
/** A block is read from disk, collected, compressed, joined with the rest of the last one, and published. */
const BLOCK_COPIES = 5;
/** Further chunks wait while this much is on its way to the receiver, or to the receiver's node. */
const MAX_BACKLOG_BYTES = 2 * 1024 * 1024;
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
  readonly #writer = new ArchiveWriter();
  readonly #ackSubject: string;
  readonly #route: RouteHandle;
  /** Compressed bytes that do not fill a chunk yet. */
  #framed: Buffer = NOTHING;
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
    const isSubscribed = await this.#until(() => route.exactPlain() > 0, INTEREST_TIMEOUT_MS);
    if (!isSubscribed && !route.taken) throw new Aborted('no interest', NO_INTEREST);
  }

  async #sendArchive(): Promise<void> {
    const { local, request } = this.#options;
    const { stream, consumers } = local;
    const identities = [stream.originIdentity, await stream.identity()];
    const names = request.withConsumers ? consumers.names() : [];
    const archived = names.map((name) => ({ name, consumer: consumers.archived(name) }));
    const state = stream.state();
    this.#writer.state({
      ...streamStateJson({ ...state, consumerCount: archived.length }, {}),
      // The reference server ignores this member.
      lineage: lineageOfBackup(stream.lineage(), identities, state.lastSeq),
    });
    for (const { name, consumer } of archived) {
      if (consumer !== undefined) this.#writer.consumer(name, archivedConsumerJson(consumer));
    }
    const cursor = stream.openCursor({
      position: Math.max(state.firstSeq, request.startSeq) as Seq,
      filter: undefined,
      onReady: () => {
        this.#wake();
      },
    });
    try {
      await this.#sendMessages(cursor, state.lastSeq);
    } finally {
      cursor.close();
    }
    this.#writer.end();
    await this.#flushBlock();
    if (this.#framed.length > 0) this.#publish(this.#framed, {});
  }

  async #sendMessages(cursor: StreamCursor, lastSeq: Seq): Promise<void> {
    while (cursor.position <= lastSeq) {
      // Prepared before `advance`, because the event that ends the wait may happen immediately.
      const ready = this.#nextWake();
      switch (cursor.advance()) {
        case 'message':
          if (cursor.view.seq > lastSeq) return;
          this.#writer.message(cursor.view);
          if (this.#writer.bytes >= BLOCK_BYTES) await this.#flushBlock();
          break;
        case 'wait':
          await ready;
          break;
        case 'lost':
          throw new Aborted('a message can not be read', 'NATS/1.0 500 a message can not be read\r\n\r\n');
        case 'end':
          return;
      }
    }
  }

  /** Compresses the collected data, and sends all full chunks. */
  async #flushBlock(): Promise<void> {
    const { chunkBytes, windowBytes } = this.#options.request;
    await yieldToEventLoop(this.#options.runtime);
    this.#options.budget.allocated(this.#writer.bytes * BLOCK_COPIES);
    this.#framed = Buffer.concat([this.#framed, await this.#encoder.encode(this.#writer.take())]);
    while (this.#framed.length >= chunkBytes) {
      const room = (): boolean => (this.#unacked + 1) * chunkBytes <= windowBytes;
      if (!(await this.#until(room, ACK_TIMEOUT_MS))) throw new Aborted('no flow response', NO_FLOW_RESPONSE);
      await this.#awaitRoomForOutput();
      const reply = `${this.#ackSubject}.${chunkBytes}.${++this.#chunks}`;
      this.#unacked++;
      this.#publish(this.#framed.subarray(0, chunkBytes), { reply });
      this.#framed = this.#framed.subarray(chunkBytes);
    }
  }

  /** The window of one backup may be larger than the node's memory for all output, and than the queue of a link. */
  async #awaitRoomForOutput(): Promise<void> {
    const { budget } = this.#options;
    const hasRoom = (): boolean =>
      this.#unacked <= 0 || (!budget.shares.output.isLow && this.#route.pendingBytes() < MAX_BACKLOG_BYTES);
    if (!(await this.#until(hasRoom, ACK_TIMEOUT_MS))) throw new Aborted('no flow response', NO_FLOW_RESPONSE);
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
    let timer: Timer | undefined;
    const timeout = new Promise<boolean>((resolve) => {
      timer = this.#options.runtime.after(timeoutMs, () => {
        resolve(true);
      });
    });
    let timedOut = false;
    while (!timedOut && !condition()) timedOut = await Promise.race([this.#nextWake().then(() => false), timeout]);
    timer?.cancel();
    return condition();
  }
}
