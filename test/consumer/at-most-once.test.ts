/** Tests that a durable consumer without acks neither repeats nor skips messages, and what version 0.1 may leave behind. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ByteWriter } from '../../src/base/bytes/byte-cursors.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import type { Sent } from './fake-outlet.ts';
import { attempts, groupWith, place } from './scenario.ts';

const UNACKED = { ackPolicy: 'none', maxAckPending: 0 } as const;

/** Pulls batches one after another, and returns the stream sequences of their messages. */
async function fetch(group: ConsumerGroup, rounds: number, batch: number): Promise<number[]> {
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

/** Commits steps of the first consumer, in the bytes that version 0.1 wrote, and restarts the next leader. */
async function failOverAfter(group: ConsumerGroup, steps: readonly number[]): Promise<void> {
  const entry = new ByteWriter();
  for (const versionClockAndId of [1, 0, 1]) entry.varint(versionClockAndId);
  entry.sizedBytes(Buffer.from(steps));
  assert.ok(group.leader.host.proposeProgress(entry.copy()));
  await group.heal();
  await group.restart(1);
  await group.failOver({ lose: false });
}

test('after a crash, the next leader of a busy consumer without acks neither skips nor repeats a message', async () => {
  const group = await groupWith(UNACKED, 2000, { replicas: 3 });
  await fetch(group, 8, 50);
  await group.failOver({ lose: true });
  assert.deepEqual(await fetch(group, 1, 1), [401]);
});

test('batches of several slices are sent whole and in order, and the next leader continues after them', async () => {
  const group = await groupWith(UNACKED, 1200, { replicas: 3 });
  group.pull({ batch: 600 });
  group.pull({ batch: 400 });
  const seqs = (await group.run(100)).flatMap((sent) => (sent.kind === 'message' ? [place(sent).seq] : []));
  assert.deepEqual(
    seqs,
    Array.from({ length: 1000 }, (_, at) => at + 1),
  );
  await group.failOver({ lose: true });
  assert.deepEqual(await fetch(group, 1, 1), [1001]);
});

/** Returns when the first slice of a batch is sent, and the client has asked for the next batch. */
async function askAhead(group: ConsumerGroup, batch: number): Promise<Sent[]> {
  const sent: Sent[] = [];
  // Without a lease, only the record itself sends a slice.
  let confirm!: () => void;
  group.pull({ batch });
  await group.run(0);
  group.leader.doubts = new Promise((resolve) => (confirm = resolve));
  sent.push(...(await group.run(5)));
  assert.ok(sent.length > 0 && sent.length < batch);
  group.pull({ batch });
  group.leader.doubts = undefined;
  confirm();
  return sent;
}

test('the next batch is proposed before the rest of this one is sent, and a crash then skips neither', async () => {
  const group = await groupWith(UNACKED, 1000, { replicas: 3 });
  const { host, outlet } = group.leader;
  const first = await askAhead(group, 400);
  group.quorum = false;
  const sentAtProposals: number[] = [];
  const propose = host.proposeProgress.bind(host);
  host.proposeProgress = (body) => sentAtProposals.push(outlet.sent.length) > 0 && propose(body);
  const rest = await group.run(20);
  assert.deepEqual([sentAtProposals, first.length + rest.length], [[0], 400]);
  group.quorum = true;
  await group.failOver({ lose: true });
  assert.deepEqual(await fetch(group, 1, 1), [401]);
});

test('a batch that waits for the memory of the one before it is delivered without a further request', async () => {
  const group = await groupWith(UNACKED);
  await group.storeMany(128);
  for (let count = 0; count < 3; count++) await group.store(['s', 'x'.repeat(1024 * 1024)]);
  await group.storeMany(10);
  group.pull({ batch: 141 });
  assert.equal(attempts(await group.run(20)).length, 141);
});

for (const retention of ['limits', 'interest'] as const) {
  test(`messages that a leader of version 0.1 had reserved count as delivered (${retention})`, async () => {
    const group = await groupWith(UNACKED, 30, { replicas: 3, stream: { retention } });
    const reserveThroughTen = [18, 20];
    await failOverAfter(group, reserveThroughTen);
    assert.deepEqual(await fetch(group, 1, 1), [11]);
    const { delivered, numPending } = group.info();
    assert.deepEqual([delivered.consumerSeq, numPending], [11, 19]);
    assert.equal(group.leader.stream.state().messages, retention === 'interest' ? 19 : 30);
    assert.equal(new Set(group.replicas.map(({ consumers }) => consumers.registry.digest)).size, 1);
  });
}

test('a message that a leader of version 0.1 had cleared holds its key until its ack wait ends', async () => {
  const order = { by: { kind: 'subject' }, window: 10 } as const;
  const jobs = { nakDelaysMs: [], maxDelayed: 0, releaseAfterDisconnectMs: 0, order };
  const group = await groupWith({ ackWaitMs: 1000, jobs }, 2, { replicas: 3 });
  const deferAndClearFirst = [13, 2, 1, 16, 1];
  await failOverAfter(group, deferAndClearFirst);
  group.pull({ batch: 5 });
  assert.deepEqual(attempts(await group.run(900)), []);
  assert.deepEqual(attempts(await group.run(200)), ['1#2']);
});
