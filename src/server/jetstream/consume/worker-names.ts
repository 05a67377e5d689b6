/** Owns naming the connection in each pull request, on the client's node (base/worker-header.ts). */
import { randomToken } from '../../../base/random-token.ts';
import type { Runtime } from '../../../base/runtime.ts';
import { withWorker } from '../../../base/worker-header.ts';
import { ImportedPublisher } from '../../router/index.ts';
import type { Publication, Publisher } from '../../router/types.ts';

/** Length of the part of a name that differs between nodes, and between the runs of a node. */
const RUN_TOKEN_LENGTH = 8;

export class WorkerNames {
  readonly #runToken: string;

  constructor(runtime: Pick<Runtime, 'random'>) {
    this.#runToken = randomToken(runtime, RUN_TOKEN_LENGTH);
  }

  /** Returns a copy of the pull request with the worker's header. */
  named(pull: Publication, publisher: Publisher): Publication {
    const { buffer } = pull;
    const subject = buffer.toString('latin1', pull.subjectStart, pull.subjectEnd);
    const reply = buffer.toString('latin1', pull.replyStart, pull.replyEnd);
    const headers = withWorker(buffer.toString('latin1', pull.headersStart, pull.headersEnd), this.#nameOf(publisher));
    const replyEnd = subject.length + reply.length;
    const headersEnd = replyEnd + headers.length;
    const copy = Buffer.allocUnsafe(headersEnd + pull.payloadEnd - pull.payloadStart);
    copy.write(subject + reply + headers, 'latin1');
    buffer.copy(copy, headersEnd, pull.payloadStart, pull.payloadEnd);
    return {
      buffer: copy,
      subjectStart: 0,
      subjectEnd: subject.length,
      replyStart: subject.length,
      replyEnd,
      headersStart: replyEnd,
      headersEnd,
      payloadStart: headersEnd,
      payloadEnd: copy.length,
    };
  }

  /** Empty for a leaf link, which doesn't tell its clients apart. */
  #nameOf(publisher: Publisher): string {
    if (publisher instanceof ImportedPublisher) return this.#nameOf(publisher.origin);
    return publisher.leaf === undefined && publisher.connectionId > 0
      ? `${this.#runToken}${publisher.connectionId}`
      : '';
  }
}
