/** Public interface of redrive/: sending dead letters back to their stream, for the command line and the console. */
export { StoredDeadLetter, type StreamMessage } from './dead-letter.ts';
export { RedriveError, Redriver, type RedriveClient } from './redriver.ts';
