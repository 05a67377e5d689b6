import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ByteWriter } from '../../src/base/bytes/byte-cursors.ts';
import type { TimestampUs } from '../../src/base/brand.ts';
import type { ConsumerRegistry } from '../../src/consumer/consumer-registry.ts';
import type { ConsumerConfig } from '../../src/consumer/index.ts';
import { parsePageKey } from '../../src/consumer/state/checkpoint-pages.ts';
import { decodeConsumer, encodeConsumer } from '../../src/consumer/state/consumer-page.ts';
import { ReplicatedConsumer } from '../../src/consumer/state/replicated-state.ts';
import { LEVEL_OF } from '../../src/stream/index.ts';
import { consumerConfig } from './configs.ts';
import { ConsumerGroup } from './consumer-group.ts';
import type { Sent } from './fake-outlet.ts';
import { attempts, groupWith, place } from './scenario.ts';

const MESSAGES = 5;
/** The time between the messages of the deleted stream and those of the new one: no whole number of seconds. */
const BETWEEN_MS = 2345;

/**
 * A stream that was deleted and created again, with as many messages as before, all of them delivered. Returns the
 * reply subjects of both.
 */
async function twoEpochs(
  config: Partial<ConsumerConfig> = {},
  replicas = 1,
): Promise<{ readonly group: ConsumerGroup; readonly former: readonly string[]; readonly current: readonly string[] }> {
  const stream = { retention: 'workqueue' } as const;
  const before = await groupWith(config, MESSAGES, { stream });
  const group = await ConsumerGroup.open({ replicas, stream });
  await group.run(BETWEEN_MS);
  await group.storeMany(MESSAGES);
  await group.create(consumerConfig(config));
  const [former, current] = await Promise.all([repliesOf(before), repliesOf(group)]);
  return { group, former, current };
}

async function repliesOf(group: ConsumerGroup): Promise<string[]> {
  group.pull({ batch: MESSAGES });
  const replies = (await group.run(20)).filter((sent: Sent) => sent.kind === 'message').map(({ reply }) => reply);
  assert.equal(replies.length, MESSAGES);
  return replies;
}

/** Returns the same ack subject with another timestamp. */
function timed(reply: string, change: (time: string) => string): string {
  const tokens = reply.split('.');
  return [...tokens.slice(0, 7), change(tokens[7]!), ...tokens.slice(8)].join('.');
}

for (const ackPolicy of ['explicit', 'all'] as const) {
  test(`acks for messages of a deleted stream do not affect its successor of the same name, with ack_policy ${ackPolicy}`, async () => {
    const { group, former, current } = await twoEpochs({ ackPolicy });
    for (const payload of ['', '+ACK', '+TERM', '+NXT', '-NAK', '+WPI']) {
      for (const reply of former) group.ack(reply, payload, 'answer');
    }
    assert.deepEqual(await group.run(50), []);
    assert.equal(group.info().numAckPending, MESSAGES);
    assert.equal(group.leader.stream.state().messages, MESSAGES);
    for (const reply of current) group.ack(reply);
    await group.run(50);
    assert.equal(group.leader.stream.state().messages, 0);
  });

  test(`a new leader also ignores acks for messages of the deleted stream, with ack_policy ${ackPolicy}`, async () => {
    const { group, former, current } = await twoEpochs({ ackPolicy }, 3);
    await group.failOver({ lose: false });
    for (const reply of former) group.ack(reply);
    await group.run(50);
    assert.equal(group.leader.stream.state().messages, MESSAGES);
    for (const reply of current) group.ack(reply);
    await group.run(50);
    assert.equal(group.leader.stream.state().messages, 0);
  });
}

test('a +WPI for a message of a deleted stream does not delay redelivery in its successor of the same name', async () => {
  const { group, former } = await twoEpochs({ ackWaitMs: 1000 });
  await group.run(900);
  for (const reply of former) group.ack(reply, '+WPI');
  group.pull({ batch: MESSAGES });
  assert.deepEqual(attempts(await group.run(200)), ['1#2', '2#2', '3#2', '4#2', '5#2']);
});

test('with ack_policy all, an ack for a deleted message covers earlier ones, but an ack from a deleted stream does not', async () => {
  const { group, former, current } = await twoEpochs({ ackPolicy: 'all' });
  await group.remove(3);
  group.ack(former[2]!);
  await group.run(20);
  assert.equal(group.info().numAckPending, 4);
  group.ack(current[2]!);
  await group.run(20);
  assert.equal(group.info().numAckPending, 2);
});

