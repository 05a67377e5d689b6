/**
 * Owns the grammar of control lines: verbs, arguments between blanks, and sizes. Parses in place and allocates nothing.
 */
import { CR, NINE, SPACE, TAB, ZERO } from './bytes.ts';

/** HPUB has the most arguments: four. A fifth is stored to detect lines with too many. */
const MAX_ARGUMENTS = 5;
const MAX_SIZE_DIGITS = 9;

const VERBS = ['PUB', 'HPUB', 'SUB', 'UNSUB', 'PING', 'PONG', 'CONNECT', 'INFO', '+OK', '-ERR'] as const;
export type Verb = (typeof VERBS)[number];

/** Verbs that need no blank after them: the rest of the line is ignored, or is one argument. */
const ENDS_ANYWHERE: ReadonlySet<Verb> = new Set<Verb>(['PING', 'PONG', '+OK', 'CONNECT']);
const VERB_BYTES = VERBS.map((verb) => ({ verb, bytes: Buffer.from(verb), blank: !ENDS_ANYWHERE.has(verb) }));

export const isBlank = (byte: number | undefined): boolean => byte === SPACE || byte === TAB;

/** Converts ASCII letters to upper case. Other bytes stay as they are. */
function upperCase(byte: number): number {
  return byte >= 0x61 && byte <= 0x7a ? byte - 0x20 : byte;
}

/**
 * Returns the verb at the start of `buffer[start, end)`. Undefined: the verb is unknown, or no blank follows where one
 * must.
 */
export function readVerb(buffer: Buffer, start: number, end: number): Verb | undefined {
  for (const { verb, bytes, blank } of VERB_BYTES) {
    if (commonVerbBytes(buffer, start, end, bytes) !== bytes.length) continue;
    return blank && !isBlank(buffer[start + bytes.length]) ? undefined : verb;
  }
  return undefined;
}

/** Whether `buffer[start, end)`, an incomplete line, can still become a known operation. */
export function mayBecomeVerb(buffer: Buffer, start: number, end: number): boolean {
  return VERB_BYTES.some(({ bytes, blank }) => {
    const common = commonVerbBytes(buffer, start, end, bytes);
    if (common < bytes.length) return start + common === end;
    const after = start + bytes.length;
    return !blank || after === end || isBlank(buffer[after]);
  });
}

function commonVerbBytes(buffer: Buffer, start: number, end: number, bytes: Buffer): number {
  let common = 0;
  while (common < bytes.length && start + common < end && upperCase(buffer[start + common]!) === bytes[common]) {
    common++;
  }
  return common;
}

/** Returns the offset of the first argument, after the verb and the blanks that follow it. */
export function argumentsStart(buffer: Buffer, start: number, end: number, verb: Verb): number {
  let at = start + verb.length;
  while (at < end && isBlank(buffer[at])) at++;
  return at;
}

/** The arguments of one line, as ranges of its buffer. The object is reused for every line. */
export class ArgumentList {
  count = 0;
  readonly starts = new Uint32Array(MAX_ARGUMENTS);
  readonly ends = new Uint32Array(MAX_ARGUMENTS);

  /** Splits `buffer[start, end)` at blanks. Arguments after the fifth are ignored. */
  split(buffer: Buffer, start: number, end: number): void {
    this.count = 0;
    let at = start;
    while (at < end && this.count < MAX_ARGUMENTS) {
      while (at < end && isSeparator(buffer[at]!)) at++;
      if (at === end) return;
      this.starts[this.count] = at;
      while (at < end && !isSeparator(buffer[at]!)) at++;
      this.ends[this.count++] = at;
    }
  }

  start(i: number): number {
    return this.starts[i]!;
  }

  end(i: number): number {
    return this.ends[i]!;
  }

  /** Returns an argument as a byte string. */
  text(buffer: Buffer, i: number): string {
    return buffer.toString('latin1', this.starts[i], this.ends[i]);
  }

  /** Returns an argument as a size of one to nine decimal digits, or -1 if it is anything else. */
  size(buffer: Buffer, i: number): number {
    return readSize(buffer, this.starts[i]!, this.ends[i]!);
  }
}

export function isSeparator(byte: number): boolean {
  return byte === SPACE || byte === TAB || byte === CR;
}

/** Reads `buffer[start, end)` as a size of one to nine decimal digits. Returns -1 if it is anything else. */
export function readSize(buffer: Buffer, start: number, end: number): number {
  if (end === start || end - start > MAX_SIZE_DIGITS) return -1;
  let size = 0;
  for (let at = start; at < end; at++) {
    const byte = buffer[at]!;
    if (byte < ZERO || byte > NINE) return -1;
    size = size * 10 + byte - ZERO;
  }
  return size;
}
