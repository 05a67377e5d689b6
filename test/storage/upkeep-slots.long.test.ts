/** Tests when the upkeep of the batch log waits for its node's slot, and when it must not. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { UpkeepSchedule } from '../../src/base/time/upkeep-schedule.ts';
import type { GroupId, LogIndex } from '../../src/raft/index.ts';
import { IndexRanges } from '../../src/storage/index.ts';
import { entryKey, holdsRecords } from '../../src/storage/keys.ts';
import { LoggedDisk } from '../../src/storage/log/logged-disk.ts';
import { Random } from '../sim/random.ts';
import { SimulatedRuntime, VirtualTime } from '../sim/virtual-time.ts';
import { FaultyDatabase, FaultyFiles } from './faulty-files.ts';

const SEGMENT_BYTES = 2 ** 20;
const STEP_MS = 100;
/** Each call of the simulated disk takes a turn of the event loop, so this is its speed. */
const TURNS_PER_STEP = 20;
/** Bytes in each step. */
const [STEADY, FLOOD] = [10_000, 100_000];
const GROUP = 3 as GroupId;
const SLOT_AFTER_MS = 4_000;

interface WaitingDisk {
  readonly disk: LoggedDisk;
  readonly room: { bytes: number };
  /** Overwrites one value in each step. */
  load(options: { readonly bytes: number; readonly ms: number }): Promise<void>;
  /** True if the index was settled since the wait began. */
  hasSettled(): boolean;
}

/** Loads a disk steadily until its upkeep is due. The node's slot is then `SLOT_AFTER_MS` away. */
async function waitingDisk({ mock }: TestContext): Promise<WaitingDisk> {
  const time = new VirtualTime();
  const runtime = new SimulatedRuntime(time, new Random(1));
  const [upkeepSchedule, files, database] = [
    new UpkeepSchedule(runtime),
    new FaultyFiles().mount(),
    new FaultyDatabase().mount(),
  ];
  const asked = mock.method(upkeepSchedule, 'untilSlotMs', () => SLOT_AFTER_MS).mock;
  const flushed = mock.method(database, 'flush').mock;
  const layout = { databaseMark: 77, mayBeLarge: holdsRecords, segmentBytes: SEGMENT_BYTES };
  const room = { bytes: Infinity };
  const disk = await LoggedDisk.open({
    files,
    database,
    runtime,
    upkeepSchedule,
    availableBytes: () => room.bytes,
    ...layout,
  });
  await disk.startUpkeep();
  const load: WaitingDisk['load'] = async ({ bytes, ms }) => {
    for (let left = ms; left > 0; left -= STEP_MS) {
      const batch = disk.batch();
      batch.put(entryKey(GROUP, 1 as LogIndex), Buffer.alloc(bytes));
      await disk.write(batch, true);
      await time.run(STEP_MS);
      for (let turn = 0; turn < TURNS_PER_STEP; turn++) await nextTurn();
    }
  };
  while (asked.callCount() === 0) {
    assert.ok(time.nowMs < 60_000, 'the upkeep never asks for a slot');
    flushed.resetCalls();
    await load({ bytes: STEADY, ms: STEP_MS });
  }
  return { disk, room, load, hasSettled: () => flushed.callCount() > 0 };
}

test("under a steady load, cleaning waits for the node's slot, and still keeps up", async (context) => {
  const waiting = await waitingDisk(context);
  await waiting.load({ bytes: STEADY, ms: SLOT_AFTER_MS - 2 * STEP_MS });
  assert.ok(!waiting.hasSettled());
  await waiting.load({ bytes: STEADY, ms: 4 * STEP_MS });
  assert.ok(waiting.hasSettled());
  await waiting.load({ bytes: STEADY, ms: 60_000 });
  assert.ok(waiting.disk.usage().garbageBytes < 3 * SEGMENT_BYTES);
  await waiting.disk.close();
});

test('a flood ends the wait for the slot', async (context) => {
  const waiting = await waitingDisk(context);
  await waiting.load({ bytes: FLOOD, ms: SLOT_AFTER_MS / 4 });
  assert.ok(waiting.hasSettled());
  await waiting.disk.close();
});

test('a disk that runs short of room ends the wait for the slot', async (context) => {
  const waiting = await waitingDisk(context);
  waiting.room.bytes = 2 * SEGMENT_BYTES;
  await waiting.load({ bytes: STEADY, ms: SLOT_AFTER_MS / 4 });
  assert.ok(waiting.hasSettled());
  await waiting.disk.close();
});

test('garbage that takes many rounds of cleaning waits for one slot only', async (context) => {
  const waiting = await waitingDisk(context);
  const { disk } = waiting;
  const deletion = disk.batch();
  for (let index = 2; index < 82; index++) {
    const [batch, key] = [disk.batch(), entryKey(GROUP, index as LogIndex)];
    batch.put(key, Buffer.alloc(250_000));
    await disk.write(batch, true);
    if (index % 4 !== 0) deletion.delete(key);
  }
  await waiting.load({ bytes: STEADY, ms: 2 * SLOT_AFTER_MS });
  await disk.write(deletion, true);
  await waiting.load({ bytes: STEADY, ms: 3 * SLOT_AFTER_MS });
  assert.ok(disk.usage().garbageBytes < 3 * SEGMENT_BYTES, `${disk.usage().garbageBytes} bytes of garbage`);
  await disk.close();
});

test('an erasure does not queue behind the wait for the slot', async (context) => {
  const waiting = await waitingDisk(context);
  const erased = waiting.disk.erase(GROUP, IndexRanges.from([[1, 1]]));
  await waiting.load({ bytes: STEADY, ms: SLOT_AFTER_MS / 4 });
  assert.ok(waiting.hasSettled());
  await erased;
  await waiting.disk.close();
});

test('a disk closes without waiting for the slot', async (context) => {
  const waiting = await waitingDisk(context);
  await waiting.disk.close();
  assert.ok(waiting.hasSettled());
});
