/** Tests the collections that save memory against the plain ones that they replace. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../harness/properties.ts';
import { Fifo } from '../../src/base/collections/fifo.ts';
import { SmallMap } from '../../src/base/collections/small-map.ts';
import { SmallSet } from '../../src/base/collections/small-set.ts';
import { OpenRequests } from '../../src/mqtt/store/open-requests.ts';

const STEPS = fc.array(fc.record({ adds: fc.boolean(), value: fc.nat(3) }), { size: 'medium' });

test('a small set behaves like a set, also in its order', async () => {
  await fc.assert(
    fc.property(STEPS, (steps) => {
      const [small, plain] = [new SmallSet<number>(), new Set<number>()];
      for (const { adds, value } of steps) {
        assert.equal(small.has(value), plain.has(value));
        if (adds) assert.deepEqual([...small.add(value)], [...plain.add(value)]);
        else assert.deepEqual([small.delete(value), ...small], [plain.delete(value), ...plain]);
        assert.equal(small.size, plain.size);
      }
    }),
  );
});

test('a small map behaves like a map, also in its order and with an empty key', async () => {
  await fc.assert(
    fc.property(STEPS, (steps) => {
      const [small, plain] = [new SmallMap<number>(), new Map<string, number>()];
      for (const [at, { adds, value }] of steps.entries()) {
        const key = 'k'.repeat(value);
        assert.equal(small.get(key), plain.get(key));
        for (const each of [small, plain]) {
          if (adds) each.set(key, at);
          else each.delete(key);
        }
        assert.deepEqual([small.size, ...small.values()], [plain.size, ...plain.values()]);
      }
    }),
  );
});

test('a queue behaves like an array that is pushed to and shifted', async () => {
  await fc.assert(
    fc.property(STEPS, (steps) => {
      const [fifo, plain] = [new Fifo<number>(), [] as number[]];
      for (const [at, { adds }] of steps.entries()) {
        if (adds) for (const each of [fifo, plain]) each.push(at);
        else assert.equal(fifo.shift(), plain.shift());
        assert.deepEqual([fifo.first, fifo.last, fifo.toArray()], [plain[0], plain.at(-1), plain]);
      }
    }),
  );
});

test('a queue inserts an item in order, also after some have left', () => {
  const fifo = new Fifo<number>();
  for (const item of [1, 3, 5, 7]) fifo.push(item);
  fifo.shift();
  for (const item of [6, 0]) fifo.insert(item, (other) => other > item);
  assert.deepEqual(fifo.toArray(), [0, 3, 5, 6, 7]);
});

test('open requests keep their numbers, whichever is answered first, also during an iteration', async () => {
  await fc.assert(
    fc.property(STEPS, (steps) => {
      const [open, plain] = [new OpenRequests<string>(), new Map<number, string>()];
      for (const [at, { adds, value }] of steps.entries()) {
        const answered = adds ? undefined : [...plain.keys()][value];
        if (answered === undefined) {
          plain.set(open.nextNumber, `request ${at}`);
          open.add(`request ${at}`);
        } else {
          for (const each of [open, plain]) each.delete(answered);
          assert.equal(open.get(answered), undefined);
        }
        assert.deepEqual([open.isEmpty, ...open], [plain.size === 0, ...plain]);
      }
      const closed = Array.from(open, ([number]) => (open.delete(number), number));
      assert.deepEqual([open.isEmpty, closed], [true, [...plain.keys()]]);
    }),
  );
});
