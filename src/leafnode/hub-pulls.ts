/**
 * Tracks the pull requests that this server's clients have open at consumers beyond a link to a hub.
 *
 * The hub's node carries them over to a new leader, but they are lost with that node. Their clients are still connected
 * here, and would notice that only after two missed heartbeats. So this server counts what each request still waits
 * for, and keeps it open until it expires. Once a new link leads to the consumer, it ends the request with these
 * counts, and the client pulls again at once. It does the same in place of `409 Leadership Change` and
 * `409 Server Shutdown`, which a hub sends if it can't carry a request over.
 */
import { startsWith } from '../base/bytes/starts-with.ts';
import { Cache } from '../base/collections/cache.ts';
import type { Runtime } from '../base/runtime.ts';
import {
  isHeartbeat,
  isServerShutdown,
  LEADERSHIP_CHANGE,
  OpenPull,
  parsePullRequest,
  PullCounts,
  requestTimeout,
  totalUnfilled,
  unfilledIn,
} from '../consumer/index.ts';
import { classifySubject, type Message, NO_BYTES } from '../protocol/index.ts';
import { countedBytes, type Publication, statusIn, type SubjectRouter } from '../router/index.ts';
import { IDLE_SUBJECT_MS, RELINK_CHECK_MS } from './time-limits.ts';

/** Ending of a pull request's subject before stream and consumer. The beginning depends on domains and imports. */
const NEXT = Buffer.from('.CONSUMER.MSG.NEXT');
const DOT = 0x2e;
/** Beyond these limits for one link, the inbox or subject that was used least recently is forgotten. */
const MAX_PULLS = 4_096;
const MAX_SUBJECTS = 1_024;
/** Longer requests are not counted. Those of client libraries have a few hundred bytes. */
const MAX_REQUEST_BYTES = 1024;

export interface HubPullsParts {
  readonly router: SubjectRouter;
  readonly runtime: Runtime;
  readonly account: string;
}

interface Inbox {
  /** Subject of the inbox's latest request. */
  readonly subject: string;
  readonly pulls: PullCounts;
}

/** A subject of requests to which no link leads. */
interface AwaitedSubject {
  /** Removes the service that holds new requests. */
  readonly release: () => void;
  /** When a request was last open. */
  usedMs: number;
}

/** Serves one link. Subjects and inboxes are byte strings. */
export class HubPulls {
  readonly #parts: HubPullsParts;
  /** Least recently used first. */
  readonly #inboxes = new Map<string, Inbox>();
  /** Subjects of past requests. A busy worker may have no request open when the link ends, and send one soon after. */
  readonly #subjects = new Cache<string, true>(MAX_SUBJECTS);
  #size = 0;

  constructor(parts: HubPullsParts) {
    this.#parts = parts;
  }

