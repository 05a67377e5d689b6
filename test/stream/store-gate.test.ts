/** Tests a stream on a node with limited disk space: which messages its leader stores, and which it refuses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INSUFFICIENT_RESOURCES } from '../../src/base/api/api-errors.ts';
import type { StreamConfig } from '../../src/stream/index.ts';
import { openFixture, readAll, type Fixture, type Publish } from './stream-fixture.ts';

const REFUSED = { code: 503, err_code: 10023, description: 'insufficient resources' };
/** With a subject of one character, a message with this payload counts as 100 bytes on disk. */
const BODY = 'x'.repeat(69);

interface Node extends Fixture {
  /** The number of bytes that the stream last reported. */
  readonly held: () => number;
}

async function onNode(availableBytes: number, config: Partial<StreamConfig> = {}): Promise<Node> {
  let held = 0;
  const gate = {
    isShortOfMemory: () => false,
    shortage: (bytes: number) => {
      const left = availableBytes - held;
      return bytes > 0 && bytes > left
        ? ({ kind: 'refused', error: INSUFFICIENT_RESOURCES, availableBytes: left } as const)
        : undefined;
    },
    holds: (bytes: number) => {
      held = bytes;
    },
  };
  return { ...(await openFixture(config, { gate })), held: () => held };
}

const isRefused = (reply: unknown): boolean => (reply as { error?: { err_code: number } }).error?.err_code === 10023;

test('if a batch exceeds the free space, the messages that fit are stored, and the others are refused', async () => {
  const { submit, stream, group, held } = await onNode(1000);
  const result = submit(Array.from({ length: 15 }, () => ({ subject: 'a', payload: BODY })));
  await group.run();
  const { outcome } = result;
  assert.equal(stream.state().messages, 10);
  assert.equal(held(), 1000);
  assert.ok(outcome?.kind === 'applied');
  const { exceptions } = outcome;
  assert.deepEqual(
    exceptions.map(({ ordinal, stored }) => [ordinal, stored]),
    [10, 11, 12, 13, 14].map((ordinal) => [ordinal, false]),
  );
  assert.deepEqual(JSON.parse(exceptions[0]!.reply!), { error: REFUSED, stream: 'S', seq: 0 });
});

test('a message takes up space from the moment it is proposed until it is deleted', async () => {
  const { publish, stream, group, held } = await onNode(250);
  assert.ok(!isRefused(await publish('a', {}, BODY)));
  assert.ok(!isRefused(await publish('a', {}, BODY)));
  assert.ok(isRefused(await publish('a', {}, BODY)));
  const deleted = stream.execute({ op: 'deleteMessage', seq: 1, erase: false });
  await group.run();
  await deleted;
  assert.equal(held(), 100);
  assert.ok(!isRefused(await publish('a', {}, BODY)));
});

test('on a full node, a stream at its own limit still accepts messages, because it removes as many', async () => {
  for (const config of [{ maxBytes: 500 }, { maxMsgs: 5 }]) {
    const { publish, stream } = await onNode(500, config);
    for (let count = 0; count < 20; count++)
      assert.ok(!isRefused(await publish('a', {}, BODY)), JSON.stringify(config));
    assert.deepEqual([stream.state().messages, stream.state().lastSeq], [5, 20]);
  }
  const full = await onNode(500, { maxBytes: 1000 });
  for (let count = 0; count < 5; count++) await full.publish('a', {}, BODY);
  assert.ok(isRefused(await full.publish('a', {}, BODY)));
});

test('while memory is short, a large stream takes only messages that add no subject and no id', async () => {
  let isShort = false;
  const gate = { shortage: () => undefined, holds: () => undefined, isShortOfMemory: () => isShort };
  const open = async (config: Partial<StreamConfig>): Promise<Fixture> => {
    isShort = false;
    const fixture = await openFixture(config, { gate });
    fixture.submit(Array.from({ length: 1024 }, (_, i) => ({ subject: `k.${i}`, headers: { 'Nats-Msg-Id': `${i}` } })));
    await fixture.group.run();
    isShort = true;
    return fixture;
  };
  const { submit, group, stream } = await open({ subjectTransform: { src: 'in.*', dest: 'k.$1' } });
  const withId = (id: string): Publish => ({ subject: 'k.2', headers: { 'Nats-Msg-Id': id } });
  const result = submit([{ subject: 'k.new' }, { subject: 'k.1' }, withId('new'), withId('5'), { subject: 'in.3' }]);
  await group.run();
  assert.ok(result.outcome?.kind === 'applied');
  assert.deepEqual(
    result.outcome.exceptions.map(({ ordinal, reply }) => [ordinal, isRefused(JSON.parse(reply!))]),
    [
      [0, true],
      [2, true],
      [3, false],
    ],
  );
  assert.deepEqual(readAll(stream, 1025), ['1025 k.1 ', '1026 k.3 ']);
  assert.ok(!isRefused(await (await open({ maxMsgs: 1024 })).publish('k.new')));
  assert.ok(!isRefused(await (await openFixture({}, { gate })).publish('k.new', { 'Nats-Msg-Id': 'new' })));
});
