/** Public interface of redrive/: sending dead letters back to the stream in which their jobs died. */
export { StoredDeadLetter, type StreamMessage } from './dead-letter.ts';
export { redrive } from './redrive.ts';
export type * from './types.ts';
