/** Tests that an object store refuses a description whose chunks it lacks, and nothing else. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Seq, TimestampUs } from '../../src/base/brand.ts';
import { LEVEL_OF } from '../../src/stream/apply-level.ts';
import { SequencedBatchWriter, type StreamConfig } from '../../src/stream/index.ts';
import { markSourced } from '../../src/stream/messages/message-format.ts';
import { plainSource } from '../harness/stream-config.ts';
import {
  encodeMessages,
  type Fixture,
  type FixtureOptions,
  openFixture,
  type Publish,
  readAll,
  START_US,
} from './stream-fixture.ts';

const CHUNK: Publish = { subject: '$O.O.C.new', payload: 'x'.repeat(500) };

function description(fields: object): Publish & { readonly payload: string } {
  const payload = JSON.stringify({ name: 'a', bucket: 'O', nuid: 'new', size: 1000, chunks: 2, ...fields });
  return { subject: '$O.O.M.YQ==', headers: { 'Nats-Rollup': 'sub' }, payload };
}

function openStore(config: Partial<StreamConfig> = {}, options?: FixtureOptions): Promise<Fixture> {
  return openFixture({ name: 'OBJ_O', discard: 'new', allowRollupHdrs: true, allowAtomic: true, ...config }, options);
}

/** Sends the messages together, and returns the error of the last one; undefined if it has none. */
async function send({ submit, group }: Fixture, ...messages: Publish[]): Promise<string | undefined> {
  const result = submit(messages);
  await group.run();
  assert.equal(result.outcome?.kind, 'applied');
  const reply = result.outcome.exceptions.find(({ ordinal }) => ordinal === messages.length - 1)?.reply ?? '{}';
  return (JSON.parse(reply) as { error?: { description: string } }).error?.description;
}

const isMissing = (error: string | undefined): boolean =>
  error?.startsWith('chunks of the object are missing') === true;

test('a description does not replace an object if one of its chunks was refused', async () => {
  const store = await openStore({ maxBytes: 1100 });
  await send(store, { subject: '$O.O.C.old', payload: 'old' }, description({ nuid: 'old', size: 3, chunks: 1 }));
  assert.ok(isMissing(await send(store, CHUNK, CHUNK, description({}))));
  assert.match(readAll(store.stream)[1]!, /"nuid":"old"/);
});

test('an object with all its chunks can be described again and renamed, until their purge begins', async () => {
  const store = await openStore({}, { purgeStep: 1 });
  assert.equal(await send(store, CHUNK, CHUNK, CHUNK, description({})), undefined);
  assert.equal(await send(store, description({ description: 'changed' })), undefined);
  assert.equal(await send(store, { ...description({ name: 'b' }), subject: '$O.O.M.Yg==', headers: {} }), undefined);
  store.stream.execute({ op: 'purge', filter: CHUNK.subject, seq: undefined, keep: undefined }).catch(() => undefined);
  assert.ok(isMissing(await send(store, description({}))));
});

test('links, empty objects, deletions and other payloads need no chunks', async () => {
  const store = await openStore();
  const link = { options: { link: { bucket: 'O', name: 'b' } } };
  for (const fields of [
    { ...link, nuid: undefined, size: undefined, chunks: undefined },
    { ...link, size: 0, chunks: 0 },
    { size: 0, chunks: 1 },
    { deleted: true },
  ]) {
    assert.equal(await send(store, description(fields)), undefined);
  }
  assert.equal(await send(store, { ...description({}), payload: 'no JSON' }), undefined);
});

test('the chunks of an atomic batch count for its description', async () => {
  const store = await openStore();
  const atomic = (...messages: Publish[]): Publish[] =>
    messages.map((message, at) => {
      const commit = at === messages.length - 1 && { 'Nats-Batch-Commit': '1' };
      return { ...message, headers: { 'Nats-Batch-Id': 'b', 'Nats-Batch-Sequence': `${at + 1}`, ...commit } };
    });
  assert.ok(isMissing(await send(store, ...atomic(CHUNK, description({})))));
  assert.equal(await send(store, ...atomic(CHUNK, CHUNK, description({}))), undefined);
});

test('streams that are no object stores, and entries of the previous release, take any description', async () => {
  assert.equal(await send(await openStore({ name: 'LIST' }), description({})), undefined);
  assert.equal(await send(await openStore({ retention: 'workqueue' }), description({})), undefined);
  assert.equal(
    await send(await openStore({}, { stampedRules: LEVEL_OF.objectsNeedChunks - 1 }), description({})),
    undefined,
  );
});

test('a mirror, a restore and a source copy a description without its chunks', async () => {
  const { subject, payload } = description({});
  for (const config of [{ mirror: plainSource('OBJ_O'), subjects: [] }, { restoring: true }] as const) {
    const { stream, group } = await openStore(config);
    const writer = new SequencedBatchWriter();
    const message = { subject: Buffer.from(subject), headers: Buffer.alloc(0), payload: Buffer.from(payload) };
    writer.add(1 as Seq, START_US as TimestampUs, message);
    await Promise.all([stream.storeSequenced(writer.take()), group.run()]);
    assert.equal(stream.state().messages, 1);
  }
  const { stream, group } = await openStore({ sources: [plainSource('O')] });
  const messages = encodeMessages([{ subject, payload, headers: { 'Nats-Stream-Source': 'O 1 > > x' } }]);
  markSourced(messages, 0);
  stream.submit({ messages, count: 1, isSourced: true, settle: () => undefined });
  await group.run();
  assert.equal(stream.state().messages, 1);
});
