import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReplicaCondition, type LogEvent, type StateEvent } from '../../src/raft/group/replica-condition.ts';

function after(...events: StateEvent[]): ReplicaCondition {
  const condition = new ReplicaCondition();
  for (const event of events) condition.note(event);
  return condition;
}

function logAfter(...events: LogEvent[]): string {
  const condition = new ReplicaCondition();
  for (const event of events) condition.noteOfLog(event);
  return condition.log;
}

test('while a state is restored, nothing can begin to replace it', () => {
  for (const restoring of [after(), after('restored', 'install')]) {
    for (const event of ['load', 'install', 'distrust'] as const) {
      assert.throws(() => {
        restoring.note(event);
      }, /can't have the event/);
    }
  }
});

test('a discarded state becomes sound only through a new load', () => {
  for (const discarding of [after('restoreFailed'), after('restored', 'distrust')]) {
    assert.throws(() => {
      discarding.note('restored');
    }, /can't have the event/);
    discarding.note('load');
    discarding.note('restored');
    assert.equal(discarding.state, 'sound');
  }
});

test('closing wakes the callers that wait for a change, and a restore that ends later changes nothing', async () => {
  const condition = after();
  const changed = condition.changed();
  condition.close();
  await changed;
  condition.note('restored');
  assert.equal(condition.state, 'closed');
});

test('the end of a repair mends a damaged log, but only a leader’s commits end a doubt about its end', () => {
  assert.equal(logAfter('damage', 'doubt'), 'damaged');
  assert.equal(logAfter('damage', 'counts'), 'whole');
  assert.equal(logAfter('doubt', 'counts'), 'mayLackEnd');
  assert.equal(logAfter('doubt', 'caughtUp'), 'whole');
});
