/**
 * Owns the fast path for the most frequent direct gets: the last message of a subject without wildcards, and a single
 * sequence. They are parsed without copying, and answered at once if this node's replica has the message in memory. All
 * other requests take the normal path of API calls. For a stream with linearizable reads, they first wait for a
 * confirmation (read-confirmations.ts).
 */
import type { Seq } from '../../../base/brand.ts';
import { NOT_FOUND, ReplyWriter } from '../../../kv/index.ts';
import { emptyStoredMessage } from '../../../stream/index.ts';
import type { StreamReader } from '../../../stream/index.ts';
import type { Publication, Publisher, Router } from '../../router/types.ts';
import type { NodeBackend } from './node-backend.ts';
import { WaitingGet, type GetSettler } from './waiting-get.ts';

const PREFIX = Buffer.from('$JS.API.DIRECT.GET.');
const SEQ_BODY = Buffer.from('{"seq":');
const DOT = 0x2e;
const STAR = 0x2a;
const GREATER = 0x3e;
const ZERO = 0x30;
const NINE = 0x39;
const CLOSING_BRACE = 0x7d;
const MAX_SEQ_DIGITS = 15;

export interface DirectGetGatewayOptions {
  readonly backend: NodeBackend;
  readonly router: Router;
  /** Takes a request that has waited here, and now needs the normal path of API calls. */
  readonly callApi: (request: Publication, publisher: Publisher) => void;
}

export class DirectGetGateway {
  readonly #backend: NodeBackend;
  readonly #router: Router;
  readonly #callApi: DirectGetGatewayOptions['callApi'];
  readonly #message = emptyStoredMessage();
  readonly #ignore = (): void => undefined;
  /** The writer for the last answering stream. */
  #writer = new ReplyWriter('');
  #writerFor = '';

  constructor(options: DirectGetGatewayOptions) {
    this.#backend = options.backend;
    this.#router = options.router;
    this.#callApi = options.callApi;
  }

  /** Answers the request, now or after its confirmation, and returns true. Or returns false without any effect. */
  answer(publication: Publication, publisher: Publisher): boolean {
    const { buffer, subjectStart, subjectEnd, replyStart, replyEnd } = publication;
    if (replyEnd === replyStart || publication.headersEnd > publication.headersStart) return false;
    if (!startsWith(buffer, subjectStart, subjectEnd, PREFIX)) return false;
    const backend = this.#backend;
    const { account } = publisher;
    if (backend.accountLimits(account) === undefined) return false;
    const nameEnd = endOfName(publication);
    const name = buffer.toString('utf8', subjectStart + PREFIX.length, nameEnd);
    const stream = backend.currentReplica(account, name);
    if (stream !== undefined) return this.#answerFrom(stream, publication, nameEnd, account);
    const local = backend.linearizableReplica(account, name);
    if (local === undefined || wantedSeq(publication, nameEnd, local.instance) < 0) return false;
    if (local.instance.hasReadLease()) return this.#answerFrom(local.instance, publication, nameEnd, account);
    backend.confirmations.add(local.assignment.group, new WaitingGet(publication, publisher, this.#settle));
    return true;
  }

  readonly #settle: GetSettler = (get, outcome) => {
    const { buffer, subjectEnd, replyStart, replyEnd, publisher } = get;
    if (outcome === 'refused') {
      const subject = buffer.toString('utf8', 0, subjectEnd);
      this.#router.noResponders(publisher, subject, buffer.toString('latin1', replyStart, replyEnd));
      this.#router.flushSoon();
      return;
    }
    const { account } = publisher;
    const nameEnd = endOfName(get);
    const local = this.#backend.linearizableReplica(account, buffer.toString('utf8', PREFIX.length, nameEnd));
    if (outcome === 'confirmed' && local !== undefined && this.#answerFrom(local.instance, get, nameEnd, account))
      return;
    this.#callApi(get, publisher);
  };

  /** Answers from the replica as it is now. Returns false if the request needs the normal path. */
  #answerFrom(stream: StreamReader, publication: Publication, nameEnd: number, account: string): boolean {
    const seq = wantedSeq(publication, nameEnd, stream);
    if (seq < 0 || !this.#read(stream, seq)) return false;
    const run = seq === 0 ? NOT_FOUND : this.#writer.buffer;
    const runBytes = seq === 0 ? NOT_FOUND.length : this.#writer.end;
    const { buffer, replyStart, replyEnd } = publication;
    this.#router.publishReplies(account, buffer, replyStart, replyEnd, run, runBytes);
    this.#router.flushSoon();
    return true;
  }

  /** Writes the reply, or nothing if `seq` is 0. Returns false if the message is not in memory or does not exist. */
  #read(stream: StreamReader, seq: number): boolean {
    if (seq === 0) return true;
    if (stream.read(seq as Seq, this.#message, this.#ignore) !== 'message') return false;
    const answering = stream.config.name;
    if (this.#writerFor !== answering) {
      this.#writer = new ReplyWriter(answering);
      this.#writerFor = answering;
    }
    this.#writer.overwrite(this.#message);
    this.#message.buffer = NO_BYTES;
    return true;
  }
}

const NO_BYTES = Buffer.alloc(0);

/** Returns the end of the stream's name in the subject. */
function endOfName({ buffer, subjectStart, subjectEnd }: Publication): number {
  let end = subjectStart + PREFIX.length;
  while (end < subjectEnd && buffer[end] !== DOT) end++;
  return end;
}

/** Returns the sequence that the request selects, or 0 for none. Returns -1 if the request has another form. */
function wantedSeq(publication: Publication, nameEnd: number, stream: StreamReader): number {
  return nameEnd === publication.subjectEnd ? sequenceIn(publication) : lastIn(publication, nameEnd + 1, stream);
}

/** Returns the sequence if the body is exactly `{"seq":<digits>}` and not 0, otherwise -1. */
function sequenceIn({ buffer, payloadStart, payloadEnd }: Publication): number {
  if (!startsWith(buffer, payloadStart, payloadEnd, SEQ_BODY) || buffer[payloadEnd - 1] !== CLOSING_BRACE) return -1;
  const first = payloadStart + SEQ_BODY.length;
  const end = payloadEnd - 1;
  if (end === first || end - first > MAX_SEQ_DIGITS || buffer[first] === ZERO) return -1;
  let seq = 0;
  for (let at = first; at < end; at++) {
    const digit = buffer[at]!;
    if (digit < ZERO || digit > NINE) return -1;
    seq = seq * 10 + digit - ZERO;
  }
  return seq;
}

/**
 * Returns the last sequence of the subject that starts at `start`, or 0 if it has no message. Returns -1 if the subject
 * has wildcards, or the request has a body.
 */
function lastIn(
  { buffer, subjectEnd, payloadStart, payloadEnd }: Publication,
  start: number,
  stream: StreamReader,
): number {
  if (payloadEnd > payloadStart) return -1;
  let before = DOT;
  for (let at = start; at < subjectEnd; at++) {
    const byte = buffer[at]!;
    if (byte === STAR || byte === GREATER || (byte === DOT && before === DOT)) return -1;
    before = byte;
  }
  return before === DOT ? -1 : stream.lastSeqOfSubject(buffer, start, subjectEnd);
}

function startsWith(buffer: Buffer, start: number, end: number, prefix: Buffer): boolean {
  if (end - start < prefix.length) return false;
  for (let i = 0; i < prefix.length; i++) if (buffer[start + i] !== prefix[i]) return false;
  return true;
}
