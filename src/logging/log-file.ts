/**
 * Writes log lines to a file, on a thread of the pool, so that a stalled disk stalls only the log. The file can be
 * reopened after it was moved, and is rotated by size.
 */
import { close, fstat, fstatSync, open, writeFile, writeFileSync } from 'node:fs';
import { access, chmod, readdir, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { Semaphore } from '../base/concurrency/semaphore.ts';
import { blockUntil, LineQueue } from './line-queue.ts';
import type { LogLine, LogSink, SinkFallback } from './log-line.ts';

export interface OpenFile {
  readonly descriptor: number;
  /** Undefined for stderr, which is never reopened, rotated or closed. */
  readonly path?: string;
  /** 0: no limit, as for the next field. */
  readonly sizeLimitBytes: number;
  readonly maxFiles: number;
}

export class LogFile implements LogSink {
  readonly #file: OpenFile;
  readonly #queue: LineQueue;
  readonly #fallback: SinkFallback;
  #descriptor: number;
  /** The operations on the file run one at a time. */
  readonly #steps = new Semaphore(1);
  #isWriteDue = false;
  /** The write that a thread of the pool has been given. */
  #inFlight: { readonly lines: readonly LogLine[]; readonly sizeBefore: number } | undefined;
  #isFailing = false;
  #isClosed = false;

  constructor(file: OpenFile, fallback: SinkFallback) {
    this.#file = file;
    this.#descriptor = file.descriptor;
    this.#queue = new LineQueue(fallback.warn);
    this.#fallback = fallback;
  }

  write(line: LogLine): void {
    if (this.#isClosed || !this.#queue.add(line) || this.#isWriteDue) return;
    this.#isWriteDue = true;
    this.#enqueue(() => this.#writeQueued());
  }

  reopen(): Promise<void> {
    return this.#steps.run(() => this.#openAgain());
  }

  flush(): void {
    // The event loop no longer runs, so only the size of the file tells that the write in flight has happened.
    const inFlight = this.#inFlight;
    const isStalled = inFlight && !blockUntil(() => fstatSync(this.#descriptor).size !== inFlight.sizeBefore);
    if (isStalled) this.#divert(inFlight.lines);
    while (!this.#queue.isEmpty) {
      const lines = this.#queue.take();
      try {
        if (isStalled) this.#divert(lines);
        else writeFileSync(this.#descriptor, textOf(lines));
      } catch (error) {
        this.#failed(error, lines);
      }
      this.#queue.reportDropped();
    }
  }

  close(): void {
    if (this.#isClosed || this.#file.path === undefined) return;
    this.#isClosed = true;
    this.#enqueue(() => promisify(close)(this.#descriptor));
  }

  /** Runs `step` after the earlier ones, and ignores its failure. */
  #enqueue(step: () => Promise<void>): void {
    this.#steps.run(step).catch(() => undefined);
  }

  /** Writes the lines that are queued now. Later ones get a step of their own, so that a reopen is not held up. */
  async #writeQueued(): Promise<void> {
    const limitBytes = this.#file.sizeLimitBytes || Infinity;
    let availableBytes: number;
    do {
      try {
        const { size } = await promisify(fstat)(this.#descriptor);
        this.#isWriteDue = false;
        this.#inFlight = { lines: this.#queue.take(Math.max(0, limitBytes - size)), sizeBefore: size };
        const text = textOf(this.#inFlight.lines);
        if (text !== '') await promisify(writeFile)(this.#descriptor, text);
        this.#inFlight = undefined;
        availableBytes = limitBytes - size - Buffer.byteLength(text);
        if (availableBytes < 0) await this.#setAside();
        this.#isFailing = false;
      } catch (error) {
        this.#isWriteDue = false;
        this.#failed(error, [...(this.#inFlight?.lines ?? []), ...this.#queue.take()]);
        this.#inFlight = undefined;
        break;
      }
    } while (availableBytes < 0 && !this.#queue.isEmpty);
    this.#queue.reportDropped();
  }

  /** A full disk must not stop the server through its log. */
  #failed(error: unknown, lines: readonly LogLine[]): void {
    this.#divert(lines);
    if (this.#isFailing) return;
    this.#isFailing = true;
    this.#fallback.warn({ file: this.#file.path, error }, 'log.writeFailed');
  }

  #divert(lines: readonly LogLine[]): void {
    if (this.#file.path !== undefined) for (const line of lines) this.#fallback.stderr.write(line);
  }

  async #openAgain(): Promise<void> {
    const old = this.#descriptor;
    const path = this.#file.path!;
    const { mode } = await promisify(fstat)(old);
    const isNew = await access(path).then(
      () => false,
      () => true,
    );
    this.#descriptor = await promisify(open)(path, 'a');
    // The store's umask would hide the new file from the log's readers. Some file systems have no modes.
    if (isNew) await chmod(path, mode & 0o777).catch(() => undefined);
    await promisify(close)(old);
  }

  async #setAside(): Promise<void> {
    const path = this.#file.path!;
    await rename(path, `${path}.${stamp(new Date())}`);
    await this.#openAgain();
    if (this.#file.maxFiles > 0) await removeOldest(path, this.#file.maxFiles);
  }
}

function textOf(lines: readonly LogLine[]): string {
  return lines.map(({ prefix, body }) => `${prefix}${body}\n`).join('');
}

/** Keeps `maxFiles` files, including the current one. Names sort by time. */
async function removeOldest(path: string, maxFiles: number): Promise<void> {
  const directory = dirname(path);
  const prefix = `${basename(path)}.`;
  const names = await readdir(directory);
  const old = names.filter((name) => name.startsWith(prefix) && STAMP.test(name.slice(prefix.length))).sort();
  for (const name of old.slice(0, Math.max(0, old.length - maxFiles + 1))) {
    await rm(join(directory, name), { force: true });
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
