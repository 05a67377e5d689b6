/**
 * Counts how many messages and bytes the pull requests of one inbox still wait for. A server between client and
 * consumer does that from the messages and statuses that it passes on, as client libraries do. While the consumer is
 * out of reach, that server also sends the heartbeats, and ends each request at its expiry.
 *
 * Neither a message nor a status names its request. So both count against the request that expires first, which keeps
 * the sums exact even if the leader served the requests in another order.
 */
import { LATE_STATUS_MS, NO_WAIT_TIMEOUT_MS } from '../time-limits.ts';
import type { PullRequestBody } from './pull-request.ts';
import {
  BARE_HEARTBEAT,
  type HeartbeatPosition,
  idleHeartbeat,
  requestTimeout,
  unfilledIn,
  type Unfilled,
} from './status-messages.ts';

export class OpenPull implements Unfilled {
  /** A byte string. */
  readonly headers: string;
  readonly body: PullRequestBody;
  /** Infinity: the request waits as long as its client subscribes. */
  readonly expiresAtMs: number;
  /** When the request ends if its consumer is out of reach. */
  readonly givesUpAtMs: number;
  /** From then on, a heartbeat is due if its consumer is out of reach. */
  heartbeatAtMs: number;
  messages: number;
  bytes: number;
  /** False while the request waits on this server. */
  isSent = false;

  constructor(headers: string, body: PullRequestBody, nowMs: number) {
    this.headers = headers;
    this.body = body;
    this.expiresAtMs = body.expiresMs === 0 ? Infinity : nowMs + body.expiresMs;
    this.givesUpAtMs = body.noWait && body.expiresMs === 0 ? nowMs + NO_WAIT_TIMEOUT_MS : this.expiresAtMs;
    this.heartbeatAtMs = body.heartbeatMs === 0 ? Infinity : nowMs + body.heartbeatMs;
    this.messages = body.batch;
    this.bytes = body.maxBytes;
  }

  get isFilled(): boolean {
    return this.messages === 0 || (this.body.maxBytes > 0 && this.bytes === 0);
  }

  /** True if the request expired so long ago that its status will not come any more. */
  isOverdue(nowMs: number): boolean {
    return this.expiresAtMs + LATE_STATUS_MS <= nowMs;
  }
}

export class PullCounts {
  /** Ordered by expiry. */
  #pulls: OpenPull[] = [];

  get all(): readonly OpenPull[] {
    return this.#pulls;
  }

  get size(): number {
    return this.#pulls.length;
  }

  add(pull: OpenPull): void {
    let at = this.#pulls.length;
    while (at > 0 && this.#pulls[at - 1]!.expiresAtMs > pull.expiresAtMs) at--;
    this.#pulls.splice(at, 0, pull);
  }

  /** Removes and returns the requests for which `ends` is true. */
  end(ends: (pull: OpenPull) => boolean): OpenPull[] {
    const ended = this.#pulls.filter(ends);
    if (ended.length > 0) this.#pulls = this.#pulls.filter((pull) => !ends(pull));
    return ended;
  }

  /**
   * Ends the expired requests among those that no consumer serves, and returns the statuses that are due for them.
   * `position`: the last one that the client was told. An ordered consumer takes any other, or none, for a gap.
   */
  standIn(nowMs: number, isUnserved: (pull: OpenPull) => boolean, position?: HeartbeatPosition): Buffer[] {
    const statuses = this.end((pull) => pull.givesUpAtMs <= nowMs && isUnserved(pull)).map(requestTimeout);
    for (const pull of this.#pulls) {
      if (pull.heartbeatAtMs > nowMs || !isUnserved(pull)) continue;
      pull.heartbeatAtMs = nowMs + pull.body.heartbeatMs;
      statuses.push(position ? idleHeartbeat(position.consumerSeq, position.seq, undefined) : BARE_HEARTBEAT);
    }
    return statuses;
  }

  /** Counts a status that ends a request, which any but a heartbeat does. */
  takeStatus(headers: Buffer): void {
    const unfilled = unfilledIn(headers);
    if (unfilled !== undefined) {
      this.take(unfilled.messages, unfilled.bytes);
      return;
    }
    // The leader has refused a request, or ended one that did not want to wait, without saying which.
    const sent = this.#pulls.filter(({ isSent }) => isSent);
    const latest = sent.findLast(({ body }) => body.noWait) ?? sent.at(-1);
    this.end((pull) => pull === latest);
  }

  /** Counts messages and bytes that the client has received, or that a status says it will not receive. */
  take(messages: number, bytes: number): void {
    let messagesLeft = messages;
    let bytesLeft = bytes;
    for (let at = 0; at < this.#pulls.length;) {
      const pull = this.#pulls[at]!;
      if (!pull.isSent) {
        at++;
        continue;
      }
      // The rest of one count moves on to the next request: the status that ends this one will subtract it.
      messagesLeft -= pull.messages;
      bytesLeft = pull.body.maxBytes > 0 ? bytesLeft - pull.bytes : 0;
      pull.messages = Math.max(0, -messagesLeft);
      pull.bytes = Math.max(0, -bytesLeft);
      if (!pull.isFilled) return;
      this.#pulls.splice(at, 1);
    }
  }
}