  /** Call it for each message that is sent over the link. */
  sent(message: Message): void {
    const { addressBuffer, addressStart, addressEnd, replyBuffer, replyStart, replyEnd } = message;
    if (replyEnd === replyStart || !isPullSubject(addressBuffer, addressStart, addressEnd)) return;
    const subject = addressBuffer.toString('latin1', addressStart, addressEnd);
    const inbox = replyBuffer.toString('latin1', replyStart, replyEnd);
    if (!this.#add(subject, inbox, message.buffer.subarray(message.payloadStart, message.payloadEnd))) return;
    this.#subjects.set(subject, true);
  }

  /** Counts a message that came over the link. Returns false if its receivers got another status in its place. */
  admits(message: Message): boolean {
    if (this.#size === 0) return true;
    const status = message.routedByOther ? undefined : statusIn(message);
    if (!message.routedByOther && (status === undefined || isHeartbeat(status))) return true;
    const inbox = message.addressBuffer.toString('latin1', message.addressStart, message.addressEnd);
    const pulls = this.#inboxes.get(inbox)?.pulls;
    if (pulls === undefined) return true;
    if (status?.equals(LEADERSHIP_CHANGE) === true) {
      this.#end(inbox, requestTimeout(totalUnfilled(pulls.all)));
      return false;
    }
    const before = pulls.size;
    if (status === undefined) pulls.take(1, countedBytes(message));
    else pulls.takeStatus(status);
    this.#shrunk(inbox, pulls, before);
    const unfilled = status !== undefined && isServerShutdown(status) ? unfilledIn(status) : undefined;
    if (unfilled !== undefined) this.#tell(inbox, requestTimeout(unfilled));
    return unfilled === undefined;
  }

  /** The link has ended. Until another one leads to their consumers, further requests join the open ones. */
  linkEnded(): void {
    const { router, runtime, account } = this.#parts;
    const handle = (request: Publication): boolean => this.#hold(request);
    const awaited = new Map<string, AwaitedSubject>();
    for (const subject of this.#subjects.keys()) {
      awaited.set(subject, { release: router.addService(account, subject, { handle }), usedMs: runtime.monotonicMs() });
    }
    const review = (): void => {
      const nowMs = runtime.monotonicMs();
      for (const [subject, { release, usedMs }] of awaited) {
        if (nowMs - usedMs < IDLE_SUBJECT_MS && !this.#reachesHub(subject)) continue;
        release();
        awaited.delete(subject);
      }
      this.#standIn(awaited, nowMs);
      if (awaited.size > 0) runtime.after(RELINK_CHECK_MS, review).unref?.();
    };
    review();
  }

  /** Returns false if another link takes the request. */
  #hold({ buffer, subjectStart, subjectEnd, replyStart, replyEnd, payloadStart, payloadEnd }: Publication): boolean {
    const subject = buffer.toString('latin1', subjectStart, subjectEnd);
    if (replyEnd === replyStart || this.#reachesHub(subject)) return false;
    const inbox = buffer.toString('latin1', replyStart, replyEnd);
    return this.#add(subject, inbox, buffer.subarray(payloadStart, payloadEnd));
  }

  #reachesHub(subject: string): boolean {
    const { router, account } = this.#parts;
    const { leafs } = router.account(account).match(Buffer.from(subject, 'latin1'), 0, subject.length);
    return leafs.some(({ isHub }) => isHub);
  }

  /** Returns false if the request can't be counted. */
  #add(subject: string, inbox: string, payload: Buffer): boolean {
    const { router, runtime, account } = this.#parts;
    if (subject.length + inbox.length + payload.length > MAX_REQUEST_BYTES) return false;
    if (classifySubject(subject) !== 'literal') return false;
    const body = parsePullRequest(payload);
    if ('problem' in body || body.expiresMs < 0 || router.receiverHere(account, inbox) === undefined) return false;
    const nowMs = runtime.monotonicMs();
    const pulls = this.#forget(inbox) ?? new PullCounts();
    pulls.end((pull) => pull.isOverdue(nowMs));
    pulls.add(Object.assign(new OpenPull('', body, nowMs), { isSent: true }));
    this.#inboxes.set(inbox, { subject, pulls });
    this.#size += pulls.size;
    while (this.#size > MAX_PULLS) this.#forget(this.#inboxes.keys().next().value!);
    return true;
  }

  /** Keeps the requests to `awaited` subjects open for their clients, and ends all others. */
  #standIn(awaited: ReadonlyMap<string, AwaitedSubject>, nowMs: number): void {
    const { router, account } = this.#parts;
    for (const [inbox, { subject, pulls }] of [...this.#inboxes]) {
      const held = awaited.get(subject);
      if (held === undefined || router.receiverHere(account, inbox) === undefined) {
        this.#end(inbox, requestTimeout(totalUnfilled(pulls.all)));
        continue;
      }
      held.usedMs = nowMs;
      const before = pulls.size;
      const statuses = pulls.standIn(nowMs, () => true);
      this.#shrunk(inbox, pulls, before);
      for (const status of statuses) this.#tell(inbox, status);
    }
  }

  #shrunk(inbox: string, pulls: PullCounts, sizeBefore: number): void {
    this.#size += pulls.size - sizeBefore;
    if (pulls.size === 0) this.#inboxes.delete(inbox);
  }

  #end(inbox: string, headers: Buffer): void {
    this.#forget(inbox);
    this.#tell(inbox, headers);
  }

  #tell(inbox: string, headers: Buffer): void {
    const { router, account } = this.#parts;
    router.publish(account, { subject: inbox, headers, payload: NO_BYTES });
    router.flushSoon();
  }

  #forget(inbox: string): PullCounts | undefined {
    const pulls = this.#inboxes.get(inbox)?.pulls;
    this.#inboxes.delete(inbox);
    this.#size -= pulls?.size ?? 0;
    return pulls;
  }
}

function isPullSubject(buffer: Buffer, start: number, end: number): boolean {
  let at = end;
  for (let dots = 0; dots < 2 && at > start;) if (buffer[--at] === DOT) dots++;
  return at - start > NEXT.length && startsWith(buffer, at - NEXT.length, at, NEXT);
}
