/**
 * A state machine that collects the messages in a stream's log as they were proposed, without any check or limit. It
 * reads a log whose first configuration is not known. So the messages are numbered anew, and include those that the
 * stream has refused or removed.
 */
import type { Entry, StateMachine } from '../../raft/index.ts';
import { emptyMessageView, type MessageView, readMessage } from '../messages/message-format.ts';
import { BATCH_HEADER_BYTES, batchCount, entryTimestamp, isBatch } from './entry-format.ts';
import { isStub } from './sequenced-batch.ts';

const ignore = (): void => undefined;

export class LoggedMessages implements StateMachine {
  /** A checkpoint has the stream's configuration, so the stream itself can read such a log. Nothing is collected then. */
  hasCheckpoint = false;
  readonly #batches: Buffer[] = [];
  readonly statusChanged = ignore;
  readonly canProposeAgain = ignore;
  readonly beginCheckpoint = ignore;
  readonly endCheckpoint = ignore;
  readonly close = ignore;
  readonly writePages = (): boolean => true;
  readonly digest = (): number => 0;

  restore(): Promise<void> {
    this.hasCheckpoint = true;
    return Promise.resolve();
  }

  apply(entries: readonly Entry[]): undefined {
    if (this.hasCheckpoint) return;
    for (const { body } of entries) if (isBatch(body)) this.#batches.push(Buffer.from(body));
  }

  /** Yields one object, which changes at each step. */
  *messages(): Generator<MessageView & { readonly seq: number; readonly timestampUs: number }> {
    const view = { ...emptyMessageView(), seq: 0, timestampUs: 0 };
    for (const body of this.#batches) {
      view.timestampUs = entryTimestamp(body);
      view.end = BATCH_HEADER_BYTES;
      for (let left = batchCount(body); left > 0 && readMessage(body, view.end, body.length, view); left--) {
        if (isStub(view)) continue;
        view.seq++;
        yield view;
      }
    }
  }
}
