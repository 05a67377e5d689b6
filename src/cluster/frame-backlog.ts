/**
 * Applies a large table of another node's subscriptions in slices, over many turns of the event loop. A table of
 * 300,000 subscriptions takes seconds to apply, in which this node must still answer Raft and its clients.
 *
 * Most traffic relies on the interest that was sent before it, and waits behind that. Forwarded publishes don't.
 */
import type { NodeId } from '../base/brand.ts';
import type { Runtime } from '../base/runtime.ts';
import { FRAME } from './links.ts';
import { TRAFFIC, type InterestNotice } from './types.ts';
import { decodeInterests } from './wire/link-frames.ts';

/** Interests that are applied for one node in one turn. */
const INTERESTS_PER_TURN = 512;
/** If more traffic than this waits, the backlog is worked off at once, which slows down its sender. */
const MAX_WAITING_BYTES = 8 * 1024 * 1024;

export interface FrameHandlers {
  interest(from: NodeId, interest: InterestNotice): void;
  /** Handles any other frame. Returns false if it is malformed. */
  frame(from: NodeId, kind: number, body: Buffer): boolean;
}

/** The frames of one link to one node, from when it is established until it breaks. */
export class FrameBacklog {
  readonly #from: NodeId;
  readonly #handlers: FrameHandlers;
  readonly #runtime: Runtime;
  /** The interests of the current frame that are still to be applied, last one first. */
  #interests: InterestNotice[] = [];
  #frames: { readonly kind: number; readonly body: Buffer }[] = [];
  #head = 0;
  /** Size of the waiting frames, except those with interest. */
  #waitingBytes = 0;
  #leftInTurn = INTERESTS_PER_TURN;
  #isTurnDue = false;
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
    if (kind !== FRAME.interest && !(this.isWaiting && reliesOnInterest(kind))) {
      return this.#handlers.frame(this.#from, kind, body) && this.#isSound;
    }
    this.#frames.push({ kind, body });
    if (kind !== FRAME.interest) this.#waitingBytes += body.length;
    this.#work();
    return this.#isSound;
  }

  /** The link has broken: its interest is void, but the traffic that has arrived is still handled. */
  close(): void {
    const frames = this.#frames.slice(this.#head);
    this.#interests = [];
    this.#frames = [];
    this.#head = 0;
    for (const { kind, body } of frames) if (kind !== FRAME.interest) this.#handlers.frame(this.#from, kind, body);
  }

  #work(): void {
    for (;;) {
      if (this.#interests.length > 0) {
        if (this.#leftInTurn <= 0 && this.#waitingBytes <= MAX_WAITING_BYTES) break;
        this.#leftInTurn--;
        this.#handlers.interest(this.#from, this.#interests.pop()!);
      } else if (!this.#takeFrame()) {
        break;
      }
    }
    if (this.#isTurnDue || this.#leftInTurn === INTERESTS_PER_TURN) return;
    this.#isTurnDue = true;
    this.#runtime.defer(this.#nextTurn);
  }

  readonly #nextTurn = (): void => {
    this.#isTurnDue = false;
    this.#leftInTurn = INTERESTS_PER_TURN;
    this.#work();
  };

  /** Returns false if no frame waits. */
  #takeFrame(): boolean {
    const next = this.#frames[this.#head];
    if (next === undefined) return false;
    if (++this.#head * 2 >= this.#frames.length) {
      this.#frames = this.#frames.slice(this.#head);
      this.#head = 0;
    }
    if (next.kind === FRAME.interest) {
      const interests = decodeInterests(next.body);
      if (interests === undefined) this.#isSound = false;
      else this.#interests = interests.reverse();
    } else {
      this.#waitingBytes -= next.body.length;
      if (!this.#handlers.frame(this.#from, next.kind, next.body)) this.#isSound = false;
    }
    return true;
  }
}

function reliesOnInterest(kind: number): boolean {
  if (kind < FRAME.traffic) return kind === FRAME.request || kind === FRAME.reply;
  return kind !== FRAME.traffic + TRAFFIC.submissions && kind !== FRAME.traffic + TRAFFIC.submissionOutcomes;
}
