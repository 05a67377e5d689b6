/** Public interface of kv/: direct gets, the reads that key-value clients use most. */
export { directGet, maxBatchBytes, NOT_FOUND } from './direct-get.ts';
export type { DirectGetRequest } from './direct-get.ts';
export { ReplyWriter, statusReply } from './direct-reply.ts';
export { lookUpMessage } from './message-lookup.ts';
export type { MessageSelector } from './message-lookup.ts';