test('an ack counts even if the client truncated, rounded or dropped the timestamp in its subject', async () => {
  const changes: readonly ((time: string) => string)[] = [
    (time) => `${time.slice(0, -6)}000000`,
    (time) => `${time.slice(0, -9)}000000000`,
    (time) => time.slice(0, -6),
    (time) => time.slice(0, -9),
    // The digits that remain if a client parses the timestamp as a floating-point number.
    (time) => String(BigInt(Number(time))),
    (time) => `${time.slice(0, -3)}999`,
    () => '0',
    () => '1',
    () => 'now',
  ];
  for (const change of changes) {
    const { group, current } = await twoEpochs();
    const replies = current.map((reply) => timed(reply, change));
    for (const reply of replies) group.ack(reply);
    await group.run(20);
    assert.equal(group.info().numAckPending, 0, replies[0]);
  }
});

const NEW_EPOCHS = {
  reset: (group: ConsumerGroup) => group.settle(group.consumers.reset('C', 1)),
  async 'created again'(group: ConsumerGroup) {
    const { config } = group.info();
    await group.settle(group.consumers.delete('C'));
    await group.create(config);
  },
};
const FIRST_ATTEMPTS = ['1#1', '2#1', '3#1', '4#1', '5#1'];

/** Salvages a consumer in its second epoch, with all messages delivered. `lost`: the kind of page that was damaged. */
async function salvagedEpoch(lost?: string): Promise<{ readonly salvaged: ConsumerGroup; readonly replies: string[] }> {
  const [damaged, salvaged] = [await ConsumerGroup.open(), await ConsumerGroup.open()];
  for (const group of [damaged, salvaged]) await group.storeMany(MESSAGES);
  await damaged.create(consumerConfig({}));
  await NEW_EPOCHS['created again'](damaged);
  const replies = await repliesOf(damaged);
  await damaged.run(200);
  const pages: [Buffer, Buffer][] = [];
  const checkpoint = damaged.consumers.registry.pages;
  checkpoint.begin();
  checkpoint.write({ put: (key, value) => pages.push([key, value]), delete: () => undefined }, Infinity);
  salvaged.consumers.salvage(pages.filter(([key]) => parsePageKey(key).kind !== lost));
  await salvaged.restart(0);
  return { salvaged, replies };
}

async function assertIgnored(group: ConsumerGroup, replies: readonly string[]): Promise<void> {
  await repliesOf(group);
  for (const reply of replies) group.ack(reply);
  await group.run(200);
  assert.equal(group.info().numAckPending, MESSAGES);
}

for (const lost of [undefined, 'globals']) {
  test(`a salvaged consumer counts the acks of its open deliveries, and its successor does not (lost page: ${lost ?? 'none'})`, async () => {
    const { salvaged, replies } = await salvagedEpoch(lost);
    salvaged.ack(replies[0]!);
    await salvaged.run(200);
    assert.equal(salvaged.info().numAckPending, MESSAGES - 1);
    await NEW_EPOCHS['created again'](salvaged);
    await assertIgnored(salvaged, replies);
  });
}

test('a salvaged consumer has a number, so it ignores the acks of the one that it had replaced', async () => {
  const { salvaged, replies } = await salvagedEpoch();
  salvaged.ack(replies[0]!.replaceAll(/\.0+(?=\d)/g, '.'));
  await salvaged.run(200);
  assert.equal(salvaged.info().numAckPending, MESSAGES);
});

test('the acks for a consumer that a salvage has lost do not count for its successor', async () => {
  const { salvaged, replies } = await salvagedEpoch('consumer');
  await salvaged.create(consumerConfig({}));
  await assertIgnored(salvaged, replies);
});

