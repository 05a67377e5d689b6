/** Finds and reads a single message of a stream, or a few, for STREAM.MSG.GET and direct gets. */
import type { Seq, TimestampUs } from '../base/brand.ts';
import {
  emptyStoredMessage,
  type ReadStep,
  requestedFilter,
  type StoredMessage,
  type StreamIndex,
  type StreamReader,
  type SubjectFilter,
} from '../stream/index.ts';

/** A message may be removed between finding and reading it. The search is then repeated, up to this many times. */
const MAX_ATTEMPTS = 8;
/** The limits of `lookUpFew`. */
const FEW = { messages: 64, bytes: 32 * 1024 };
const NO_SEQ = 0 as Seq;

/** Describes the wanted message. Fields that are 0, empty or undefined are ignored. */
export interface MessageSelector {
  readonly seq: number;
  readonly lastBySubject: string;
  /** The next message with this subject, at or after `seq` or `startTimeUs`. */
  readonly nextBySubject: string;
  readonly startTimeUs: TimestampUs | undefined;
}

export type Lookup =
  | { readonly kind: 'found'; readonly message: StoredMessage }
  | { readonly kind: 'notFound' }
  | Unreadable;

/** The message exists, but can't be read. See `NoMessage`. */
export interface Unreadable {
  readonly kind: 'unavailable' | 'lost';
  readonly seq: number;
}

const NOT_FOUND: Lookup = { kind: 'notFound' };

/** Finds and reads a message. The caller may keep the result. */
export async function lookUpMessage(stream: StreamReader, selector: MessageSelector): Promise<Lookup> {
  const exact = selector.lastBySubject === '' && selector.nextBySubject === '' && selector.startTimeUs === undefined;
  for (let attempt = 0; attempt < (exact ? 1 : MAX_ATTEMPTS); attempt++) {
    const seq = await findSeq(stream, selector);
    if (seq === NO_SEQ) return NOT_FOUND;
    const message = emptyStoredMessage();
    const step = await readMessage(stream, seq, message);
    // Only now is it certain that the message's part of the index needs no read of the disk.
    if (step === 'message' && exact && (await stream.query((index) => isGone(index, seq)))) return NOT_FOUND;
    if (step === 'message') return { kind: 'found', message };
    if (step !== 'gone') return { kind: step, seq };
  }
  return NOT_FOUND;
}

/**
 * Reads the last message of each matching subject, oldest first, and leaves out those that are removed meanwhile.
 * Undefined if they are many or large, or if one is unreadable.
 */
export async function lookUpFew(stream: StreamReader, filter: SubjectFilter): Promise<StoredMessage[] | undefined> {
  await stream.prepareFilter(filter);
  const seqs = await stream.query((index) => {
    const lastSeqs = index.lastSeqPerSubject(filter, FEW.messages);
    return lastSeqs.length > FEW.messages ? undefined : lastSeqs.filter((seq) => !index.isBeingPurged(seq as Seq));
  });
  if (seqs === undefined) return undefined;
  const messages: StoredMessage[] = [];
  let bytes = 0;
  for (const seq of seqs) {
    const message = emptyStoredMessage();
    const step = await readMessage(stream, seq as Seq, message);
    if (step === 'gone') continue;
    if (step !== 'message' || (bytes += message.end - message.subjectStart) > FEW.bytes) return undefined;
    messages.push(message);
  }
  return messages;
}

function isGone(index: StreamIndex, seq: Seq): boolean {
  return !index.isLive(seq) || index.isBeingPurged(seq);
}

async function findSeq(stream: StreamReader, selector: MessageSelector): Promise<Seq> {
  const { lastBySubject, nextBySubject } = selector;
  if (lastBySubject !== '' || nextBySubject !== '') {
    const filter = requestedFilter([lastBySubject || nextBySubject]);
    await stream.prepareFilter(filter);
    if (lastBySubject !== '') return stream.queryInSlices((index) => index.lastUnpurged(filter));
    return stream.query((index) => stream.nextUnpurged(filter, lowerBound(index, selector)));
  }
  return stream.query((index) => {
    const from = lowerBound(index, selector);
    if (from > index.state().lastSeq) return NO_SEQ;
    return selector.startTimeUs === undefined ? from : stream.nextUnpurged(undefined, from);
  });
}

/** Lowest sequence that the selector allows. */
export function lowerBound(index: StreamIndex, selector: MessageSelector): Seq {
  if (selector.startTimeUs !== undefined) return index.seqAtTime(selector.startTimeUs);
  return Math.max(selector.seq, 1) as Seq;
}

/** Reads the message at `seq`, from disk if necessary. */
export function readMessage(stream: StreamReader, seq: Seq, into: StoredMessage): Promise<Exclude<ReadStep, 'wait'>> {
  return new Promise((resolve, reject) => {
    let isOver = false;
    const attempt = (): void => {
      // After `unavailable`, the stream calls once more.
      if (isOver) return;
      try {
        const step = stream.read(seq, into, attempt);
        isOver = step !== 'wait';
        if (step !== 'wait') resolve(step);
      } catch (error) {
        // A damaged page is only read when the stream calls back.
        reject(error instanceof Error ? error : new Error(String(error)));
      }
    };
    attempt();
  });
}
