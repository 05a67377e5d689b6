/** Tests how a stream's identities relate to each other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TimestampUs } from '../../src/base/brand.ts';
import {
  type Descent,
  forked,
  identityOf,
  lastSharedSeq,
  lineageOfBackup,
  readLineage,
} from '../../src/stream/lineage.ts';

const createdUs = 1_700_000_000_000_000 as TimestampUs;
const FIRST: Descent = { life: '', ancestors: [] };
let lives = 0;

const fork = (before: Descent, lastSeq: number, firstSeq = 1): Descent =>
  forked(before, { createdUs, life: `life${++lives}`, firstSeq, lastSeq });
const idOf = ({ life }: Descent): string => identityOf(createdUs, life);
const shared = (copied: Descent, now: Descent): number | undefined =>
  lastSharedSeq(idOf(copied), idOf(now), now.ancestors);

/** Forks after each of the sequences 1 to `count`. */
function forkOften(count: number, firstSeqAt: (seq: number) => number = () => 1): Descent {
  let descent = FIRST;
  for (let seq = 1; seq <= count; seq++) descent = fork(descent, seq, firstSeqAt(seq));
  return descent;
}

test('forks without a message in between are all recognised, and need no memory', () => {
  const early = fork(FIRST, 100);
  let now = early;
  for (let crash = 0; crash < 1000; crash++) now = fork(now, 100);
  assert.deepEqual([shared(FIRST, now), shared(early, now), now.ancestors.length], [100, 100, 1]);
  assert.notEqual(idOf(now), idOf(early));
});

test('a fork whose own entry was lost shares no more than both histories have of their base', () => {
  const lost = fork(FIRST, 100);
  assert.deepEqual(
    [shared(lost, fork(FIRST, 90)), shared(lost, fork(FIRST, 120)), shared(lost, FIRST)],
    [90, 100, 100],
  );
  assert.equal(lastSharedSeq(idOf(lost), identityOf((createdUs + 1) as TimestampUs, ''), []), undefined);
});

test('a stream forgets an ancestor only when their shared messages are gone', () => {
  assert.equal(shared(FIRST, forkOften(200)), 1);
  assert.equal(forkOften(200, (seq) => seq - 29).ancestors.length, 30);
  assert.equal(forkOften(200, (seq) => seq + 1).ancestors.length, 16);
});

test('a backup has all ancestors, and its first list has no more of them than a restore accepts', () => {
  const now = forkOften(40);
  const saved = lineageOfBackup({ ...now, sources: [] }, [idOf(now)], 45) as { ancestors: unknown[] };
  const { ancestors } = readLineage(JSON.parse(JSON.stringify(saved)))!;
  const sharedWith = (copied: Descent): unknown => lastSharedSeq(idOf(copied), 'restored', ancestors);
  assert.deepEqual([saved.ancestors.length, sharedWith(FIRST), sharedWith(now)], [16, 1, 45]);
});
