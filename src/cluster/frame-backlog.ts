/**
 * Handles the frames of another node in slices, over many turns of the event loop, if they are too much for one:
 *
 * - A table of 300,000 subscriptions takes seconds to apply, in which this node must still answer Raft and its clients.
 *   Most traffic relies on the interest that was sent before it, and waits behind that. Forwarded publishes don't.
 * - Messages for many subscribers fill the memory for output, unless the sockets flush in between. All later traffic
 *   waits behind the rest of such a frame.
 *
 * Raft has links of its own, and its frames never wait.
 */
import type { NodeId } from '../base/brand.ts';
import type { Runtime } from '../base/runtime.ts';
import { FRAME } from './links.ts';
import { TRAFFIC, type InterestNotice } from './types.ts';
import { decodeInterests } from './wire/link-frames.ts';

/** Interests that are applied for one node in one turn. */
const INTERESTS_PER_TURN = 512;
/** If more traffic than this waits, the link is not read, which slows down its senders. */
const MAX_WAITING_BYTES = 4 * 1024 * 1024;
/** Memory of a waiting frame in addition to its body. */
const FRAME_OVERHEAD_BYTES = 128;
/** The only kind of frame that may be interrupted. */
const ROUTED_MESSAGES = FRAME.traffic + TRAFFIC.routedMessages;

export interface FrameHandlers {
  interest(from: NodeId, interest: InterestNotice): void;
  /** Handles any other frame. Returns false if it is malformed, or its rest as a `TrafficListener` does. */
  frame(from: NodeId, kind: number, body: Buffer, mayWait: boolean): boolean | Buffer;
  /** See `Links.pauseTraffic`. */
  pauseTraffic(from: NodeId, isPaused: boolean): void;
}

/** The frames of one link to one node, from when it is established until it breaks. */
export class FrameBacklog {
  readonly #from: NodeId;
  readonly #handlers: FrameHandlers;
  readonly #runtime: Runtime;
  /** The interests of the current frame that are still to be applied, last one first. */
  #interests: InterestNotice[] = [];
  #frames: { readonly kind: number; body: Buffer }[] = [];
  #head = 0;
  /** Size of the waiting frames, except those with interest. */
  #waitingBytes = 0;
  #leftInTurn = INTERESTS_PER_TURN;
  #isTurnDue = false;
  /** True if a frame was interrupted in this turn. */
  #awaitsFlush = false;
  /** True from an interrupted frame until the backlog is empty. Meanwhile no traffic overtakes it. */
  #keepsOrder = false;
  #isPaused = false;
  #isSound = true;

  constructor(from: NodeId, handlers: FrameHandlers, runtime: Runtime) {
    this.#from = from;
    this.#handlers = handlers;
    this.#runtime = runtime;
  }

  get isWaiting(): boolean {
    return this.#interests.length > 0 || this.#head < this.#frames.length;
  }

  /** Handles a frame, now or later. Returns false if it or an earlier one is malformed. */
  receive(kind: number, body: Buffer): boolean {
    const isQueued = this.#keepsOrder ? isTraffic(kind) : this.isWaiting && reliesOnInterest(kind);
    if (isQueued || kind === FRAME.interest || kind === ROUTED_MESSAGES) {
      this.#frames.push({ kind, body });
      if (kind !== FRAME.interest) this.#waitingBytes += body.length + FRAME_OVERHEAD_BYTES;
      this.#work();
      return this.#isSound;
    }
    return this.#handlers.frame(this.#from, kind, body, false) !== false && this.#isSound;
  }

  /** The link has broken: its interest is void, but the traffic that has arrived is still handled. */
  close(): void {
    const frames = this.#frames.slice(this.#head);
    this.#interests = [];
    this.#frames = [];
    this.#head = this.#waitingBytes = 0;
    this.#isPaused = false;
    for (const { kind, body } of frames)
      if (kind !== FRAME.interest) this.#handlers.frame(this.#from, kind, body, false);
  }

  #work(): void {
    while (!this.#awaitsFlush) {
      if (this.#interests.length > 0) {
        if (this.#leftInTurn <= 0) break;
        this.#leftInTurn--;
        this.#handlers.interest(this.#from, this.#interests.pop()!);
      } else if (!this.#takeFrame()) {
        break;
      }
    }
    this.#keepsOrder &&= this.isWaiting;
    const isFull = this.#waitingBytes > MAX_WAITING_BYTES;
    if (isFull !== this.#isPaused) this.#handlers.pauseTraffic(this.#from, (this.#isPaused = isFull));
    if (this.#isTurnDue || (this.#leftInTurn === INTERESTS_PER_TURN && !this.#awaitsFlush)) return;
    this.#isTurnDue = true;
    this.#runtime.defer(this.#nextTurn);
  }

  readonly #nextTurn = (): void => {
    this.#isTurnDue = this.#awaitsFlush = false;
    this.#leftInTurn = INTERESTS_PER_TURN;
    this.#work();
  };

  /** Handles the oldest frame, or a part of it. Returns false if no frame waits. */
  #takeFrame(): boolean {
    const next = this.#frames[this.#head];
    if (next === undefined) return false;
    // Before the handler runs, because it may close the link.
    this.#head++;
    if (next.kind === FRAME.interest) {
      const interests = decodeInterests(next.body);
      if (interests === undefined) this.#isSound = false;
      else this.#interests = interests.reverse();
    } else {
      const outcome = this.#handlers.frame(this.#from, next.kind, next.body, true);
      if (typeof outcome !== 'boolean') {
        this.#waitingBytes -= next.body.length - outcome.length;
        next.body = outcome;
        this.#head--;
        this.#awaitsFlush = this.#keepsOrder = true;
        return true;
      }
      this.#waitingBytes -= next.body.length + FRAME_OVERHEAD_BYTES;
      this.#isSound &&= outcome;
    }
    if (this.#head * 2 >= this.#frames.length) {
      this.#frames = this.#frames.slice(this.#head);
      this.#head = 0;
    }
    return true;
  }
}

function isTraffic(kind: number): boolean {
  return kind >= FRAME.traffic || kind === FRAME.request || kind === FRAME.reply;
}

function reliesOnInterest(kind: number): boolean {
  return (
    isTraffic(kind) &&
    kind !== FRAME.traffic + TRAFFIC.submissions &&
    kind !== FRAME.traffic + TRAFFIC.submissionOutcomes
  );
}
