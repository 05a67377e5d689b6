/**
 * Formats a log line in one of two ways: as pino's JSON, or as text like the reference server's, such as `[pid]
 * 2026/11/23 10:43:26.602757 [INF] text key=value`.
 */
import { inspect } from 'node:util';
import { printable } from './printable.ts';

export type LevelName = 'trace' | 'debug' | 'info' | 'warn' | 'error' | 'fatal';

/** A formatted line. Both texts are without a line end. */
export interface LogLine {
  readonly level: LevelName;
  /** Process, time and level, which syslog has its own way to say. Empty for JSON. */
  readonly prefix: string;
  readonly body: string;
}

/** Where lines go. Only `flush` may block the event loop. */
export interface LogSink {
  write(line: LogLine): void;
  /** Opens the file again after it was moved. Rejects if that fails, and the old file stays open. */
  reopen?(): Promise<void>;
  /** Writes the waiting lines before it returns, because the process is about to end. Gives up on a stalled reader. */
  flush(): void;
  /** Releases the destination once the waiting lines are written. */
  close(): void;
}

/** A sink writes and warns through these when its destination fails. */
export interface SinkFallback {
  readonly stderr: LogSink;
  /** Logs a warning about the log itself. */
  readonly warn: (fields: Record<string, unknown>, event: string) => void;
}

const LABELS: Readonly<Record<LevelName, string>> = {
  trace: 'TRC',
  debug: 'DBG',
  info: 'INF',
  warn: 'WRN',
  error: 'ERR',
  fatal: 'FTL',
};

/** ANSI colour codes by level. */
const COLORS: Readonly<Record<LevelName, number>> = { trace: 33, debug: 36, info: 32, warn: 33, error: 31, fatal: 31 };

/** `time`: undefined leaves it out. */
export function textPrefix(level: LevelName, pid: number, time: string | undefined): string {
  return `[${pid}]${time === undefined ? '' : ` ${time}`} [${LABELS[level]}] `;
}

/** Returns the line for a terminal. */
export function colored({ level, prefix, body }: LogLine): string {
  return prefix.replace(LABELS[level], `\u001b[${COLORS[level]}m$&\u001b[0m`) + body;
}

/** Returns the event or its wording, followed by the other fields in the order in which they were given. */
export function textBody(event: string, { msg, ...fields }: Readonly<Record<string, unknown>>): string {
  let text = typeof msg === 'string' ? msg : event;
  for (const [key, value] of Object.entries(fields)) {
    if (key !== 'facts' && value !== undefined) text += ` ${key}=${formatValue(value)}`;
  }
  return text;
}

/** Quotes values where necessary, so that no value can break the line. */
function formatValue(value: unknown): string {
  if (typeof value === 'string' && /^[^\s"=\p{Cc}\p{Cf}]+$/u.test(value)) return value;
  try {
    // JSON leaves some characters as they are that control a terminal or end a line.
    return printable(JSON.stringify(value));
  } catch {
    // JSON has no form for a BigInt or a cycle.
    return inspect(value, { breakLength: Infinity, compact: true });
  }
}

/** Formats `2026-11-23T10:43:26.602757Z`. */
export function jsonTime(microseconds: number): string {
  const fraction = String(Math.floor(microseconds % 1_000_000)).padStart(6, '0');
  return `${new Date(microseconds / 1000).toISOString().slice(0, 19)}.${fraction}Z`;
}

/** Formats `2026/11/23 10:43:26.602757`. */
export function textTime(microseconds: number, utc: boolean): string {
  const offsetUs = utc ? 0 : new Date(microseconds / 1000).getTimezoneOffset() * 60_000_000;
  return jsonTime(microseconds - offsetUs)
    .slice(0, -1)
    .replaceAll('-', '/')
    .replace('T', ' ');
}
