import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bucketOfStream, isDeletion, isKey, keyOfSubject, streamOfBucket, subjectOfKey } from '../../src/kv/bucket.ts';

test('a bucket and its keys are found again from the stream and its subjects', () => {
  assert.equal(streamOfBucket('KV_config'), 'KV_KV_config');
  assert.equal(bucketOfStream('KV_KV_config'), 'KV_config');
  assert.equal(subjectOfKey({ bucket: 'config', key: 'a.b' }), '$KV.config.a.b');
  assert.equal(keyOfSubject({ bucket: 'config', subject: '$KV.config.a.b' }), 'a.b');
});

test('a key has neither wildcards, spaces nor empty parts', () => {
  assert.deepEqual(['a/b=c.d-e_f', '', 'a.*', 'a b', 'a..b', '.a'].filter(isKey), ['a/b=c.d-e_f']);
});

test('a delete, a purge and the marker of an expired key are deletions, and a value with a time to live is none', () => {
  const revisions = [['KV-Operation'], ['Nats-Rollup', 'KV-Operation'], ['Nats-Marker-Reason'], ['Nats-TTL'], []];
  assert.deepEqual(revisions.map(isDeletion), [true, true, true, false, false]);
});
