/** Tests the text of `stream info`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StreamInfo } from '@nats-io/jetstream';
import type { Output } from '../../src/tool/output/index.ts';
import { streamText } from '../../src/tool/streams/info-text.ts';

test('two sources that differ only in their destination each show their own lag', () => {
  const sources = ['a.>', 'b.>'].map((dest) => ({ name: 'ORDERS', subject_transforms: [{ src: 'orders.>', dest }] }));
  const info = {
    created: '2026-01-01T00:00:00Z',
    config: { name: 'ALL', sources },
    state: { messages: 0, bytes: 0, first_seq: 0, last_seq: 0, consumer_count: 0 },
    sources: sources.map((source, at) => ({ ...source, lag: at + 1, active: -1 })).toReversed(),
  };
  const output = { facts: (sections: unknown) => JSON.stringify(sections) };
  const text = streamText(info as unknown as StreamInfo, output as unknown as Output);
  assert.deepEqual(text.match(/\d+ behind/g), ['1 behind', '2 behind']);
});
