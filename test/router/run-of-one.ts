/** Wraps a stored message for `Router.deliver`. */
import type { MessageRun, StoredParts } from '../../src/base/delivery/message-run.ts';

export function runOfOne(message: StoredParts, reply: Buffer = Buffer.alloc(0), replyBytes = reply.length): MessageRun {
  return { message, reply, replyBytes, advance: () => false };
}
