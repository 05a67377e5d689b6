/** Tests what a node remembers of the results that have failed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newFailedResults, SentResults } from '../../src/jetstream/publish/sent-results.ts';
import type { GroupId } from '../../src/raft/index.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const replyOf = (seq: number): string => `$JS.ACK.S.C.1.${seq}.${seq}.1700000000000000000.0`;

test('the streams of a node share one bound for failed results, and each sees only its own', () => {
  const shared = { runtime: new ManualRuntime(), failedResults: newFailedResults(), onResult: () => undefined };
  const streams = Array.from({ length: 10 }, (_, group) => new SentResults({ ...shared, group: group as GroupId }));
  const perStream = shared.failedResults.limit / 4;
  for (const [at, stream] of streams.entries()) {
    for (let seq = 0; seq < perStream; seq++) stream.misdirected(replyOf(at * perStream + seq));
  }
  assert.ok(shared.failedResults.size <= shared.failedResults.limit);
  const latest = replyOf(streams.length * perStream - 1);
  assert.deepEqual(
    streams.filter((stream) => stream.concerns(latest, 'ack')),
    [streams.at(-1)],
  );
});
