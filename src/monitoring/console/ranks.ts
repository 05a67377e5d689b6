/** Ranks the console's rows, so that trouble comes before the busiest rows. */
import type { Condition, RowState, Severity } from '../../console/shapes.ts';

export const RANKS: Readonly<Record<Severity | 'stopped', number>> = { note: 0, warn: 1e12, bad: 2e12, stopped: 3e12 };

export function rankOf([worst]: readonly Condition[]): number {
  return RANKS[worst?.severity ?? 'note'];
}

export function stateOf({ rank }: { readonly rank?: unknown }): RowState {
  if (typeof rank !== 'number' || rank < RANKS.warn) return 'healthy';
  return rank < RANKS.stopped ? 'trouble' : 'stopped';
}
