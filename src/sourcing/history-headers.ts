/**
 * Writes and reads the headers by which a mirror or source and its origin find out whether they still share a history.
 * The reference server knows only the identity.
 */
import { headerValue } from '../base/headers/header-block.ts';
import { parseWholeNumber } from '../base/text/whole-number.ts';
import type { Ancestor, CopyEnd, Gap, StreamConfig } from '../stream/index.ts';

const IDENTITY = 'Nats-Stream-Identity';
/** In a mirror's request: `<last sequence> <sequence of its newest message> <time of that, in microseconds>`. */
const MIRROR_END = 'Millrace-Mirror-End';
/** In a mirror's request: the sequence from which it has every message up to its end. */
const WHOLE_FROM = 'Millrace-Mirror-Whole-From';
/** In the request of a source that was restored without a lineage: when it last copied, in microseconds. */
const COPIED_AT = 'Millrace-Copied-At';
/** In a source's request: `<position> <sequence of its checkpoint> <time of that, in microseconds>`. */
const SOURCE_END = 'Millrace-Source-End';
/** In a request: `<first>-<last>` for each gap that the copy has passed over. */
const GAPS = 'Millrace-Gaps';
/** In a refusal: the origin has messages after this sequence that the copy lacks, although it has come further. */
const RESUME_AFTER = 'Millrace-Resume-After';
/** In an answer: `<identity>:<last shared sequence>` for each of the origin's latest ancestors. */
const ANCESTORS = 'Millrace-Ancestors';
const ANCESTOR = /^([\w.-]{1,64}):(\d{1,16})$/;
const MAX_LISTED = 32;
/** In the answer of an origin that has checked the mirror's end. */
const STORAGE = 'Millrace-Origin-Storage';

/** The history that a mirror or source has copied so far. */
export interface Copied {
  /** Identity of the stream that the messages come from; empty if unknown. */
  readonly identity: string;
  /** Only for a mirror. */
  readonly end?: CopyEnd | undefined;
  /** Only for a mirror. See `WHOLE_FROM`. */
  readonly wholeFrom?: number | undefined;
  /** Only for a source. See `copiedBeforeBackupUs`. */
  readonly beforeBackupUs?: number | undefined;
  /** Only for a source that has a checkpoint. */
  readonly sourceEnd?: CopyEnd | undefined;
  readonly gaps?: readonly Gap[] | undefined;
}

/** The facts about an origin that the headers of its answer carry. */
export interface OriginFacts {
  /** Empty if the origin names none. */
  readonly identity: string;
  /** Undefined if the origin has not checked the mirror's end, which nats-server doesn't do. */
  readonly storage: StreamConfig['storage'] | undefined;
  readonly ancestors?: readonly Ancestor[] | undefined;
  /** Only in a refusal. See `RESUME_AFTER`. */
  readonly resumeAfter?: number | undefined;
}

export function copiedLines({ identity, end, wholeFrom, beforeBackupUs, sourceEnd, gaps = [] }: Copied): string {
  return `${IDENTITY}: ${identity}\r\n${lines({
    [MIRROR_END]: endText(end),
    [WHOLE_FROM]: wholeFrom,
    [COPIED_AT]: beforeBackupUs,
    [SOURCE_END]: endText(sourceEnd),
    [GAPS]: gaps.map((gap) => gap.join('-')).join(' '),
  })}`;
}

/** Leaves out the headers without a value. */
function lines(values: Readonly<Record<string, string | number | undefined>>): string {
  return Object.entries(values)
    .map(([name, value = '']) => (value === '' ? '' : `${name}: ${value}\r\n`))
    .join('');
}

function endText(end: CopyEnd | undefined): string | undefined {
  return end && `${end.lastSeq} ${end.newestSeq} ${end.newestUs}`;
}

/** True for the request of a mirror or source, even if that has copied nothing yet. */
export function asksForIdentity(headers: Buffer): boolean {
  return headerValue(headers, IDENTITY) !== undefined;
}

export function readCopied(headers: Buffer): Copied {
  const timeUs = parseWholeNumber(headerValue(headers, COPIED_AT) ?? '');
  const wholeFrom = parseWholeNumber(headerValue(headers, WHOLE_FROM) ?? '');
  return {
    identity: headerValue(headers, IDENTITY) ?? '',
    end: readEnd(headerValue(headers, MIRROR_END)),
    wholeFrom: wholeFrom > 0 ? wholeFrom : undefined,
    beforeBackupUs: timeUs > 0 ? timeUs : undefined,
    sourceEnd: readEnd(headerValue(headers, SOURCE_END)),
    gaps: readPairs(headerValue(headers, GAPS), /^(\d{1,16})-(\d{1,16})$/).map(([first, last]) => [
      Number(first),
      last,
    ]),
  };
}

function readEnd(text = ''): CopyEnd | undefined {
  const numbers = /^(\d{1,16}) (\d{1,16}) (\d{1,16})$/.exec(text);
  const [, lastSeq = 0, newestSeq = 0, newestUs = 0] = numbers?.map(Number) ?? [];
  return numbers === null ? undefined : { lastSeq, newestSeq, newestUs };
}

/** Reads the words that match `pair`, whose second group is a sequence. */
function readPairs(text: string | undefined, pair: RegExp): (readonly [string, number])[] {
  const matches = (text ?? '').split(' ', MAX_LISTED).map((word) => pair.exec(word));
  return matches.filter((match) => match !== null).map(([, first, seq]) => [first!, Number(seq)]);
}

export function originHeaders({ identity, storage, ancestors = [], resumeAfter }: OriginFacts): Buffer {
  // An ancestor from a backup may have any text as its identity.
  const words = ancestors.map((ancestor) => ancestor.join(':')).filter((word) => ANCESTOR.test(word));
  const more = lines({
    [STORAGE]: storage,
    [ANCESTORS]: words.slice(-MAX_LISTED).join(' '),
    [RESUME_AFTER]: resumeAfter,
  });
  return Buffer.from(`NATS/1.0\r\n${IDENTITY}: ${identity}\r\n${more}\r\n`);
}

export function readOriginFacts(headers: Buffer): OriginFacts {
  const storage = headerValue(headers, STORAGE);
  const resumeAfter = parseWholeNumber(headerValue(headers, RESUME_AFTER) ?? '');
  return {
    identity: headerValue(headers, IDENTITY, 'latin1') ?? '',
    storage: storage === 'file' || storage === 'memory' ? storage : undefined,
    ancestors: readPairs(headerValue(headers, ANCESTORS), ANCESTOR),
    resumeAfter: resumeAfter < 0 ? undefined : resumeAfter,
  };
}
