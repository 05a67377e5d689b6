/**
 * Owns the account of the pull requests that one inbox has open at one consumer: what is left of their messages, bytes
 * and time. The client's node keeps it from what it passes on to the client, as client libraries do.
 *
 * Neither a message nor a status names its request. So both count against the request that expires first, which keeps
 * the sums exact even if the leader served the requests in another order.
 */
import type { NodeId } from '../../../base/brand.ts';
import type { PullRequestBody, ReceivedPosition, Unfilled } from '../../../consumer/index.ts';
import type { GroupId } from '../../../raft/index.ts';
import { type ForwardedParts, joinParts } from './consumer-frames.ts';

const NS_PER_MS = 1e6;
/** An ack subject has the time in nanoseconds, which a number can't hold exactly. */
const NS_DIGITS = 3;
const DOT = 0x2e;
const ZERO = 0x30;

/** Where pull requests go, and where their messages arrive. `subject` and `inbox` are byte strings. */
export interface PullAddress {
  readonly account: string;
  readonly group: GroupId;
  readonly stream: string;
  readonly consumer: string;
  readonly subject: string;
  readonly inbox: string;
}

export class OpenPull implements Unfilled {
  /** A byte string. */
  readonly headers: string;
  readonly body: PullRequestBody;
  /** Infinity: the request waits as long as its client subscribes. */
  readonly expiresAtMs: number;
  messages: number;
  bytes: number;
  /** False while the request waits on this node. */
  isSent = false;

  constructor(headers: string, body: PullRequestBody, nowMs: number) {
    this.headers = headers;
    this.body = body;
    this.expiresAtMs = body.expiresMs === 0 ? Infinity : nowMs + body.expiresMs;
    this.messages = body.batch;
    this.bytes = body.maxBytes;
  }

  get isFilled(): boolean {
    return this.messages === 0 || (this.body.maxBytes > 0 && this.bytes === 0);
  }
}

export class InboxPulls {
  readonly address: PullAddress;
  /** The leader that has the sent requests, and its term. */
  leader: NodeId | undefined;
  term = 0;
  /** True if that leader may have lost requests, although it still leads. */
  isInDoubt = false;
  /** True if the requests were taken back, and the next leader may have a copy of some. */
  isRecalled = false;
  /** True while requests wait for a leader, or for the last messages of the former one. */
  isMoving = false;
  /** The pin that the client has learned from its messages; empty if none. */
  pinId = '';
  readonly #received = { seq: 0, consumerSeq: 0, timeUs: 0 };
  /** The inbox has received each consumer sequence from this one to that of its last message. */
  #gaplessFrom = 1;
  /** Ordered by expiry. */
  #pulls: OpenPull[] = [];

  constructor(address: PullAddress) {
    this.address = address;
  }

  get size(): number {
    return this.#pulls.length;
  }

  get hasSent(): boolean {
    return this.#pulls.some(isSent);
  }

  /** True if a request belongs to a priority group, and so may be given a pin. */
  get mayBePinned(): boolean {
    return (this.#pulls[0]?.body.group?.name ?? '') !== '';
  }

  /** The last message that has reached the inbox. */
  get received(): ReceivedPosition | undefined {
    return this.#received.seq > 0 ? this.#received : undefined;
  }

  /**
   * Notes a message by its ack subject in `buffer[start, end)`, which ends with `.<seq>.<consumerSeq>.<time>.<pending>`.
   * `isLate`: it comes from a former leader. Returns false if the inbox has had a message with that consumer sequence:
   * the late one is then a duplicate, or was never recorded, so that the current leader delivers it as well.
   */
  noteReceived(buffer: Buffer, start: number, end: number, isLate: boolean): boolean {
    const received = this.#received;
    const timeEnd = dotBefore(buffer, start, end);
    const consumerSeqEnd = dotBefore(buffer, start, timeEnd);
    const seqEnd = dotBefore(buffer, start, consumerSeqEnd);
    const consumerSeq = numberAt(buffer, seqEnd + 1, consumerSeqEnd);
    if (isLate && consumerSeq >= this.#gaplessFrom && consumerSeq <= received.consumerSeq) return false;
    if (consumerSeq !== received.consumerSeq + 1) this.#gaplessFrom = consumerSeq;
    received.consumerSeq = consumerSeq;
    received.timeUs = numberAt(buffer, consumerSeqEnd + 1, timeEnd - NS_DIGITS);
    received.seq = numberAt(buffer, dotBefore(buffer, start, seqEnd) + 1, seqEnd);
    return true;
  }

  unsent(): OpenPull[] {
    return this.#pulls.filter((pull) => !pull.isSent);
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

  /** The leader has refused a request, or ended one that did not want to wait, without saying which. */
  endLatest(): void {
    const latest = this.#pulls.findLast((pull) => pull.isSent && pull.body.noWait) ?? this.#pulls.findLast(isSent);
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

  /** Takes all requests back from the leader. */
  recall(): void {
    for (const pull of this.#pulls) pull.isSent = false;
    this.leader = undefined;
    this.isInDoubt = false;
    this.isRecalled = true;
  }

  /** Returns a request for what is left of `pull`, which must not have expired. */
  rest(pull: OpenPull, nowMs: number): ForwardedParts {
    const { subject, inbox } = this.address;
    const body = Buffer.from(restOfBody(pull, this.pinId, nowMs));
    return joinParts({ subject, reply: inbox, headers: pull.headers }, body);
  }
}

/** Returns a position before `start` if there is no dot. */
function dotBefore(buffer: Buffer, start: number, end: number): number {
  let at = end - 1;
  while (at >= start && buffer[at] !== DOT) at--;
  return at;
}

function numberAt(buffer: Buffer, start: number, end: number): number {
  let value = 0;
  for (let at = start; at < end; at++) value = value * 10 + (buffer[at]! - ZERO);
  return value;
}

function isSent(pull: OpenPull): boolean {
  return pull.isSent;
}

function restOfBody({ body, messages, bytes, expiresAtMs }: OpenPull, pinId: string, nowMs: number): string {
  const { group } = body;
  // A request that asks for more than the client did might exceed the consumer's limits.
  const batch = Math.min(messages, body.batch);
  // Priority groups don't apply to a plain number, but would to an object.
  if (group === undefined) return String(batch);
  // A request with `no_wait` only waits for its first message.
  const waits = expiresAtMs !== Infinity && !(body.noWait && messages < body.batch);
  const expiresMs = waits ? Math.min(expiresAtMs - nowMs, body.expiresMs) : 0;
  return JSON.stringify({
    batch,
    max_bytes: Math.min(bytes, body.maxBytes),
    no_wait: body.noWait,
    expires: Math.ceil(expiresMs * NS_PER_MS),
    // The client has been waiting for a heartbeat for some time already.
    idle_heartbeat: Math.floor((Math.min(body.heartbeatMs, expiresMs) / 2) * NS_PER_MS),
    group: group.name,
    id: group.id || pinId,
    min_pending: group.minPending,
    min_ack_pending: group.minAckPending,
    priority: group.priority,
  });
}
