/**
 * Reports bugs that a `catch` would hide. Much work may fail for ordinary reasons, such as a lost leadership, and is
 * simply repeated later, so a TypeError in it would never be seen. Like uncaught errors, these reports belong to the
 * process rather than to a component, and so the code that catches needs no logger.
 */
import { bugIn } from './text/error-text.ts';

let report: ((bug: Error) => void) | undefined;

/** For a `catch` that continues whatever the error was. It doesn't suit parsers, where bad input throws these classes. */
export function reportIfBug(error: unknown): undefined {
  const bug = bugIn(error);
  if (bug !== undefined) report?.(bug);
}

/** Returns a handler for a rejected promise that reports a bug, and continues with `value` in any case. */
export function fallBackTo<T>(value: T): (error: unknown) => T {
  return (error) => {
    reportIfBug(error);
    return value;
  };
}

/** `Promise.allSettled`, which also reports the bugs among the rejections. */
export function settleAll<T>(tasks: readonly Promise<T>[]): Promise<PromiseSettledResult<T>[]> {
  for (const task of tasks) task.catch(reportIfBug);
  return Promise.allSettled(tasks);
}

/** Sends all reports to `listener`. Returns a function that restores the previous listener. */
export function onCaughtBug(listener: (bug: Error) => void): () => void {
  const previous = report;
  report = listener;
  return () => {
    report = previous;
  };
}
