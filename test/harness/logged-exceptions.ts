/**
 * Fails a test in which a server logs an exception that only a bug causes, such as a TypeError. The server catches
 * these and continues, so the test would otherwise pass. It covers the logs of processes, and components in this
 * process.
 *
 * These are a `TypeError`, `RangeError`, `ReferenceError`, `SyntaxError` or `InvariantError`, and any uncaught one. A
 * process's log is checked when it has ended, and so are each call to `silentLogger` and the logs of simulated nodes.
 */
import { onCaughtBug } from '../../src/base/caught-bugs.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { errorWithClass } from '../../src/base/text/error-text.ts';

/** `fetch` reports an unreachable host as a TypeError. */
const BUG = /\b(?:Type|Range|Reference|Syntax|Invariant)Error(?: \[\w+\])?: (?!fetch failed)|Uncaught failure/;

/** Returns the lines of a server's log that report a bug. */
export function exceptionsInLog(log: string): string[] {
  return log.split('\n').filter((line) => BUG.test(line));
}

/** Returns the descriptions of the bugs among the fields of one call to a logger. */
export function exceptionsInFields(fields: object): string[] {
  return Object.values(fields)
    .map((value: unknown) => (value instanceof Error ? errorWithClass(value) : value))
    .filter((value): value is string => typeof value === 'string' && BUG.test(value));
}

/**
 * Fails the running test, unless `exceptions` is empty. It throws outside the caller, which may be a server's `catch`
 * or the first of several clean-ups. Benchmarks use the same servers, and are left running.
 */
export function failOnExceptions(source: string, exceptions: readonly string[]): void {
  if (exceptions.length === 0 || process.env['NODE_TEST_CONTEXT'] === undefined) return;
  const error = new Error(`${source}: an unexpected exception was logged:\n${exceptions.join('\n')}`);
  process.nextTick(() => {
    throw error;
  });
}

/** Fails the running test if a call to a logger reports a bug. For loggers that tests write themselves. */
export function checkLogCall(fields: object, event: string): void {
  failOnExceptions(event, exceptionsInFields(fields));
}

/** Makes the logger that tests give to components check each call. */
export function watchSilentLogger(): void {
  Object.assign(silentLogger, { debug: checkLogCall, info: checkLogCall, warn: checkLogCall, error: checkLogCall });
}

/** Fails the running test if a component in this process catches a bug and continues. */
export function watchCaughtBugs(): void {
  onCaughtBug((bug) => {
    failOnExceptions('bug.caught', [String(bug.stack)]);
  });
}
