/**
 * Adds a header that names the client's connection to each pull request, on the client's node (base/delivery/worker-header.ts).
 */
import { randomToken } from '../../base/text/random-token.ts';
import type { Runtime } from '../../base/runtime.ts';
import { RUN_TOKEN_LENGTH, withWorker } from '../../base/delivery/worker-header.ts';
import { ImportedPublisher, type Publication, type Publisher } from '../../router/index.ts';
import { copyParts } from './consumer-frames.ts';

export class WorkerNames {
  readonly #runToken: string;

  constructor(runtime: Pick<Runtime, 'random'>) {
    this.#runToken = randomToken(runtime, RUN_TOKEN_LENGTH);
  }

  /** Returns a copy of the pull request with the worker's header. */
  named(pull: Publication, publisher: Publisher): Publication {
    const headers = pull.buffer.toString('latin1', pull.headersStart, pull.headersEnd);
    return copyParts(pull, withWorker(headers, this.#nameOf(publisher)));
  }

  ofConnection(id: number): string {
    return `${this.#runToken}${id}`;
  }

  /** Empty for a leaf link, which doesn't tell its clients apart. */
  #nameOf(publisher: Publisher): string {
    if (publisher instanceof ImportedPublisher) return this.#nameOf(publisher.original);
    return publisher.leaf === undefined && publisher.connectionId > 0 ? this.ofConnection(publisher.connectionId) : '';
  }
}
