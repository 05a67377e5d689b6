/** The interface of a rewriter, which changes a single publish on the stream's leader before it is proposed. */
import type { ApiError } from '../../base/api/api-errors.ts';
import type { MessageDraft } from '../messages/message-draft.ts';

/**
 * One kind of change. Replicas store what is in the log, so a message must have its final form before it is proposed.
 * Checks that are possible when the entry is applied belong there instead.
 */
export interface MessageRewriter {
  /** Changes `message` if necessary. An error refuses it and is sent to its publisher. */
  rewrite(message: MessageDraft): ApiError | undefined;
}
