/** Tests after how much silence a link counts as broken. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LinkSilence } from '../../src/cluster/transport/link-silence.ts';

/** Returns the number of ticks until the link counts as broken. */
function patience(silence: LinkSilence): number {
  let ticks = 1;
  while (!silence.tick()) ticks++;
  return ticks;
}

function silentFor(silence: LinkSilence, ticks: number): void {
  for (let tick = 0; tick < ticks; tick++) assert.equal(silence.tick(), false);
  silence.heard();
}

test('a link counts as broken after 3 s of silence', () => {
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
