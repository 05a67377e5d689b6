import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConsumerConfig } from '../../src/consumer/index.ts';
import { consumerConfig } from './configs.ts';
import { ConsumerGroup } from './consumer-group.ts';
import type { Sent } from './fake-outlet.ts';
import { attempts, groupWith } from './scenario.ts';

const MESSAGES = 5;
/** The time between the messages of the deleted stream and those of the new one: no whole number of seconds. */
const BETWEEN_MS = 2345;

/**
 * A stream that was deleted and created again, with as many messages as before, all of them delivered. Returns the
 * reply subjects of both.
 */
async function twoLives(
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
    const { group, former, current } = await twoLives({ ackPolicy });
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
    const { group, former, current } = await twoLives({ ackPolicy }, 3);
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
  const { group, former } = await twoLives({ ackWaitMs: 1000 });
  await group.run(900);
  for (const reply of former) group.ack(reply, '+WPI');
  group.pull({ batch: MESSAGES });
  assert.deepEqual(attempts(await group.run(200)), ['1#2', '2#2', '3#2', '4#2', '5#2']);
});

test('with ack_policy all, an ack for a deleted message covers earlier ones, but an ack from a deleted stream does not', async () => {
  const { group, former, current } = await twoLives({ ackPolicy: 'all' });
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
    const { group, current } = await twoLives();
    const replies = current.map((reply) => timed(reply, change));
    for (const reply of replies) group.ack(reply);
    await group.run(20);
    assert.equal(group.info().numAckPending, 0, replies[0]);
  }
});

test('an ack sent to a deleted consumer counts for its successor of the same name, if that delivered the same message', async () => {
  const group = await groupWith({}, MESSAGES);
  const former = await repliesOf(group);
  await group.settle(group.consumers.delete('C'));
  await group.create(consumerConfig());
  await repliesOf(group);
  group.ack(former[1]!);
  await group.run(20);
  assert.equal(group.info().numAckPending, MESSAGES - 1);
});
