/** Tests that the figures of a chaos run show each kind of broken promise. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DeviceHistory } from './device-history.ts';
import { History } from './history.ts';

test('a history counts what is lost, doubled, stale, undelivered and repeated, and the longest pauses', () => {
  const history = new History();
  for (const [id, atMs] of [100, 120, 900, 910].entries()) history.acknowledged(id, atMs);
  history.delivered(0, 'n1', 100);
  history.confirmed(0, 'n1');
  history.delivered(0, 'n2', 150);
  history.delivered(0, 'n1', 400);
  for (const id of [1, 2]) history.delivered(id, 'n1', 410);
  history.sawRevision('a', 7, 0);
  history.sawRevision('a', 6, history.revisionOf('a'));
  history.sawRevision('b', 1, history.revisionOf('b'));
  const replicas = [
    [0, 1, 2, 3, 1],
    [0, 1, 3],
  ];
  assert.deepEqual(history.figures(replicas), {
    ...{ acknowledged: 4, lost: 1, doubled: 1, stale: 1, undelivered: 1, repeated: 1 },
    ...{ publishPauseMs: 780, deliveryPauseMs: 250 },
  });
  assert.equal(history.figures([]).lost, 4, 'a stream that no node can read is lost');
});

test('a history of devices counts what is lost, doubled with QoS 2, and out of order, but allows QoS 1 twice', () => {
  const history = new DeviceHistory();
  history.subscribed('s');
  for (const number of [1, 2, 3]) for (const topic of ['one', 'two']) history.acknowledged({ topic, number });
  for (const number of [1, 2, 1, 3]) history.delivered('s', { topic: 'one', number, qos: 1 }, 100);
  for (const number of [3, 1, 3]) history.delivered('s', { topic: 'two', number, qos: 2 }, 350);
  assert.deepEqual(history.figures(), { acknowledged: 6, lost: 1, doubled: 1, reordered: 1, pauseMs: 250 });
});
