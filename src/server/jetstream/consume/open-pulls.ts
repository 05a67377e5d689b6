/**
 * Owns the list of the pull requests that clients of this node have open, by inbox. It sees every message and status
 * for these inboxes, counts them, and withholds the statuses that only say that the leader has changed, and
 * the duplicates that a former leader sends when it wakes up.
 */
import type { NodeId } from '../../../base/brand.ts';
import { headerValue } from '../../../base/headers/header-block.ts';
import { LEADERSHIP_CHANGE } from '../../../consumer/index.ts';
import type { GroupId } from '../../../raft/index.ts';
import type { Message } from '../../../protocol/index.ts';
import type { InboxWatcher } from '../../router/types.ts';
import { InboxPulls, type OpenPull, type PullAddress } from './inbox-pulls.ts';

/** Further requests are passed on without being listed. Their clients get `409 Leadership Change`. */
const MAX_PULLS = 32_768;
/** Twice the default of `max_waiting`. */
const MAX_PULLS_PER_INBOX = 1_024;
/** Length of `NATS/1.0 `. */
const STATUS_AT = 9;

export interface OpenPullsOptions {
  readonly node: NodeId;
  /** True if another node can take the place of the group's leader. */
  readonly isReplicated: (group: GroupId) => boolean;
}

export class OpenPulls implements InboxWatcher {
  readonly #options: OpenPullsOptions;
  /** An inbox is rarely used in several accounts, or for several consumers. */
  readonly #byInbox = new Map<string, InboxPulls[]>();
  readonly #all = new Set<InboxPulls>();
  /** The inbox of the last message, which the next one usually has as well. */
  #lastInbox = '';
  #size = 0;
  #isPaused = false;

  constructor(options: OpenPullsOptions) {
    this.#options = options;
  }

  get isWatching(): boolean {
    return this.#size > 0 && !this.#isPaused;
  }

  /** Runs `publish` for a status that is accounted for already. */
  unwatched(publish: () => void): void {
    this.#isPaused = true;
    publish();
    this.#isPaused = false;
  }

  /** The iterator stays valid while the list changes. */
  all(): IterableIterator<InboxPulls> {
    return this.#all.values();
  }

  /** Returns the requests to which `pull` now belongs. Undefined: there is no room for it. */
  add(address: PullAddress, pull: OpenPull): InboxPulls | undefined {
    const { account, subject, group, inbox } = address;
    const others = this.#byInbox.get(inbox) ?? [];
    let pulls = others.find(
      ({ address: at }) => at.subject === subject && at.account === account && at.group === group,
    );
    if (this.#size >= MAX_PULLS || (pulls?.size ?? 0) >= MAX_PULLS_PER_INBOX) return undefined;
    if (pulls === undefined) {
      pulls = new InboxPulls(address);
      this.#byInbox.set(inbox, [...others, pulls]);
      this.#all.add(pulls);
    }
    pulls.add(pull);
    this.#size++;
    return pulls;
  }

  /** Removes and returns the requests for which `ends` is true. */
  end(pulls: InboxPulls, ends: (pull: OpenPull) => boolean): OpenPull[] {
    const before = pulls.size;
    const ended = pulls.end(ends);
    this.#shrunk(pulls, before);
    return ended;
  }

  admitsDelivery(account: string, message: Message, sender: NodeId | undefined): boolean {
    const candidates = this.#byInbox.get(this.#inboxOf(message));
    const pulls = candidates?.length === 1 ? candidates[0] : candidates && deliveredBy(candidates, account, message);
    if (pulls?.address.account !== account) return true;
    const { subjectStart, subjectEnd, replyBuffer, replyStart, replyEnd, bodyBytes } = message;
    const isLate = sender !== undefined && sender !== pulls.leader;
    if (!pulls.noteReceived(replyBuffer, replyStart, replyEnd, isLate)) return false;
    if (pulls.mayBePinned) pulls.pinId = headerValue(headersOf(message), 'Nats-Pin-Id') ?? '';
    const before = pulls.size;
    pulls.take(1, subjectEnd - subjectStart + replyEnd - replyStart + bodyBytes);
    this.#shrunk(pulls, before);
    return true;
  }

  admitsStatus(account: string, message: Message, sender: NodeId | undefined): boolean {
    const candidates = this.#byInbox.get(this.#inboxOf(message))?.filter(({ address }) => address.account === account);
    if (candidates === undefined || candidates.length === 0) return true;
    const headers = headersOf(message);
    if (headers.equals(LEADERSHIP_CHANGE)) return false;
    const from = sender ?? this.#options.node;
    const pulls = candidates.find(({ leader }) => leader === from);
    const messages = headerValue(headers, 'Nats-Pending-Messages');
    // A former leader that wakes up ends requests which have moved on.
    if (pulls === undefined) return messages === undefined;
    const status = headers.toString('latin1', STATUS_AT, headers.indexOf('\r'));
    if (status.startsWith('100')) return true;
    // The clients of a stopping node are about to reconnect, and then pull again.
    const movesOn = sender !== undefined && this.#options.isReplicated(pulls.address.group);
    if (status === '409 Server Shutdown' && movesOn) return false;
    const before = pulls.size;
    if (status.startsWith('423')) pulls.pinId = '';
    if (messages === undefined) pulls.endLatest();
    else pulls.take(Number(messages) || 0, Number(headerValue(headers, 'Nats-Pending-Bytes')) || 0);
    this.#shrunk(pulls, before);
    return true;
  }

  #inboxOf({ addressBuffer, addressStart, addressEnd }: Message): string {
    const last = this.#lastInbox;
    let at = addressEnd - addressStart === last.length ? last.length : Infinity;
    while (at > 0 && addressBuffer[addressStart + at - 1] === last.charCodeAt(at - 1)) at--;
    if (at !== 0) this.#lastInbox = addressBuffer.toString('latin1', addressStart, addressEnd);
    return this.#lastInbox;
  }

  #shrunk(pulls: InboxPulls, sizeBefore: number): void {
    this.#size += pulls.size - sizeBefore;
    if (pulls.size > 0 || !this.#all.delete(pulls)) return;
    const { inbox } = pulls.address;
    const others = this.#byInbox.get(inbox)!.filter((other) => other !== pulls);
    if (others.length === 0) this.#byInbox.delete(inbox);
    else this.#byInbox.set(inbox, others);
  }
}

function headersOf({ buffer, headersStart, headersEnd }: Message): Buffer {
  return buffer.subarray(headersStart, headersEnd);
}

/** Finds the consumer of a message by its ack subject. */
function deliveredBy(candidates: readonly InboxPulls[], account: string, message: Message): InboxPulls | undefined {
  const reply = message.replyBuffer.toString('utf8', message.replyStart, message.replyEnd);
  return candidates.find(
    ({ address: at }) => at.account === account && reply.includes(`.${at.stream}.${at.consumer}.`),
  );
}
