/** For wrappers of `StateMachine.apply`, which may return work that continues in later turns. */
import type { Sliced } from '../../src/base/concurrency/slices.ts';

/** Calls `ended` when `rest` is done, or at once if there is none. Returns what the wrapper must return. */
export function afterApplying(
  rest: Sliced<void> | undefined,
  ended: () => Sliced<void> | undefined,
): Sliced<void> | undefined {
  if (rest === undefined) return ended();
  return (function* () {
    yield* rest;
    const more = ended();
    if (more === undefined) return;
    yield;
    yield* more;
  })();
}
