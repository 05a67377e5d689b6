/**
 * Finds the publishes that would add a subject or a message id to a stream's indexes. They are refused while a replica
 * is short of memory. Small indexes may still grow, so that streams with a few subjects work as before.
 */
import type { MessageView } from '../messages/message-format.ts';
import { MSG_ID, PublishHeaders } from '../messages/publish-headers.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import { subjectFinder } from './subject-rewriter.ts';

/** An index with fewer entries is small. */
const SMALL = 1024;

/** Judges the messages of one submission. */
export class IndexGrowth {
  readonly #state: ReplicatedState;
  readonly #findSubject: (message: MessageView) => number;
  readonly #headers = new PublishHeaders();
  readonly #limitsSubjects: boolean;
  readonly #limitsIds: boolean;

  /** `replacesMessages`: the stream removes an old message for each new one, and with it old subjects. */
  constructor(state: ReplicatedState, replacesMessages: boolean) {
    this.#state = state;
    this.#findSubject = subjectFinder(state.store.subjects, state.config.subjectTransform);
    this.#limitsSubjects = !replacesMessages && state.store.subjects.size >= SMALL;
    this.#limitsIds = state.dedupe.size >= SMALL;
  }

  /** False if `grows` is false for every message. */
  get isPossible(): boolean {
    return this.#limitsSubjects || this.#limitsIds;
  }

  grows(message: MessageView): boolean {
    return (this.#limitsSubjects && this.#findSubject(message) < 0) || (this.#limitsIds && this.#hasNewId(message));
  }

  #hasNewId({ buffer, headersStart, payloadStart }: MessageView): boolean {
    const headers = this.#headers;
    headers.scan(buffer, headersStart, payloadStart);
    return headers.has(MSG_ID) && this.#state.dedupe.find(buffer, headers.start(MSG_ID), headers.end(MSG_ID)) === 0;
  }
}
