/** Tests which promises hold if a leader's monotonic clock is much faster or slower than leases allow for. */
import assert from 'node:assert/strict';
import type { Client } from '../clients/client.ts';
import { api, outcomeOf, type PubAck, streamInfo } from '../clients/jetstream.ts';
import { isolate } from '../faults.ts';
import { contentOf, createStream, scenario, type ScenarioOptions } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const LEADER = 'n1';
/** Far shorter than a lease, so that the successor's first write comes as early as it can. */
const RETRY_MS = 20;

function withClockRate(rate: number): ScenarioOptions {
  // Random runs check that no lease outlives its leader, which is not promised at these rates.
  return { nodes: 3, isTestOnly: true, prepare: (world) => void (world.node(LEADER).clockRate = rate) };
}

/** Compare-and-set. True if it was acknowledged. */
async function update(client: Client, revision: number, value: string, timeoutMs = 5000): Promise<boolean> {
  const headers = { 'Nats-Expected-Last-Subject-Sequence': revision, 'Nats-Msg-Id': value };
  return outcomeOf<PubAck>(await client.request('S', value, { headers, timeoutMs })).kind === 'done';
}

/** Reads the key in both linearizable ways, and returns the values that were served. */
async function read(client: Client): Promise<string[]> {
  const [direct, got] = await Promise.all([
    client.request('$JS.API.DIRECT.GET.S.S'),
    api<{ message: { data: string } }>(client, 'STREAM.MSG.GET.S', { last_by_subj: 'S' }),
  ]);
  return [...(direct?.status === 0 ? [direct.payload] : []), ...(got ? [atob(got.message.data)] : [])];
}

/** Cuts the leader off, and updates the key on both sides. Resolves when the majority has acknowledged its update. */
async function depose(stage: Stage) {
  const { world } = stage;
  const atLeader = stage.client('minority', { node: world.node(LEADER), stays: true });
  const atPeer = stage.client('majority', { node: world.node('n2'), stays: true });
  const reads = { allow_direct: true, metadata: { 'millrace.reads': 'linearizable' } };
  await createStream(stage, 'S', { num_replicas: 3, ...reads });
  await stage.eventually('the first write', () => update(atPeer, 0, 'old'));
  await stage.eventually(`${LEADER} leads`, async () => {
    await api(atPeer, 'STREAM.LEADER.STEPDOWN.S', { placement: { preferred: LEADER } });
    return (await streamInfo(atPeer, 'S'))?.cluster?.leader === LEADER;
  });
  assert.deepEqual(await read(atLeader), ['old', 'old']);
  const heal = isolate(world, [world.node(LEADER)]);
  const rival = update(atLeader, 1, 'rival');
  await world.within(20_000, 'the majority writes', () => update(atPeer, 1, 'new', RETRY_MS), RETRY_MS);
  return { atLeader, rival, heal };
}

for (const rate of [0.2, 5]) {
  const title = `a revision has one winner if a leader whose clock runs at ${rate} times the speed is cut off`;
  scenario(title, withClockRate(rate), async (stage) => {
    const { atLeader, rival, heal } = await depose(stage);
    assert.equal(await rival, false);
    heal();
    await stage.eventually('the old leader serves writes', () => update(atLeader, 2, 'last'));
    assert.deepEqual(await read(atLeader), ['last', 'last']);
    assert.deepEqual(
      (await contentOf(stage, 'S', 3)).map(([, value]) => value),
      ['old', 'new', 'last'],
    );
  });
}

scenario('a deposed leader with a fast clock serves no stale read', withClockRate(5), async (stage) => {
  const { atLeader } = await depose(stage);
  assert.deepEqual(await read(atLeader), []);
});

// A slow clock stretches the lease beyond the election, so reads may be stale until then. The manual states that limit.
scenario('a deposed leader with a slow clock serves no read once its lease ends', withClockRate(0.2), async (stage) => {
  const { atLeader } = await depose(stage);
  await stage.world.sleep(1500);
  assert.deepEqual(await read(atLeader), []);
});
