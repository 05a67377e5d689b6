/** Records one simulated run: what happened, which guarantees were broken, and a digest that proves a replay exact. */
import { crc32c } from '../../src/base/bytes/checksum.ts';
import { errorWithClass } from '../../src/base/text/error-text.ts';
import type { VirtualTime } from './virtual-time.ts';

/** The first violations name the cause. Later ones mostly follow from them. */
const MAX_VIOLATIONS = 10;

type Line = readonly [atMs: number, actor: string, event: string, fields: object | undefined];

export class History {
  readonly violations: string[] = [];
  /** How often each kind of thing happened. */
  readonly counts = new Map<string, number>();
  /** Durations in milliseconds, by what was measured. */
  readonly durations = new Map<string, number[]>();
  /** Checksum of all bytes that clients received, and of the times at which they did. */
  digest = 0;
  /** If set, it is called with everything that clients send and receive. */
  traffic: ((client: string, direction: string, text: string) => void) | undefined;
  readonly #time: VirtualTime;
  readonly #lines: Line[] = [];

  constructor(time: VirtualTime) {
    this.#time = time;
  }

  note(actor: string, event: string, fields?: object): void {
    this.#lines.push([this.#time.nowMs, actor, event, fields]);
  }

  hasNoted(event: string, sinceMs: number): boolean {
    return (this.#lines.findLast((line) => line[2] === event || line[0] < sinceMs)?.[0] ?? -Infinity) >= sinceMs;
  }

  count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }

  measure(what: string, durationMs: number): void {
    this.durations.set(what, [...(this.durations.get(what) ?? []), durationMs]);
  }

  received(bytes: Buffer): void {
    this.digest = (Math.imul(this.digest, 31) + crc32c(bytes) + Math.round(this.#time.nowMs * 1000)) >>> 0;
  }

  violation(text: string): void {
    this.note('VIOLATION', text);
    if (this.violations.length < MAX_VIOLATIONS) this.violations.push(`at ${seconds(this.#time.nowMs)} s: ${text}`);
  }

  /** Returns a function with which a checker reports violations about `subject`. */
  complainAbout(subject: string): (violation: string) => void {
    return (violation) => {
      this.violation(`${subject}: ${violation}`);
    };
  }

  /** Reports a violation unless `holds`. */
  check(holds: boolean, broken: () => string): void {
    if (!holds) this.violation(broken());
  }

  lines(): string[] {
    const shown = (_key: string, value: unknown): unknown => (value instanceof Error ? errorWithClass(value) : value);
    return this.#lines.map(([atMs, actor, event, fields]) =>
      `${seconds(atMs).padStart(8)} ${actor} ${event} ${fields ? JSON.stringify(fields, shown) : ''}`.trimEnd(),
    );
  }
}

function seconds(milliseconds: number): string {
  return (milliseconds / 1000).toFixed(3);
}
