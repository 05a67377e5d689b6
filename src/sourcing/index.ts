/** Public interface of sourcing/: mirrors and sources, which copy messages from other streams. */
export type * from './types.ts';
export { StreamSourcing } from './stream-sourcing.ts';
export { asksForIdentity, originHeaders, readCopied, type Copied } from './history-headers.ts';
