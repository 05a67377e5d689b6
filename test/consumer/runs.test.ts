/** Tests runs that end early, because their client refuses a message in the middle. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { attempts, groupWith, place } from './scenario.ts';

const EPHEMERAL = { durableName: '', ackPolicy: 'none', maxAckPending: 0 } as const;

test('the messages after a refused one stay with the consumer, also without acks', async () => {
  const group = await groupWith(EPHEMERAL, 10);
  group.outlet.takesOnly.set('first', 3);
  group.pull({ batch: 10 }, 'first');
  assert.deepEqual(attempts(await group.run(10)), ['1#1', '2#1', '3#1']);
  assert.equal(group.info().numPending, 6);
  group.pull({ batch: 2 }, 'second');
  assert.deepEqual((await group.run(10)).map(place), [
    { attempts: 1, seq: 5, consumerSeq: 5, pending: 5 },
    { attempts: 1, seq: 6, consumerSeq: 6, pending: 4 },
  ]);
});

test('a refusal uses up an attempt of that message only', async () => {
  const group = await groupWith({}, 5);
  group.outlet.takesOnly.set('first', 2);
  group.pull({ batch: 5 }, 'first');
  assert.deepEqual(attempts(await group.run(10)), ['1#1', '2#1']);
  group.pull({ batch: 5 }, 'second');
  assert.deepEqual(attempts(await group.run(10)), ['3#2', '4#1', '5#1']);
});

test('a recorded run that will never be sent is taken off the counts of both its requests', async () => {
  const group = await groupWith({ ackPolicy: 'none', maxAckPending: 0 }, 7);
  group.quorum = false;
  group.pull({ batch: 4 });
  group.pull({ batch: 3 });
  await group.run(10);
  group.consumers.streamDeleted();
  const counts = group.outlet.take().flatMap(({ headers }) => /Nats-Pending-Messages: (\d+)/.exec(headers)?.[1] ?? []);
  assert.deepEqual(counts.sort(), ['3', '4']);
});
