/** Tests the description with which the transfer of a checkpoint starts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import {
  decodeOffer,
  decodeAnswer,
  encodeOffer,
  encodeAnswer,
} from '../../src/raft/group/checkpoints/snapshot-offer.ts';
import { makeMembership } from '../../src/storage/format/membership.ts';
import type { InstallSnapshot } from '../../src/raft/messages.ts';
import { IndexRanges } from '../../src/storage/index-ranges.ts';
import type { LogIndex, Term } from '../../src/raft/types.ts';

function messageWith(body: Buffer): InstallSnapshot {
  return { lastIncludedIndex: 40 as LogIndex, lastIncludedTerm: 3 as Term, body } as InstallSnapshot;
}

test('a snapshot transfer begins with an offer that describes the checkpoint and its log entries', () => {
  const membership = makeMembership({ voters: ['n1', 'n2'] as NodeId[], learners: [] });
  const point = { index: 40 as LogIndex, term: 3 as Term, checksum: 99, membership };
  const entries = IndexRanges.from([
    [2, 5],
    [9, 40],
  ]);
  const offer = decodeOffer(messageWith(encodeOffer({ point, digest: 0xffff_ffff, entries, knowsFormat4: true })));
  assert.deepEqual(offer?.point, point);
  assert.equal(offer.digest, 0xffff_ffff);
  assert.deepEqual(offer.entries.ranges(), entries.ranges());
  for (const knowsFormat4 of [false, true]) {
    const answer = decodeAnswer(encodeAnswer({ missing: entries, knowsFormat4 }));
    assert.deepEqual([answer?.missing.ranges(), answer?.knowsFormat4], [entries.ranges(), knowsFormat4]);
  }
  assert.equal(String(encodeAnswer({ missing: entries, knowsFormat4: false })), '[[2,5],[9,40]]');
});

test('a malformed offer or answer is refused', () => {
  for (const text of ['', 'null', '7', '[]', '{}', '{"checksum":1,"entries":[[0,1]]}', '[[1]]', '[["1",2]]']) {
    assert.equal(decodeOffer(messageWith(Buffer.from(text))), undefined, text);
  }
  for (const text of ['', 'null', '{}', '[[0,1]]', '[[1]]', '[["1",2]]']) {
    assert.equal(decodeAnswer(Buffer.from(text)), undefined, text);
  }
});
