/**
 * Owns writing log lines to stderr, or to a file. The file can be reopened after it was moved, and is rotated by size.
 */
import { closeSync, fstatSync, openSync, readdirSync, renameSync, rmSync, writeSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { formatLine, type LineFormat, type LogRecord } from './log-line.ts';

export interface LogSink {
  /** Doesn't wait for a later turn, so that lines logged just before a crash are not lost. */
  write(record: LogRecord, format: LineFormat): void;
  /** Returns true if there was a file to reopen. */
  reopen(): boolean;
  close(): void;
}

const ignore = (): void => undefined;

export function stderrSink(): LogSink {
  // The reader of stderr may have ended. The server continues without it.
  process.stderr.off('error', ignore).on('error', ignore);
  return {
    write: (record, format) => {
      process.stderr.write(formatLine(record, format, { colored: process.stderr.isTTY }));
    },
    reopen: () => false,
    close: ignore,
  };
}

export class LogFile implements LogSink {
  readonly #path: string;
  readonly #sizeLimitBytes: number;
  readonly #maxFiles: number;
  #descriptor: number;
  #sizeBytes: number;

  /** A limit of 0 means no limit. @throws errors of the file system */
  constructor(path: string, limits: { readonly sizeLimitBytes: number; readonly maxFiles: number }) {
    this.#path = path;
    this.#sizeLimitBytes = limits.sizeLimitBytes;
    this.#maxFiles = limits.maxFiles;
    this.#descriptor = openSync(path, 'a');
    this.#sizeBytes = fstatSync(this.#descriptor).size;
  }

  write(record: LogRecord, format: LineFormat): void {
    const line = formatLine(record, format);
    try {
      this.#sizeBytes += writeSync(this.#descriptor, line);
      if (this.#sizeLimitBytes > 0 && this.#sizeBytes > this.#sizeLimitBytes) this.#setAside();
    } catch (error) {
      // A full disk must not stop the server through its log.
      process.stderr.write(`log file ${this.#path}: ${(error as Error).message}\n${line}`);
    }
  }

  reopen(): boolean {
    const reopened = openSync(this.#path, 'a');
    closeSync(this.#descriptor);
    this.#descriptor = reopened;
    this.#sizeBytes = fstatSync(reopened).size;
    return true;
  }

  close(): void {
    closeSync(this.#descriptor);
  }

  #setAside(): void {
    renameSync(this.#path, `${this.#path}.${stamp(new Date())}`);
    this.reopen();
    if (this.#maxFiles > 0) this.#removeOldest();
  }

  /** Keeps `maxFiles` files, including the current one. Names sort by time. */
  #removeOldest(): void {
    const directory = dirname(this.#path);
    const prefix = `${basename(this.#path)}.`;
    const old = readdirSync(directory)
      .filter((name) => name.startsWith(prefix) && STAMP.test(name.slice(prefix.length)))
      .sort();
    for (const name of old.slice(0, Math.max(0, old.length - this.#maxFiles + 1))) {
      rmSync(join(directory, name), { force: true });
    }
  }
}

const STAMP = /^\d{4}(\.\d\d){5}\.\d{9}$/;
let lastStampNs = 0;

/**
 * Formats `YYYY.MM.DD.hh.mm.ss.nnnnnnnnn`. Stamps are unique, even if a small file is full twice within a millisecond.
 */
function stamp(now: Date): string {
  const iso = now.toISOString();
  const clockNs = now.getMilliseconds() * 1_000_000;
  lastStampNs = clockNs > lastStampNs ? clockNs : (lastStampNs + 1) % 1_000_000_000;
  return `${iso.slice(0, 19).replace(/[-T:]/g, '.')}.${String(lastStampNs).padStart(9, '0')}`;
}
