/** Owns formatting log lines as in the reference server: `[pid] 2026/11/23 10:43:26.602757 [INF] text key=value`. */

/** Keys of the members that pino adds to the caller's fields. */
export const LEVEL_KEY = '@level';
export const TIME_KEY = '@time';
export const EVENT_KEY = '@event';

export interface LineFormat {
  readonly pid: number;
  readonly time: boolean;
  readonly timeUtc: boolean;
}

/** Pino's output, parsed. */
export type LogRecord = Readonly<Record<string, unknown>>;

export type LevelName = 'trace' | 'debug' | 'info' | 'warn' | 'error' | 'fatal';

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

export function levelOf(record: LogRecord): LevelName {
  return record[LEVEL_KEY] as LevelName;
}

export function formatLine(record: LogRecord, format: LineFormat, { colored = false } = {}): string {
  const level = levelOf(record);
  const label = colored ? `\u001b[${COLORS[level]}m${LABELS[level]}\u001b[0m` : LABELS[level];
  const time = format.time ? ` ${formatTime(record[TIME_KEY] as number, format.timeUtc)}` : '';
  return `[${format.pid}]${time} [${label}] ${formatText(record)}\n`;
}

/** Returns the event, followed by its fields in the order in which they were given. */
export function formatText(record: LogRecord): string {
  let text = record[EVENT_KEY] as string;
  for (const [key, value] of Object.entries(record)) {
    if (key !== LEVEL_KEY && key !== TIME_KEY && key !== EVENT_KEY) text += ` ${key}=${formatValue(value)}`;
  }
  return text;
}

/** Quotes values where necessary, so that no value can break the line. */
function formatValue(value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return typeof value === 'string' && !/^[^\s"=\p{Cc}]+$/u.test(text) ? JSON.stringify(text) : text;
}

function formatTime(microseconds: number, utc: boolean): string {
  const date = new Date(microseconds / 1000);
  const shifted = utc ? date : new Date(date.getTime() - date.getTimezoneOffset() * 60_000);
  const [day = '', clock = ''] = shifted.toISOString().split('T');
  const fraction = String(Math.floor(microseconds % 1_000_000)).padStart(6, '0');
  return `${day.replaceAll('-', '/')} ${clock.slice(0, 8)}.${fraction}`;
}
