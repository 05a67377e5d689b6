/**
 * Works around a stall of ordered consumers in the JavaScript client (`@nats-io/jetstream` 3.4.0).
 *
 * After a gap, that client replaces its consumer, but still counts the pull requests that were open at the former one.
 * It asks the new one only for the rest of its buffer, often with `batch: 0`, and then waits for messages that no
 * server owes it, until it has missed two heartbeats. So the client's node ends those requests with a `408` that has
 * their counts: the size of the buffer, less what the new consumer is asked for. The new request is served as usual.
 *
 * Differs from the reference server, which lets the client wait. A client that forgets its former requests asks for a
 * whole buffer, and gets no such status.
 */
import { Cache } from '../../base/collections/cache.ts';
import type { Unfilled } from '../../consumer/index.ts';
import type { ForwardedParts } from './consumer-frames.ts';

/** Beyond this, the reader that has pulled least recently is forgotten. Its next request brings it back. */
const MAX_READERS = 4096;
/** Limit for the subject, the inbox and the body together. */
const MAX_REQUEST_BYTES = 512;

// The client numbers its consumers, and puts the same number at the end of their names and of their inboxes.
const SUBJECT = /^(.+)_(\d+)$/;
const INBOX = /^([^*>]+)\.(\d+)$/;
const BODY = /^\{"batch":(\d{1,15}),"max_bytes":(\d{1,15}),"idle_heartbeat":\d+,"expires":\d+\}$/;

/** One call of `consume()` or `fetch()`. */
interface Reader {
  readonly inboxPrefix: string;
  /** The number of its latest consumer. */
  serial: number;
  /** The largest request so far: the whole buffer, or at least enough of it to make the client pull again. */
  messages: number;
  bytes: number;
}

export class ReplacedReaders {
  /** By the account, and the subject of the requests without the consumer's number. */
  readonly #readers = new Cache<string, Reader>(MAX_READERS);

  /** Notes a pull request. If it is the first to a replacement, returns the counts that its client waits for in vain. */
  abandonedBy(account: string, request: ForwardedParts): Unfilled | undefined {
    const { buffer, subjectStart, subjectEnd, replyStart, replyEnd, payloadStart, payloadEnd } = request;
    if (subjectEnd - subjectStart + replyEnd - replyStart + payloadEnd - payloadStart > MAX_REQUEST_BYTES) return;
    const subject = SUBJECT.exec(buffer.toString('latin1', subjectStart, subjectEnd));
    const inbox = subject && INBOX.exec(buffer.toString('latin1', replyStart, replyEnd));
    const body = inbox && BODY.exec(buffer.toString('latin1', payloadStart, payloadEnd));
    if (subject === null || inbox === null || body === null) return;
    const serial = Number(subject[2]);
    // The consumer takes a batch of 0 for 1.
    const asked = { messages: Math.max(1, Number(body[1])), bytes: Number(body[2]) };
    const key = `${account} ${subject[1]!}`;
    const known = this.#readers.get(key);
    const reader = known?.inboxPrefix === inbox[1] ? known! : { inboxPrefix: inbox[1]!, serial, ...asked };
    this.#readers.set(key, reader);
    reader.messages = Math.max(reader.messages, asked.messages);
    reader.bytes = Math.max(reader.bytes, asked.bytes);
    // A request that has waited in the client's buffer names a former consumer, and the latest inbox.
    if (serial <= reader.serial || subject[2] !== inbox[2]) return;
    reader.serial = serial;
    const abandoned = { messages: reader.messages - asked.messages, bytes: reader.bytes - asked.bytes };
    return abandoned.messages + abandoned.bytes > 0 ? abandoned : undefined;
  }
}