for (const [way, beginEpoch] of Object.entries(NEW_EPOCHS)) {
  for (const ackPolicy of ['explicit', 'all'] as const) {
    test(`after a consumer with ack_policy ${ackPolicy} was ${way}, only the acks of its new deliveries count`, async () => {
      const group = await groupWith({ ackPolicy }, MESSAGES, { replicas: 3 });
      const former = await repliesOf(group);
      await beginEpoch(group);
      former.push(...(await repliesOf(group)));
      await group.restart(1);
      await beginEpoch(group);
      const current = await repliesOf(group);
      await group.run(200);
      await group.failOver({ lose: false });
      for (const payload of ['', '+TERM', '+NXT', '-NAK', '+WPI']) {
        for (const reply of former) group.ack(reply, payload, 'answer');
      }
      assert.deepEqual(await group.run(50), []);
      assert.equal(group.info().numAckPending, MESSAGES);
      for (const reply of current) group.ack(reply);
      await group.run(50);
      assert.equal(group.info().numAckPending, 0);
    });

    test(`after a consumer with ack_policy ${ackPolicy} was ${way}, a new leader takes no earlier ack for a proof`, async () => {
      const group = await groupWith({ ackPolicy }, MESSAGES, { replicas: 3 });
      const former = await repliesOf(group);
      await beginEpoch(group);
      // The next leader knows the consumer from a checkpoint, and its clock is an hour behind.
      await group.restart(1, -3_600_000);
      await group.failOver({ lose: false });
      for (const payload of ['', '+TERM', '+NXT', '-NAK', '+WPI']) {
        for (const reply of former) group.ack(reply, payload, 'answer');
      }
      assert.deepEqual(await group.run(50), []);
      group.pull({ batch: MESSAGES });
      assert.deepEqual(attempts(await group.run(20)), FIRST_ATTEMPTS);
    });
  }

  test(`after a consumer was ${way}, an earlier epoch's +NXT finishes no message, but fetches the next one`, async () => {
    const group = await groupWith({}, MESSAGES);
    const [former] = await repliesOf(group);
    await beginEpoch(group);
    group.pull({ batch: 1 });
    await group.run(20);
    group.ack(former!, '+NXT', 'inbox');
    assert.deepEqual(attempts(await group.run(20)), ['2#1']);
    assert.equal(group.info().numAckPending, 2);
  });

  test(`after a consumer was ${way}, an ack of the new epoch proves its unrecorded delivery`, async () => {
    const group = await groupWith({}, MESSAGES, { replicas: 3 });
    await beginEpoch(group);
    await group.restart(1);
    group.pull({ batch: MESSAGES });
    const sent = await group.run(1);
    await group.failOver({ lose: true });
    assert.equal(group.info().delivered.streamSeq, 0);
    group.ack(sent.at(-1)!.reply, '', 'answer');
    assert.deepEqual(
      (await group.run(20)).map(({ to }) => to),
      ['answer'],
    );
  });
}

test('only messages that an earlier epoch with acks can have delivered get leading zeros', async () => {
  const group = await groupWith({}, MESSAGES - 1);
  const attemptsTokens = async (): Promise<string[]> => (await repliesOf(group)).map((reply) => reply.split('.')[4]!);
  await NEW_EPOCHS.reset(group);
  await group.storeMany(1);
  assert.deepEqual(await attemptsTokens(), ['01', '01', '01', '01', '1']);

  const read = await groupWith({ ackPolicy: 'none', durableName: '' }, MESSAGES);
  await read.settle(read.consumers.delete('C'));
  await read.create(consumerConfig());
  assert.match((await repliesOf(read))[0]!, /\.C\.1\.1\.1\./);
});

test("a mirror accepts plain acks for its deliveries from before the upgrade, and its origin's for no later ones", async () => {
  let level: number = LEVEL_OF.ackEpochs - 1;
  const group = await groupWith({}, MESSAGES, { replicas: 3, clusterLevel: () => level });
  for (const { host } of group.replicas) Object.defineProperty(host, 'beganAsMirror', { value: true });
  await group.failOver({ lose: false });
  const take = async (): Promise<string> => {
    group.pull({ batch: 1 });
    const { reply } = (await group.run(200)).find(({ kind }) => kind === 'message')!;
    assert.match(reply, /\.C\.0+1\.0+\d\./);
    return reply.replaceAll(/\.0+(?=\d)/g, '.');
  };
  const before = await take();
  level = LEVEL_OF.ackEpochs;
  const after = await take();
  await group.failOver({ lose: false });
  for (const { host } of group.replicas) assert.ok(host.applyLevel >= LEVEL_OF.ackEpochs);
  for (const reply of [before, after]) group.ack(reply);
  await group.run(50);
  assert.deepEqual([group.info().ackFloor.streamSeq, group.info().numAckPending], [1, 1]);
});

