/**
 * Repeats a command's output at intervals. On a terminal each output replaces the last one; elsewhere they follow each
 * other.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { Context } from './context.ts';
import { ownSequence } from './output/index.ts';
import { count, interval, withDefault } from './parameters/index.ts';

export const WATCHING = {
  interval: withDefault(interval('Time between two updates', { also: ['delay'] }), 1000, '1s'),
  count: count('Stop after this many updates', { short: 'n' }),
} as const;

const CLEAR = ownSequence('H') + ownSequence('2J');

interface WatchingInput {
  readonly interval: number;
  readonly count: number | undefined;
}

/** Longest time between the two readings that give the first rates. */
export const FIRST_RATE_MS = 1000;

interface WatchingOptions {
  /** Ends the watching. Default: Ctrl-C. */
  readonly signal?: AbortSignal;
  /** Takes the first readings of counters, a moment before the first look, so that this has rates already. */
  readonly baseline?: (() => Promise<unknown>) | undefined;
}

/** Prints what `look` returns, after each interval. */
export async function watch(
  { interval, count: looks = Infinity }: WatchingInput,
  context: Context,
  look: () => Promise<string>,
  { signal = context.untilInterrupted(), baseline }: WatchingOptions = {},
): Promise<void> {
  context.output.whenClosed = 'end';
  // The signal ends a wait early, which is no failure.
  const wait = (ms: number): Promise<void> => delay(ms, undefined, { signal }).catch(() => undefined);
  if (baseline !== undefined) {
    await baseline();
    await wait(Math.min(interval, FIRST_RATE_MS));
  }
  let done = 0;
  while (!signal.aborted) {
    const text = await look();
    await context.output.write(context.output.isTerminal ? `${CLEAR}${text}` : text);
    done += 1;
    if (done === looks) return;
    await wait(interval);
  }
}

/** Growth of a counter per second, between two updates. */
export class Rate {
  #last: { readonly value: number; readonly atMs: number } | undefined;

  /** Returns 0 for the first value, so take that as a baseline. Also returns 0 if the counter was reset. */
  next(value: number, atMs = performance.now()): number {
    const last = this.#last;
    this.#last = { value, atMs };
    if (last === undefined || atMs <= last.atMs) return 0;
    return Math.max(0, ((value - last.value) * 1000) / (atMs - last.atMs));
  }
}
