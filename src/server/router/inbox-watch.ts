/** Owns showing the messages and statuses of consumers to the node's `InboxWatcher`, before they are routed. */
import type { NodeId } from '../../base/brand.ts';
import type { Message } from '../../protocol/index.ts';
import type { InboxWatcher } from './types.ts';

/** Length of `NATS/1.0`. A status follows after a space. */
const VERSION_BYTES = 8;
const SPACE = 0x20;

/** Returns false if the watcher withholds the message. `sender` undefined: this node. */
export function passesWatcher(
  watcher: InboxWatcher | undefined,
  account: string,
  message: Message,
  sender: NodeId | undefined,
): boolean {
  if (watcher?.isWatching !== true) return true;
  if (message.routedByOther) return watcher.admitsDelivery(account, message, sender);
  const { buffer, headersStart, headersEnd, payloadStart, payloadEnd } = message;
  const hasStatus = headersEnd - headersStart > VERSION_BYTES && buffer[headersStart + VERSION_BYTES] === SPACE;
  return !hasStatus || payloadEnd > payloadStart || watcher.admitsStatus(account, message, sender);
}
