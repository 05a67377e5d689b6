/**
 * Writes and reads the headers by which a mirror or source and its origin find out whether they still share a history.
 * The reference server knows only the identity.
 */
import { headerValue } from '../base/headers/header-block.ts';
import { parseWholeNumber } from '../base/text/whole-number.ts';
import type { CopyEnd, StreamConfig } from '../stream/index.ts';

const IDENTITY = 'Nats-Stream-Identity';
/** In a mirror's request: `<last sequence> <sequence of its newest message> <time of that, in microseconds>`. */
const MIRROR_END = 'Millrace-Mirror-End';
/** In the request of a source that was restored without a lineage: when it last copied, in microseconds. */
const COPIED_AT = 'Millrace-Copied-At';
/** In the answer of an origin that has checked the mirror's end. */
const STORAGE = 'Millrace-Origin-Storage';

/** The history that a mirror or source has copied so far. */
export interface Copied {
  /** Identity of the stream that the messages come from; empty if unknown. */
  readonly identity: string;
  /** Only for a mirror. */
  readonly end?: CopyEnd | undefined;
  /** Only for a source. See `copiedBeforeBackupUs`. */
  readonly beforeBackupUs?: number | undefined;
}

/** The facts about an origin that the headers of its answer carry. */
export interface OriginFacts {
  /** Empty if the origin names none. */
  readonly identity: string;
  /** Undefined if the origin has not checked the mirror's end, which nats-server doesn't do. */
  readonly storage: StreamConfig['storage'] | undefined;
}

export function copiedLines({ identity, end, beforeBackupUs }: Copied): string {
  const endLine = end === undefined ? '' : `${MIRROR_END}: ${end.lastSeq} ${end.newestSeq} ${end.newestUs}\r\n`;
  const timeLine = beforeBackupUs === undefined ? '' : `${COPIED_AT}: ${beforeBackupUs}\r\n`;
  return `${IDENTITY}: ${identity}\r\n${endLine}${timeLine}`;
}

/** True for the request of a mirror or source, even if that has copied nothing yet. */
export function asksForIdentity(headers: Buffer): boolean {
  return headerValue(headers, IDENTITY) !== undefined;
}

export function readCopied(headers: Buffer): Copied {
  const numbers = /^(\d{1,16}) (\d{1,16}) (\d{1,16})$/.exec(headerValue(headers, MIRROR_END) ?? '');
  const [, lastSeq = 0, newestSeq = 0, newestUs = 0] = numbers?.map(Number) ?? [];
  const end = numbers === null ? undefined : { lastSeq, newestSeq, newestUs };
  const timeUs = parseWholeNumber(headerValue(headers, COPIED_AT) ?? '');
  return { identity: headerValue(headers, IDENTITY) ?? '', end, beforeBackupUs: timeUs > 0 ? timeUs : undefined };
}

export function originHeaders({ identity, storage }: OriginFacts): Buffer {
  const storageLine = storage === undefined ? '' : `${STORAGE}: ${storage}\r\n`;
  return Buffer.from(`NATS/1.0\r\n${IDENTITY}: ${identity}\r\n${storageLine}\r\n`);
}

export function readOriginFacts(headers: Buffer): OriginFacts {
  const storage = headerValue(headers, STORAGE);
  return {
    identity: headerValue(headers, IDENTITY, 'latin1') ?? '',
    storage: storage === 'file' || storage === 'memory' ? storage : undefined,
  };
}