for (const beganAsMirror of [false, true]) {
  const title = beganAsMirror
    ? 'a restored mirror takes no plain ack, which can only be for its origin'
    : "a restored consumer takes the original's acks only for the deliveries that were open in the backup";
  test(title, async () => {
    const group = await groupWith({ maxDeliver: 1 }, MESSAGES, { replicas: 3 });
    const take = async (batch: number): Promise<string[]> => {
      group.pull({ batch });
      return (await group.run(200)).filter(({ kind }) => kind === 'message').map(({ reply }) => reply);
    };
    const before = await take(2);
    const archived = group.consumers.archived('C')!;
    const after = await take(3);
    await group.settle(group.consumers.delete('C'));
    for (const { host } of group.replicas)
      Object.defineProperties(host, { createdUs: { value: 2 ** 52 }, beganAsMirror: { value: beganAsMirror } });
    await group.settle(group.consumers.restoreArchived(archived));
    assert.equal((await take(3)).length, 3);
    await group.failOver({ lose: false });
    // The last one has a consumer sequence from the backup, as after a merge.
    for (const reply of [...before, ...after, after[0]!.replace('.1.3.3.', '.1.3.2.')]) group.ack(reply);
    await group.run(50);
    assert.equal(group.info().numAckPending, beganAsMirror ? MESSAGES : 3);
    for (const reply of [before[0]!, after[0]!]) group.ack(reply, '', 'answer');
    assert.equal((await group.run(200)).length, beganAsMirror ? 0 : 1, 'only a finished job is confirmed again');
  });
}

test('a page of version 0.9 does not say where its consumer began, even if it has kept that from before a reset', () => {
  const state = new ReplicatedConsumer({ id: 2, name: 'C', createdUs: 1 as TimestampUs }, consumerConfig({}), 1);
  state.earlierEpochsThrough = 7;
  const page = encodeConsumer(state);
  const textPage = (text: string): Buffer => {
    const writer = new ByteWriter();
    writer.sizedText(text);
    return writer.copy();
  };
  const plain = page.subarray(0, -textPage('life 2 7').length);
  const pages = [page, plain, Buffer.concat([plain, textPage('life 1 7')])];
  assert.deepEqual(
    pages.map((each) => decodeConsumer(each).state.earlierEpochsThrough),
    [7, Infinity, Infinity],
  );
});

test('a consumer from a checkpoint of version 0.9 may have begun after any message in that checkpoint', async () => {
  const group = await groupWith({}, 0, { replicas: 3 });
  await group.storeMany(MESSAGES);
  const { registry } = group.replicas[1]!.consumers as unknown as { registry: ConsumerRegistry };
  registry.pages.willChange(registry.get('C')!.replicated);
  Object.assign(registry.get('C')!.replicated, { earlierEpochsThrough: Infinity, epoch: undefined });
  await group.restart(1);
  await group.storeMany(1);
  group.pull({ batch: MESSAGES + 1 });
  const sent = await group.run(1);
  await group.failOver({ lose: true });
  group.ack(sent[MESSAGES - 1]!.reply, '', 'older');
  group.ack(sent[MESSAGES]!.reply, '', 'newer');
  assert.deepEqual(
    (await group.run(20)).map(({ to }) => to),
    ['newer'],
  );
});

function positionOf(delivery: Sent) {
  return { ...place(delivery), timeUs: Number(delivery.reply.split('.').at(-2)!.slice(0, -3)) };
}

test('a reader without acks continues after its last message only if no earlier epoch can have sent that', async () => {
  const firstAfter = async (config: Partial<ConsumerConfig>, way: keyof typeof NEW_EPOCHS): Promise<number> => {
    const group = await groupWith({ ackPolicy: 'none', durableName: '', ...config }, MESSAGES, { replicas: 3 });
    group.pull({ batch: 3 });
    const last = (await group.run(20)).at(-1)!;
    await NEW_EPOCHS[way](group);
    await group.failOver({ lose: false });
    group.consumers.withdrawPulls('C', 'inbox', positionOf(last));
    group.pull({ batch: 1 });
    return place((await group.run(200)).find(({ kind }) => kind === 'message')!).seq;
  };
  assert.equal(await firstAfter({}, 'reset'), 1);
  assert.equal(await firstAfter({}, 'created again'), 1);
  assert.equal(await firstAfter({ memStorage: true, numReplicas: 1 }, 'reset'), 1);
});

test('a reader without acks gets deliveries again that were lost on their way, also after a reset', async () => {
  const config = { ackPolicy: 'none', durableName: '', memStorage: true, numReplicas: 1 } as const;
  const group = await groupWith(config, MESSAGES, { replicas: 3 });
  await NEW_EPOCHS.reset(group);
  group.pull({ batch: 4 });
  const [, second] = await group.run(20);
  group.consumers.withdrawPulls('C', 'inbox', positionOf(second!));
  group.pull({ batch: 1 });
  assert.equal(place((await group.run(200)).find(({ kind }) => kind === 'message')!).seq, 3);
});
