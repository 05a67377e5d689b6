/**
 * Writes the replies to publishes. It writes the PubAcks of a whole submission at once, without allocating memory per
 * message.
 */
import { writeDecimal } from '../../base/bytes/byte-writing.ts';
import type { SubmissionOutcome } from '../../stream/index.ts';
import type { Router } from '../../router/index.ts';
import type { ReportAnswer } from './dropped-publishes.ts';
import type { OpenSubmission } from './open-submission.ts';

const MAX_SEQ_DIGITS = 16;
const CLOSING_BRACE = 0x7d;

export class PublishAckWriter {
  readonly #router: Router;
  readonly #account: string;
  /** `{"stream":"S","seq":`, with room for the digits and the closing brace. */
  readonly #payload: Buffer;
  readonly #prefixBytes: number;
  readonly #report: ReportAnswer;

  constructor(
    router: Router,
    options: {
      readonly account: string;
      readonly stream: string;
      readonly domain: string;
      readonly report: ReportAnswer;
    },
  ) {
    this.#router = router;
    this.#report = options.report;
    this.#account = options.account;
    const domain = options.domain === '' ? '' : `"domain":${JSON.stringify(options.domain)},`;
    const prefix = Buffer.from(`{"stream":${JSON.stringify(options.stream)},${domain}"seq":`);
    this.#prefixBytes = prefix.length;
    this.#payload = Buffer.alloc(prefix.length + MAX_SEQ_DIGITS + 1);
    prefix.copy(this.#payload);
  }

  write(submission: OpenSubmission, outcome: SubmissionOutcome & { readonly kind: 'applied' }): void {
    const { exceptions } = outcome;
    let seq: number = outcome.firstSeq;
    let nextException = 0;
    for (let ordinal = 0; ordinal < submission.count; ordinal++) {
      const start = submission.replyStart(ordinal);
      const end = submission.replyEnd(ordinal);
      if (exceptions[nextException]?.ordinal === ordinal) {
        for (let each = exceptions[nextException]; each?.ordinal === ordinal; each = exceptions[++nextException]) {
          if (each.stored) seq++;
          else if (each.reply !== undefined) this.#report(each.reply, end > start);
          if (end > start && each.reply !== undefined) this.#writeReply(submission, start, end, each.reply);
        }
        continue;
      }
      if (end > start) {
        const payloadBytes = this.#formatAck(seq);
        this.#router.publishReply(this.#account, submission.replies, start, end, this.#payload, payloadBytes);
      }
      seq++;
    }
    this.#router.flushSoon();
  }

  #writeReply(submission: OpenSubmission, start: number, end: number, reply: string): void {
    const payload = Buffer.from(reply);
    this.#router.publishReply(this.#account, submission.replies, start, end, payload, payload.length);
  }

  #formatAck(seq: number): number {
    const end = writeDecimal(this.#payload, this.#prefixBytes, seq);
    this.#payload[end] = CLOSING_BRACE;
    return end + 1;
  }
}
