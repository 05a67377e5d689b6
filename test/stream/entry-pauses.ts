/** Lets a test act in the middle of a stream's next entry, however small that is. */
import assert from 'node:assert/strict';
import { spend, type Sliced } from '../../src/base/concurrency/slices.ts';
import type { StreamReader } from '../../src/stream/index.ts';
import { Stream } from '../../src/stream/stream.ts';

const MORE_THAN_A_SLICE = 1e6;

/** Ends a slice with each message that the stream adds or removes. Resolves with what `act` returns in the nth pause. */
export function inPause<T>(stream: StreamReader, nth: number, act: () => T): Promise<Awaited<T>> {
  assert(stream instanceof Stream);
  const { subjects } = stream.store;
  for (const name of ['added', 'removed'] as const) {
    const change = subjects[name].bind(subjects);
    subjects[name] = (id: number, seq?: number) => {
      spend(MORE_THAN_A_SLICE);
      change(id, seq!);
    };
  }
  return new Promise((resolve) => {
    let pauses = 0;
    function* watched(work: Sliced<void>): Sliced<void> {
      do {
        if (++pauses === nth) resolve(Promise.resolve(act()));
        yield;
      } while (work.next().done !== true);
    }
    const apply = stream.apply.bind(stream);
    stream.apply = (entries) => {
      const work = apply(entries);
      return work && watched(work);
    };
  });
}
