import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryBudget } from '../../src/base/memory/memory-budget.ts';
import { RepublishQueue } from '../../src/jetstream/publish/republish-queue.ts';
import { SubjectRouter, TurnEnd } from '../../src/router/index.ts';
import { Random } from '../sim/random.ts';
import { SimulatedRuntime, VirtualTime } from '../sim/virtual-time.ts';

const MIB = 1024 * 1024;

test('copies that wait for a window leave a quarter of their share free, and follow in order afterwards', async () => {
  const time = new VirtualTime();
  const runtime = new SimulatedRuntime(time, new Random(1));
  const traffic = { send: () => true, pendingTraffic: () => 0 };
  const pacer = new SubjectRouter({
    runtime,
    turnEnd: new TurnEnd(runtime),
    traffic,
    announce: () => undefined,
  }).newPacer();
  const share = new MemoryBudget(1024 * MIB).shares.republishes;
  const [added, published]: [string[], string[]] = [Array.from({ length: 40 }, (_, at) => `copy.${at}`), []];
  const queue = new RepublishQueue({
    router: {
      newPacer: () => pacer,
      publish: (_, { subject }) => published.push(subject) > 0,
      flushSoon: () => undefined,
    },
    account: 'A',
    share,
  });

  pacer.pause();
  for (const subject of added) queue.add({ subject, headers: Buffer.alloc(0), payload: Buffer.alloc(MIB) });
  await time.run(100);
  assert.equal(Math.ceil(share.heldBytes / MIB), 24);
  pacer.resume();
  await time.run(100);
  assert.deepEqual([published, share.heldBytes], [added, 0]);
});
