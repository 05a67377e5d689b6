/** Tests after how much silence a link counts as stalled, and when a stalled link is closed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LinkSilence } from '../../src/cluster/transport/link-silence.ts';
import { LinkStall } from '../../src/cluster/transport/link-stall.ts';

/** Returns the number of ticks until the link counts as stalled. */
function patience(silence: LinkSilence): number {
  let ticks = 1;
  while (!silence.tick()) ticks++;
  return ticks;
}

function silentFor(silence: LinkSilence, ticks: number): void {
  for (let tick = 0; tick < ticks; tick++) assert.equal(silence.tick(), false);
  silence.heard();
}

test('a link counts as stalled after 3 s of silence', () => {
  assert.equal(patience(new LinkSilence()), 13);
});

test('after a long silence that ended, the next silence may last longer, up to a limit', () => {
  const silence = new LinkSilence();
  silentFor(silence, 10);
  const longer = patience(silence);
  assert.ok(longer > 20 && longer <= 31, `${longer} ticks`);
  silence.heard();
  assert.ok(patience(silence) <= 61);
});

test('after two minutes without a long silence, the limit is 3 s again', () => {
  const silence = new LinkSilence();
  silentFor(silence, 10);
  for (let tick = 0; tick < 480; tick++) silentFor(silence, 1);
  assert.equal(patience(silence), 13);
});

/** Returns the seconds of silence after which a link is closed. From `reachableAt` on, new connections reach its peer. */
function closedAfter({ backlogBytes = 0, reachableAt = Infinity }): number {
  const stall = new LinkStall(13);
  for (let ticks = 14; ; ticks++) {
    const next = stall.tick(backlogBytes);
    if (next === 'close') return Math.floor(ticks / 4);
    if (next === 'probe' && ticks / 4 >= reachableAt) stall.reached();
  }
}

test('a stalled link is kept for a minute, or for 10 s if its backlog holds up publishers', () => {
  assert.deepEqual([closedAfter({}), closedAfter({ backlogBytes: 16 * 1024 * 1024 })], [60, 10]);
});

test('if its peer can be reached again, a stalled link waits for the next retransmission unless that is far away', () => {
  assert.deepEqual(
    [4, 7, 12, 30].map((reachableAt) => closedAfter({ reachableAt })),
    [8, 14, 14, 31],
  );
});
