/** Tests that a busy durable consumer without acks delivers at most once, and what it loses when its leader changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_RESERVED } from '../../src/consumer/delivery/reservation.ts';
import { LEVEL_4, type StreamConfig } from '../../src/stream/index.ts';
import type { FakeGroup } from './fake-group.ts';
import { groupWith, place } from './scenario.ts';

const BATCH = 50;
const ROUNDS = 8;
const FETCHED = BATCH * ROUNDS;

function unackedGroup(stream: Partial<StreamConfig> = {}): Promise<FakeGroup> {
  return groupWith({ ackPolicy: 'none', maxAckPending: 0 }, 2000, { replicas: 3, stream });
}

/** Pulls batches one after another, and returns the stream sequences of their messages. */
async function fetch(group: FakeGroup, rounds: number, batch = BATCH): Promise<number[]> {
  const seqs: number[] = [];
  for (let round = 1; round <= rounds; round++) {
    group.pull({ batch });
    for (let waitedMs = 0; seqs.length < round * batch; waitedMs++) {
      assert.ok(waitedMs < 1000, 'the batch arrives');
      for (const sent of await group.run(1)) if (sent.kind === 'message') seqs.push(place(sent).seq);
    }
  }
  return seqs;
}

/** Changes the leader, and returns the first sequence that the new one delivers. */
async function nextAfterFailover(group: FakeGroup): Promise<number> {
  group.failOver({ lose: true });
  return (await fetch(group, 1, 1))[0]!;
}

for (const retention of ['limits', 'interest'] as const) {
  test(`after a crash, no more is skipped than was delivered lately, and it counts as delivered (${retention})`, async () => {
    const group = await unackedGroup({ retention });
    const last = (await fetch(group, ROUNDS)).at(-1)!;
    const next = await nextAfterFailover(group);
    assert.ok(next > last + 1 && next <= last + FETCHED + 1, `${next} follows ${last}`);
    await group.run(200);
    const { lastSeq, messages } = group.leader.stream.state();
    const { delivered, numPending } = group.info();
    assert.deepEqual([delivered.consumerSeq, numPending], [FETCHED + next - last, lastSeq - next]);
    if (retention === 'interest') assert.equal(messages, numPending);
    assert.equal(new Set(group.replicas.map(({ consumers }) => consumers.digest())).size, 1);
  });
}

test('a crash skips no more than the documented number of sequences, however fast the consumer is', async () => {
  const group = await unackedGroup();
  for (let round = 0; round < 6; round++) group.storeMany(10_000);
  const last = (await fetch(group, 8, 4000)).at(-1)!;
  const skipped = (await nextAfterFailover(group)) - last - 1;
  assert.ok(skipped > 0 && skipped <= MAX_RESERVED, `${skipped} are skipped`);
  assert.equal(MAX_RESERVED, 16_384);
});

test('a reservation outlasts the restart of a replica', async () => {
  const group = await unackedGroup();
  await fetch(group, ROUNDS);
  await group.restart(1);
  assert.ok((await nextAfterFailover(group)) > FETCHED + 1);
});

const PLANNED: Record<string, (group: FakeGroup) => Promise<unknown>> = {
  'a handover': (group) => group.settle(group.consumers.beforeHandover()),
  'a pause of the client': (group) => group.run(150),
  'a reset': (group) => group.settle(group.consumers.reset('C', 0)),
};

for (const [what, event] of Object.entries(PLANNED)) {
  test(`after ${what}, the next leader neither skips nor repeats a message`, async () => {
    const group = await unackedGroup();
    await fetch(group, ROUNDS);
    await event(group);
    assert.equal(await nextAfterFailover(group), FETCHED + 1);
  });
}

test('a node that is about to stop reserves nothing, however busy its clients stay', async () => {
  const group = await unackedGroup();
  await fetch(group, ROUNDS);
  group.consumers.serverStopping();
  await fetch(group, ROUNDS);
  assert.equal(await nextAfterFailover(group), 2 * FETCHED + 1);
});

test('nothing is reserved while a replica knows only earlier rules', async () => {
  const group = await unackedGroup();
  group.leader.stream.knownLevel = LEVEL_4 - 1;
  await fetch(group, ROUNDS);
  assert.equal(await nextAfterFailover(group), FETCHED + 1);
});
