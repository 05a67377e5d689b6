/** Tests how long a node waits for a silent node before it counts as failed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FailureDetector } from '../../src/raft/host/failure-detector.ts';

const SHORTEST_MS = 350;
const BEAT_MS = 100;

function after(gaps: readonly number[], patience = new FailureDetector(SHORTEST_MS, BEAT_MS)): FailureDetector {
  for (const gap of gaps) patience.beat(gap);
  return patience;
}

function repeated(count: number, ...gaps: readonly number[]): number[] {
  return Array.from({ length: count }, () => gaps).flat();
}

test('while heartbeats arrive on time, the timeout for detecting a failed node stays at its minimum', () => {
  assert.equal(after(repeated(100, 90, 100, 110, 130)).ms, SHORTEST_MS);
});

test('one short pause between heartbeats does not delay the next failover', () => {
  assert.equal(after([...repeated(20, 100), 250, 100]).ms, SHORTEST_MS);
});

test('if heartbeats are often late, a silence of the usual length does not count as a failure', () => {
  const { ms } = after(repeated(10, 200, 900));
  assert.ok(ms > 1500 && ms <= SHORTEST_MS * 10, `${ms}`);
});

test('the wait for a silent node has an upper limit, however long earlier pauses were', () => {
  assert.equal(after(repeated(20, 60_000, 100)).ms, SHORTEST_MS * 10);
});

test('the wait for a silent node shrinks back within seconds once heartbeats arrive on time', () => {
  const patience = after(repeated(10, 200, 900));
  assert.equal(after(repeated(200, 100), patience).ms, SHORTEST_MS);
});
