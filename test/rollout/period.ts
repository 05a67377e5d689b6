/** Periods on the system clock, which the test shares with its nodes. */

export interface Period {
  readonly fromMs: number;
  /** Infinity while the period lasts. */
  readonly untilMs: number;
}

export function since(fromMs: number): Period {
  return { fromMs, untilMs: Date.now() };
}

/** The time that two periods share. Negative if they are apart. */
export function overlapMs(a: Period, b: Period): number {
  return Math.min(a.untilMs, b.untilMs) - Math.max(a.fromMs, b.fromMs);
}

export function meet(a: Period, b: Period): boolean {
  return overlapMs(a, b) >= 0;
}
