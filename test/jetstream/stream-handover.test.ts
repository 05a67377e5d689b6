import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate as promisesSettled } from 'node:timers/promises';
import type { NodeId } from '../../src/base/brand.ts';
import type { GroupId } from '../../src/raft/index.ts';
import { StreamHandover } from '../../src/jetstream/upkeep/stream-handover.ts';
import { Random } from '../sim/random.ts';
import { SimulatedRuntime, VirtualTime } from '../sim/virtual-time.ts';

const ONE = 1 as GroupId;
const TWO = 2 as GroupId;

test('a full stream is handed to a member with free space, at most once per interval, and stays if there is none', async () => {
  const time = new VirtualTime();
  const asked: string[] = [];
  let members = ['n2', 'n3'] as NodeId[];
  const handover = new StreamHandover({
    runtime: new SimulatedRuntime(time, new Random(1)),
    membersWithCapacity: () => members,
    transfer: (group, to) => {
      asked.push(`${group} to ${to}`);
      return Promise.resolve(to === 'n3');
    },
  });
  assert.ok(handover.seekCapacity(ONE, 'file'), 'its publishes wait');
  assert.ok(handover.seekCapacity(ONE, 'file'), 'they go on waiting while it is under way');
  await promisesSettled();
  assert.deepEqual(asked, ['1 to n2', '1 to n3']);
  assert.equal(handover.seekCapacity(ONE, 'file'), false, 'it came back at once: the others are no better off');

  await time.run(60_000);
  assert.ok(handover.seekCapacity(ONE, 'file'));
  await promisesSettled();
  members = [];
  assert.equal(handover.seekCapacity(TWO, 'file'), false);
  await time.run(60_000);
  assert.equal(handover.seekCapacity(TWO, 'file'), false);
  assert.equal(asked.length, 4);
});
