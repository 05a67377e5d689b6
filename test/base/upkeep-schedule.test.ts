/** Tests how the nodes of a cluster divide the time for their upkeep. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UPKEEP_ROUND_MS } from '../../src/base/time-limits.ts';
import { UpkeepSchedule } from '../../src/base/time/upkeep-schedule.ts';
import { Random } from '../sim/random.ts';
import { SimulatedRuntime, VirtualTime } from '../sim/virtual-time.ts';

function scheduleOf(time: VirtualTime, self: string, nodes: readonly string[]): UpkeepSchedule {
  const schedule = new UpkeepSchedule(new SimulatedRuntime(time, new Random(1)));
  schedule.share(self, nodes);
  return schedule;
}

test('the slots of the nodes are evenly spaced, whenever each node asks and however it lists the others', async () => {
  const [time, nodes] = [new VirtualTime(), ['n10', 'b', 'n2', 'A', 'n1']];
  const slotsMs: number[] = [];
  for (const node of [...nodes]) {
    await time.run(1234);
    slotsMs.push((time.nowMs + scheduleOf(time, node, nodes.reverse()).untilSlotMs()!) % UPKEEP_ROUND_MS);
  }
  slotsMs.sort((a, b) => a - b);
  const gapsMs = slotsMs.slice(1).map((ms, at) => ms - slotsMs[at]!);
  assert.deepEqual(new Set(gapsMs), new Set([UPKEEP_ROUND_MS / nodes.length]));
});

test('a slot that is too near is passed over for the next one', async () => {
  const time = new VirtualTime();
  const schedule = scheduleOf(time, 'b', ['a', 'b', 'c']);
  await time.run(schedule.untilSlotMs(10)! - 2);
  assert.deepEqual([schedule.untilSlotMs(), schedule.untilSlotMs(3)], [2, 2 + UPKEEP_ROUND_MS]);
});

test('a node that is left alone has no slot to wait for', () => {
  const schedule = scheduleOf(new VirtualTime(), 'b', ['a', 'b']);
  schedule.share('b', ['b']);
  assert.equal(schedule.untilSlotMs(), undefined);
});
