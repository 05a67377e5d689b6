/**
 * A leader's latest answers to the submissions of one node. If their link is cut, that node fetches the answers that it
 * has missed by way of a third one. Unlike consume/sent-frames.ts, this keeps no object for a frame, and so only holds
 * the outcomes of fixed size: those in which every message got a plain acknowledgement.
 */
import { idOfOutcome, OUTCOME_BYTES } from './submission-frames.ts';

/** A node stops sending an election timeout after the last answer. */
const SLOTS = 2048;

export class RecentOutcomes {
  readonly #slots = Buffer.alloc(SLOTS * OUTCOME_BYTES);

  note(id: number, frame: Buffer): void {
    if (frame.length === OUTCOME_BYTES) this.#slots.set(frame, startOf(id));
  }

  find(id: number): Buffer | undefined {
    const frame = this.#slots.subarray(startOf(id), startOf(id) + OUTCOME_BYTES);
    return idOfOutcome(frame) === id ? Buffer.from(frame) : undefined;
  }
}

function startOf(id: number): number {
  return (id % SLOTS) * OUTCOME_BYTES;
}
