/** Tests that the records of the clients show each kind of broken promise. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ledger } from '../ledger.ts';
import { DeviceHistory } from './device-history.ts';
import { Revisions } from './revisions.ts';

test('a ledger finds what is lost, doubled, undelivered and repeated, and the longest pauses', () => {
  const ledger = new Ledger();
  for (const [id, atMs] of [100, 120, 900, 910].entries()) ledger.acknowledged(id, atMs);
  ledger.delivered(0, 'n1', 100);
  ledger.confirmed(0, 'n1');
  ledger.delivered(0, 'n2', 150);
  ledger.delivered(0, 'n1', 200);
  for (const id of [1, 2]) ledger.delivered(id, 'n1', 350);
  const replicas = [
    [0, 1, 2, 3, 1],
    [0, 1, 3],
  ];
  assert.deepEqual(ledger.audit(replicas), { lost: [2], doubled: [1], undelivered: [3], repeated: [0] });
  assert.equal(ledger.acks.size, 4);
  assert.equal(ledger.publishes.longestPause.ms, 780);
  assert.equal(ledger.deliveries.longestPause.ms, 250, 'a repeated delivery ends no pause');
  assert.equal(ledger.audit([]).lost.length, 4, 'a stream that no node can read is lost');
  assert.deepEqual(ledger.audit([[0, 1, 2, 3, 4]]).undelivered, [3, 4], 'a message without an ack needs a worker too');
});

test('a read is stale only if a newer revision of its key was known when it began', () => {
  const revisions = new Revisions();
  const early = revisions.beginRead('a', 'n1');
  revisions.written('a', 7);
  early(5);
  revisions.beginRead('a', 'n2')(6);
  revisions.beginRead('b', 'n2')(1);
  assert.deepEqual(revisions.stale, ['n2 returned revision 6 of "a" after 7 was known']);
});

test('a history of devices finds what is lost, doubled with QoS 2, and out of order, but allows QoS 1 twice', () => {
  const history = new DeviceHistory();
  history.subscribed('s');
  for (const number of [1, 2, 3]) for (const topic of ['one', 'two']) history.acknowledged({ topic, number }, 0);
  for (const number of [1, 2, 1, 3]) history.delivered('s', { topic: 'one', number, qos: 1 }, 100);
  for (const number of [3, 1, 3]) history.delivered('s', { topic: 'two', number, qos: 2 }, 350);
  assert.deepEqual(history.findings(), {
    figures: { 'MQTT: acknowledged messages': 6, 'MQTT: longest pause of a subscriber, s': 0.25 },
    promises: {
      'MQTT: publishes are answered': [],
      'MQTT: each subscriber gets every message': ['two 2 at s'],
      'MQTT: no message of QoS 2 arrives twice': ['two 3 at s'],
      'MQTT: each topic keeps its order': ['two 1 at s'],
    },
  });
});
