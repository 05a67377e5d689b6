import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Checkpointer } from '../../src/raft/group/checkpoints/checkpointer.ts';
import { Effects } from '../../src/raft/core/effects.ts';
import { GroupDisk } from '../../src/raft/group/group-disk.ts';
import type { GroupStorage } from '../../src/storage/group-storage.ts';
import type { WriteBatch } from '../../src/storage/write-batch.ts';

test('if one batch both ends a repair and reports a new loss of data, the group stays marked as needing repair', () => {
  const marks: boolean[] = [];
  const storage = {
    setRepairing: (_batch: WriteBatch, repairing: boolean) => marks.push(repairing),
  } as unknown as GroupStorage;
  const effects = new Effects();
  const disk = new GroupDisk(storage, effects, { hasWork: false } as unknown as Checkpointer);
  const batch = {} as unknown as WriteBatch;
  disk.put((into) => {
    storage.setRepairing(into, true);
  });
  effects.repaired = true;
  disk.collect(batch, false, () => undefined);
  assert.deepEqual(marks, [false, true]);
});
