/** Tests that readers of a stream see all of an entry that takes several turns, or nothing of it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Sliced } from '../../src/base/slices.ts';
import { EntryGate } from '../../src/stream/entry-gate.ts';

test('the gate is closed between the slices of an entry, and its readers get a turn before the next entry', () => {
  const gate = new EntryGate();
  const events: string[] = [];
  function* entry(): Sliced<string> {
    events.push(`slice, closed ${gate.isClosed}`);
    yield;
    events.push(`last slice, closed ${gate.isClosed}`);
    return 'result';
  }
  const onOpen = (): void => void events.push('reader');
  const work = gate.closedDuring(entry());
  for (let slice = 0; slice < 2; slice++) {
    work.next();
    assert.equal(gate.turnsAway(onOpen), true);
  }
  assert.equal(work.next().done, false);
  assert.equal(gate.turnsAway(onOpen), false);
  assert.deepEqual(work.next(), { done: true, value: 'result' });
  assert.deepEqual(events, ['slice, closed false', 'last slice, closed false', 'reader']);
});

test('readers do not wait for an entry that will never be finished', async () => {
  const gate = new EntryGate();
  gate.isClosed = true;
  const opened = gate.whenOpen();
  assert.equal(gate.open(), true);
  await opened;
  assert.equal(gate.whenOpen(), undefined);
});
