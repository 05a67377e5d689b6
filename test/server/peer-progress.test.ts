/** Tests what counts as reading while a PING waits in the kernel's buffer, and no write is blocked. */
import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { PeerProgress, type PongWait } from '../../src/server/transport/peer-progress.ts';

const PONG_WAIT = { sinceMs: 0, pingIntervalMs: 4000 };

interface Line {
  /** Bytes that the kernel has accepted by this second, and that the peer has acknowledged. */
  readonly written: (second: number) => number;
  readonly taken: (second: number) => number;
}

/** Ticks for a minute. The kernel counts after half a second, and its answer takes another half. */
function watch({ written, taken }: Line, pongWait: PongWait | undefined) {
  const socket = Object.assign(new PassThrough(), { _handle: { bytesWritten: written(1) } });
  const answers: ((bytes: number) => void)[] = [];
  const progress = new PeerProgress(socket, (_, answer) => answers.push(answer));
  let questions = 0;
  for (let second = 1; second <= 60; second++) {
    progress.observe(second * 1000, 0, pongWait);
    socket._handle.bytesWritten = written(second + 1);
    questions += answers.length;
    answers.pop()?.(written(second + 0.5) - taken(second + 0.5));
  }
  return { lastMs: progress.lastMs, questions };
}

test('a peer makes progress as long as it takes from a backlog, also from one that grows', () => {
  const taken = (second: number) => Math.min(second, 30.5) * 1000;
  assert.equal(watch({ written: () => 1e6, taken }, PONG_WAIT).lastMs, 30_000);
  const growing = (second: number) => 1e6 + Math.floor(second / 7) * 50_000;
  assert.equal(watch({ written: growing, taken }, PONG_WAIT).lastMs, 30_000);
});

test('the last step of a backlog counts as progress', () => {
  assert.equal(watch({ written: () => 1e6, taken: (second) => (second < 5 ? 0 : 1e6) }, PONG_WAIT).lastMs, 5000);
});

test('writes to a dead peer are no progress, so its time counts from the PING', () => {
  assert.equal(watch({ written: (second) => second ** 2 * 400, taken: () => 0 }, PONG_WAIT).lastMs, 0);
});

test('bytes that the kernel of a peer takes at once are no progress', () => {
  const written = (second: number) => Math.floor(second / 3) * 1000;
  assert.equal(watch({ written, taken: written }, PONG_WAIT).lastMs, -Infinity);
});

test('the kernel is asked four times in a ping interval, and only while a PONG is awaited', () => {
  const line = { written: () => 1e6, taken: () => 0 };
  assert.equal(watch(line, { sinceMs: 0, pingIntervalMs: 60_000 }).questions, 4);
  assert.equal(watch(line, undefined).questions, 0);
});
