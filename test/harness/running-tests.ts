/**
 * Tracks which tests have started and ended, to report each file as it ends, the slowest files, and what a file was doing
 * when it timed out or a signal ended it.
 */
import { relative } from 'node:path';
import type { TestsStream } from 'node:test';

/** A test as the events of a run identify it. */
interface TestEvent {
  readonly file?: string | undefined;
  readonly name: string;
  /** Number of suites and tests around this one. */
  readonly nesting: number;
}

export interface EndedFile {
  readonly file: string;
  readonly durationMs: number;
  readonly passed: boolean;
  /** 1 for the first file that has ended. */
  readonly ordinal: number;
}

/** Formats a file's duration and its name below `root`. A folder stands for files that share a process. */
export function durationLine(root: string, file: string, durationMs: number): string {
  return `${(durationMs / 1000).toFixed(1).padStart(7)} s  ${relative(root, file).replace(/(\.test)?\.mjs$/, '')}`;
}

export class RunningTests {
  /** For each file, the suites and tests that have started, outer ones first. */
  readonly #begun = new Map<string, TestEvent[]>();
  /** The files that did not reach their end, with the cause. */
  readonly #cutShort = new Map<string, string>();
  readonly #durationsMs = new Map<string, number>();

  /** `onFileEnd` is called at once, whereas the runner reports tests only when all files before theirs have ended. */
  constructor(events: Pick<TestsStream, 'on'>, onFileEnd?: (ended: EndedFile) => void) {
    events.on('test:dequeue', (event) => {
      this.#began(event);
    });
    events.on('test:complete', (event) => {
      this.#ended(event);
      if (event.file !== event.name) return;
      const { duration_ms: durationMs, passed } = event.details;
      this.#durationsMs.set(event.file, durationMs);
      onFileEnd?.({ file: event.file, durationMs, passed, ordinal: this.#durationsMs.size });
    });
    events.on('test:fail', ({ file, name, details }) => {
      if (file !== name) return;
      const { failureType, signal } = details.error as Error & { failureType?: string; signal?: string | null };
      if (failureType === 'testTimeoutFailure') this.#cutShort.set(file, 'timed out');
      else if (typeof signal === 'string') this.#cutShort.set(file, `was ended by ${signal}`);
    });
  }

  /** Returns a line for each file that was cut short, with the test that was running. */
  unfinished(root: string): string[] {
    return [...this.#cutShort].map(([file, cause]) => {
      const names = (this.#begun.get(file) ?? []).map(({ name }) => `"${name}"`);
      const where = names.length === 0 ? 'with no test under way' : `in ${names.join(' > ')}`;
      return `${relative(root, file)} ${cause} ${where}`;
    });
  }

  /** Returns a line for each of the `count` files that took longest. */
  slowest(root: string, count: number): string[] {
    const longest = [...this.#durationsMs].sort(([, a], [, b]) => b - a).slice(0, count);
    return longest.map(([file, ms]) => durationLine(root, file, ms));
  }

  /** Notes that a test has started. The file itself counts as a test around all others. */
  #began(event: TestEvent): void {
    const { file, name } = event;
    if (file === undefined || file === name) return;
    const begun = this.#begun.get(file);
    if (begun === undefined) this.#begun.set(file, [event]);
    else begun.push(event);
  }

  /**
   * Notes that a test has ended, and with it all tests inside it. A suite that is aborted reports no end of its tests.
   */
  #ended({ file, name, nesting }: TestEvent): void {
    const begun = this.#begun.get(file ?? '');
    const at = begun?.findLastIndex((test) => test.name === name && test.nesting === nesting) ?? -1;
    if (at !== -1) begun!.splice(at, 1);
  }
}
