/** Reads and rewrites a message's whole header block: `NATS/1.0`, one line for each header, and a blank line. */
import { HeaderCursor } from './header-cursor.ts';

const CR = 0x0d;
const LF = 0x0a;
const SPACE = 0x20;
const CRLF = '\r\n';
const LINE_END = Buffer.from(CRLF);

/** Name and value, as byte strings. */
export type Header = readonly [name: string, value: string];

/** Returns all headers in their order. */
export function headersIn(block: Buffer): Header[] {
  const headers: Header[] = [];
  for (const at = new HeaderCursor().open(block); at.next();) {
    headers.push([
      block.toString('latin1', at.start, at.nameEnd),
      block.toString('latin1', at.valueStart, at.valueEnd),
    ]);
  }
  return headers;
}

/** Returns the first value of a header, without the space around it. Undefined: the header is missing. */
export function headerValue(block: Buffer, name: string, encoding: 'utf8' | 'latin1' = 'utf8'): string | undefined {
  if (block.length === 0) return undefined;
  const at = new HeaderCursor().open(block);
  if (!at.find(name)) return undefined;
  let { valueStart: start, valueEnd: end } = at;
  while (start < end && block[start]! <= SPACE) start++;
  while (end > start && block[end - 1]! <= SPACE) end--;
  return block.toString(encoding, start, end);
}

/** Returns a copy of the block without the unwanted headers, or the same buffer if it has none of them. */
export function withoutHeaders(block: Buffer, isUnwanted: (header: HeaderCursor) => boolean): Buffer {
  const kept: Buffer[] = [];
  let keptFrom = 0;
  for (const at = new HeaderCursor().open(block); at.next();) {
    if (!isUnwanted(at)) continue;
    kept.push(block.subarray(keptFrom, at.start));
    keptFrom = at.end;
  }
  return keptFrom === 0 ? block : Buffer.concat([...kept, block.subarray(keptFrom)]);
}

/** Returns the block with a further header at its end. `block` may be empty. `line` has no line end. */
export function withHeader(block: Buffer, line: string, encoding: 'utf8' | 'latin1' = 'utf8'): Buffer {
  if (block.length === 0) return Buffer.from(`NATS/1.0${CRLF}${line}${CRLF}${CRLF}`, encoding);
  const whole = endsWithBlankLine(block) ? block : wellFormed(block);
  return Buffer.concat([whole.subarray(0, -LINE_END.length), Buffer.from(line + CRLF + CRLF, encoding)]);
}

/**
 * Returns a well-formed copy of the block in which `name` has this value alone. Receivers can rely on it, whatever the
 * publisher has put into the block.
 */
export function withOnlyHeader(block: Buffer, name: string, value: string): Buffer {
  return withHeader(wellFormed(withoutHeaders(block, (header) => header.isNamed(name))), `${name}: ${value}`);
}

export function hasHeaders(block: Buffer): boolean {
  return new HeaderCursor().open(block).next();
}

function endsWithBlankLine(block: Buffer): boolean {
  return block.at(-1) === LF && block.at(-2) === CR && block.at(-3) === LF;
}

/** Returns the version line with its status, and the headers as they were written, each line ended with CR LF. */
function wellFormed(block: Buffer): Buffer {
  const [version] = /^NATS\/[^\r\n]*/.exec(block.toString('latin1')) ?? ['NATS/1.0'];
  const lines: Buffer[] = [Buffer.from(version, 'latin1'), LINE_END];
  for (const at = new HeaderCursor().open(block); at.next();)
    lines.push(block.subarray(at.start, at.valueEnd), LINE_END);
  return Buffer.concat([...lines, LINE_END]);
}

/**
 * Whether the header concerned only the original publish, so that a copy of the message must not have it. Another stream
 * would refuse the copy for its expectations or its batch, and a linked server would continue a trace from its hop.
 */
export function isConsumed(header: HeaderCursor): boolean {
  return (
    header.nameStartsWith('Nats-Expected-') || header.nameStartsWith('Nats-Batch-') || header.isNamed('Nats-Trace-Hop')
  );
}
