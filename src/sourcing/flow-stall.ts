/**
 * Detects that the flow-control answers of a mirror or source don't reach its origin. The origin's heartbeats then keep
 * naming a request that was answered long ago, and it sends no more messages.
 */
import { FLOW_STALL_MS } from './time-limits.ts';

const NO_WAY = 'answers to flow control do not reach the origin: import or allow $JS.FC.>';
const NO_EFFECT = 'answers to flow control are sent, but the origin still waits: the way to it is slow, or drops them';

export class FlowStall {
  #reply = '';
  #answeredMs = 0;
  /** Describes a stall to the operator. */
  reason = NO_WAY;

  /** `hasWay`: this side knows a way for the answer, so it lacks no import or permission. */
  answered(reply: string, nowMs: number, hasWay: boolean): void {
    this.reason = hasWay ? NO_EFFECT : NO_WAY;
    if (reply === this.#reply) return;
    this.#reply = reply;
    this.#answeredMs = nowMs;
  }

  /** `awaited`: the reply subject that a heartbeat says is unanswered; undefined if there is none. */
  isStalled(awaited: string | undefined, nowMs: number): boolean {
    return awaited === this.#reply && nowMs - this.#answeredMs >= FLOW_STALL_MS;
  }
}
