import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Checkpointer } from '../../src/raft/group/checkpoints/checkpointer.ts';
import { ReplicaCondition } from '../../src/raft/group/replica-condition.ts';
import type { SnapshotPoint } from '../../src/storage/format/stored-state.ts';
import type { GroupStorage } from '../../src/storage/group-storage.ts';
import type { DiskBatch } from '../../src/storage/key-value-disk.ts';
import type { LogIndex, StateMachine } from '../../src/raft/types.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const nothing = (): void => undefined;

test('the pages of a checkpoint count as readable once its root is on disk', async () => {
  const checkpoints = { begin: nothing, writeInto: nothing, complete: nothing, writtenBytes: 0, hasGarbage: false };
  const batch = { put: nothing, delete: nothing } as unknown as DiskBatch;
  const storage = { checkpoints, dataBatch: () => batch } as unknown as GroupStorage;
  const machine = {
    beginCheckpoint: nothing,
    endCheckpoint: nothing,
    digest: () => 0,
    writePages: () => true,
  } as unknown as StateMachine;
  const condition = new ReplicaCondition();
  condition.note('restored');
  const checkpointer = new Checkpointer(storage, machine, new ManualRuntime(), condition);

  checkpointer.begin({ index: 5 as LogIndex } as SnapshotPoint);
  await checkpointer.rootIsReadable(); // The one before is.
  assert.equal(checkpointer.write(batch), true);
  let isReadable = false;
  const readable = checkpointer.rootIsReadable().then(() => (isReadable = true));
  await Promise.resolve();
  assert.equal(isReadable, false);
  checkpointer.durable();
  await readable;
});
