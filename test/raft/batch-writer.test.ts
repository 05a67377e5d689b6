import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SystemRuntime } from '../../src/base/runtime.ts';
import { BatchWriter } from '../../src/raft/host/batch-writer.ts';
import type { Group } from '../../src/raft/group/group.ts';
import { NO_METRICS } from '../../src/raft/host-metrics.ts';
import type { NodeStorage } from '../../src/storage/node-storage.ts';

/**
 * A group that always has something to write. It records when each of its batches is begun and when it is told that the
 * batch is written.
 */
function writingGroup(events: string[]): Group {
  let batches = 0;
  const group = {
    isInUse: true,
    needsDisk: true,
    queues: 0,
    collect: () => {
      events.push(`begin ${++batches}`);
      return batches;
    },
    written: (batch: number) => events.push(`written ${batch}`),
  };
  return group as unknown as Group;
}

/** A disk whose writes take a few microtasks. */
function fakeStorage(): NodeStorage {
  const storage = {
    begin: () => ({ bytes: 1, isEmpty: false }),
    commit: async () => {
      for (let step = 0; step < 5; step++) await Promise.resolve();
    },
  };
  return storage as unknown as NodeStorage;
}

test('a group learns that its batch is on disk before its next batch is begun', async () => {
  const events: string[] = [];
  const group = writingGroup(events);
  const runtime = new SystemRuntime();
  const writer = new BatchWriter(fakeStorage(), {
    runtime,
    metrics: NO_METRICS,
    failed: () => assert.fail(),
    // Starts the next batch as early as a host could, in a microtask.
    free: () => {
      runtime.soon(() => {
        writer.write();
      });
    },
  });
  writer.add(group);
  writer.write();
  writer.add(group);
  writer.write();
  await new Promise(setImmediate);
  assert.deepEqual(events, ['begin 1', 'written 1', 'begin 2', 'written 2']);
});

test('a batch that lets frames go first is begun after the tasks of this turn, without another call', async () => {
  const events: string[] = [];
  const runtime = new SystemRuntime();
  const ignore = (): void => undefined;
  const writer = new BatchWriter(fakeStorage(), { runtime, metrics: NO_METRICS, failed: ignore, free: ignore });
  runtime.defer(() => events.push('frames'));
  writer.add(writingGroup(events));
  writer.letFramesGoFirst();
  writer.write();
  await new Promise(setImmediate);
  assert.deepEqual(events, ['frames', 'begin 1', 'written 1']);
});
