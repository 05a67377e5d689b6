/** Reads the body of a message to publish from the command line, a file or stdin, and fills in its placeholders. */
import { readFile } from 'node:fs/promises';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import type { MsgHdrs } from '@nats-io/transport-node';
import type { Context } from '../context.ts';
import { UsageError } from '../failure.ts';
import { asText } from '../output/index.ts';
import { checkSubject } from '../parameters/index.ts';
import { fill, type TemplateValues } from './template.ts';

/** Subject, content and headers of all messages of a command, before placeholders are replaced. */
export interface BodySource {
  readonly subject: string;
  readonly body: string | Uint8Array;
  readonly headers: readonly (readonly [string, string])[];
  readonly templates: Templates;
}

/**
 * Where placeholders in double braces are replaced: only on the command line, also in files and stdin, or nowhere. By
 * default, files and stdin are published unchanged, as their format may use double braces itself.
 */
export type Templates = 'typed' | 'everywhere' | 'nowhere';

/** `asked`: true for --templates, false for --no-templates. */
export function templatesOf(asked: boolean | undefined): Templates {
  if (asked === undefined) return 'typed';
  return asked ? 'everywhere' : 'nowhere';
}

/**
 * Returns the body as given. `-` or no body reads stdin.
 * @throws {UsageError} if no body is given and stdin is a terminal
 */
export async function readBody(
  context: Context,
  body: string | undefined,
  file?: string,
): Promise<string | Uint8Array> {
  if (file !== undefined) {
    if (body !== undefined) throw new UsageError('a body and --file exclude each other');
    return readFile(file);
  }
  if (body !== undefined && body !== '-') return body;
  const { stdin } = context.io;
  if (stdin.isTTY && body === undefined) throw new UsageError('BODY is missing; "-" reads it from the terminal');
  const chunks: Uint8Array[] = [];
  for await (const chunk of stdin) chunks.push(chunk as Uint8Array);
  return Buffer.concat(chunks);
}

const LF = 0x0a;
const CR = 0x0d;
const UTF8_MARK_BYTES = 3;

/**
 * Yields the lines of stdin as bytes, without line ends, and without the byte order mark that some editors write.
 * @throws {UsageError} for UTF-16, whose characters would be cut in two
 */
export async function* stdinLines(context: Context): AsyncGenerator<Uint8Array> {
  let isFirst = true;
  for await (const line of splitLines(context.io.stdin)) {
    const marked = isFirst ? getBOMEncoding(line) : null;
    isFirst = false;
    if (marked !== null && marked !== 'utf-8') throw new UsageError('stdin is UTF-16: save the text as UTF-8');
    yield marked === null ? line : line.subarray(UTF8_MARK_BYTES);
  }
}

async function* splitLines(input: NodeJS.ReadStream): AsyncGenerator<Buffer> {
  let begun: Buffer[] = [];
  for await (const read of input) {
    let chunk = read as Buffer;
    for (let end = chunk.indexOf(LF); end >= 0; end = chunk.indexOf(LF)) {
      yield withoutReturn(Buffer.concat([...begun, chunk.subarray(0, end)]));
      begun = [];
      chunk = chunk.subarray(end + 1);
    }
    if (chunk.length > 0) begun.push(chunk);
  }
  if (begun.length > 0) yield withoutReturn(Buffer.concat(begun));
}

function withoutReturn(line: Buffer): Buffer {
  return line.at(-1) === CR ? line.subarray(0, -1) : line;
}

/** @throws {UsageError} if it is not a valid subject for publishing */
export function fillSubject({ subject, templates }: BodySource, values: TemplateValues): string {
  const filled = templates === 'nowhere' ? subject : fill(subject, values);
  checkSubject(filled);
  if (/(^|\.)[*>](\.|$)/.test(filled))
    throw new UsageError(`"${filled}" has wildcards: they are only for subscriptions`);
  return filled;
}

export function fillBody({ body, templates }: BodySource, values: TemplateValues): string | Uint8Array {
  if (typeof body === 'string') return templates === 'nowhere' ? body : fill(body, values);
  const text = templates === 'everywhere' ? asText(body) : undefined;
  return text === undefined ? body : fill(text, values);
}

/** Undefined: there are no headers. */
export async function fillHeaders(
  { headers: pairs, templates }: BodySource,
  values: TemplateValues,
): Promise<MsgHdrs | undefined> {
  if (pairs.length === 0) return undefined;
  const { headers } = await import('@nats-io/transport-node');
  const filled = headers();
  for (const [name, value] of pairs) filled.append(name, templates === 'nowhere' ? value : fill(value, values));
  return filled;
}
