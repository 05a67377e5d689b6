/** Tests where replicas, votes and leaders go, with zones and loads that the seed chooses. */
import assert from 'node:assert/strict';
import { BALANCING_PERIOD_MS } from '../../../src/jetstream/time-limits.ts';
import { META_GROUP } from '../../../src/raft/index.ts';
import { THIRD_TIER } from '../../harness/seeds.ts';
import { api, settledMembers, tryApi } from '../clients/jetstream.ts';
import { withSmallLimits } from '../probed.ts';
import { createStream, restart, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';
import type { World } from '../world.ts';

/** By the number of the node. Any four of these nodes would have half of their votes in one zone. */
const ZONES = ['a', 'a', 'a', 'b', 'c'];
const zoneOf = (node: string): string => ZONES[Number(node.slice(1)) - 1]!;
const zonesOf = (nodes: readonly string[]): string => nodes.map(zoneOf).sort().join('');

function tagNodes({ nodes }: World): void {
  for (const node of nodes)
    node.reload((config) => `${config}\nserver_tags: ["zone:${zoneOf(node.name)}", ${node.name}]`);
}

function membersOf(stage: Stage, stream: string, isWanted?: (members: string[]) => boolean): Promise<string[]> {
  return stage.eventually(`${stream} has its members`, async () => {
    const members = await settledMembers(stage.operator.admin, stream);
    return members !== undefined && isWanted?.(members) !== false && members;
  });
}

async function assertNoPlace({ operator }: Stage, config: object, reason: RegExp): Promise<void> {
  const outcome = await tryApi(operator.admin, 'STREAM.CREATE.NOWHERE', { name: 'NOWHERE', ...config });
  assert.match(outcome.kind === 'refused' ? outcome.error!.description : outcome.kind, reason);
}

scenario(
  'neither a stream nor the catalogue depends on one zone',
  { nodes: 5, jetstream: 'unique_tag: zone', inspected: {}, prepare: tagNodes },
  async (stage) => {
    const { world, random, operator, inspector } = stage;
    const votersAreSpread = () =>
      inspector.processes.every(({ host }) => zonesOf(host.group(META_GROUP)!.status.voters) === 'abc');
    await stage.eventually('each zone has one vote', votersAreSpread);
    const holders = new Set<string>();
    for (const name of ['A', 'B', 'C']) {
      await createStream(stage, name, { num_replicas: 3 });
      const members = await membersOf(stage, name);
      assert.equal(zonesOf(members), 'abc');
      for (const member of members) holders.add(member);
    }
    assert.equal(holders.size, 5);
    await assertNoPlace(stage, { num_replicas: 4 }, /server tag not unique/);
    const peer = (await membersOf(stage, 'A')).find((node) => zoneOf(node) === 'a')!;
    assert.ok(await api(operator.admin, 'STREAM.PEER.REMOVE.A', { peer }));
    assert.equal(zonesOf(await membersOf(stage, 'A', (members) => !members.includes(peer))), 'abc');
    const lost = random.pick(ZONES);
    for (const node of world.nodes) if (zoneOf(node.name) === lost) node.kill();
    await stage.eventually('A can be changed', () =>
      api(operator.admin, 'STREAM.UPDATE.A', { name: 'A', num_replicas: 3, max_msgs: 9 }),
    );
  },
);

scenario('a stream goes where its tags and its size allow', { nodes: 3, prepare: tagNodes }, async (stage) => {
  const { world, random, operator } = stage;
  const [first, second, third] = random.shuffled(world.nodes.map(({ name }) => name));
  const large = { storage: 'memory', max_bytes: 40 * 2 ** 20 };
  await createStream(stage, 'A', { ...large, placement: { tags: [first!.toUpperCase()] } });
  assert.deepEqual(await membersOf(stage, 'A'), [first]);
  await createStream(stage, 'B', { ...large, placement: { tags: [`!${third}`] } });
  assert.deepEqual(await membersOf(stage, 'B'), [second]);
  await assertNoPlace(stage, { ...large, num_replicas: 2 }, /insufficient storage/);
  await assertNoPlace(stage, { placement: { tags: ['moon'] } }, /tags not matched \['moon'\]/);
  assert.ok(await api(operator.admin, 'STREAM.UPDATE.A', { name: 'A', ...large, placement: { tags: [third] } }));
  await membersOf(stage, 'A', ([only]) => only === third);
  await createStream(stage, 'C', large);
  assert.deepEqual(await membersOf(stage, 'C'), [first]);
});

scenario('new streams get different leaders', { nodes: 3 }, async (stage) => {
  const leaders = new Set<string | undefined>();
  for (const name of ['A', 'B', 'C']) {
    await createStream(stage, name, { num_replicas: 3 });
    leaders.add((await membersOf(stage, name))[0]);
  }
  assert.equal(leaders.size, 3);
});

const QUICK_BALANCING = ['jetstream/time-limits.ts BALANCING_PERIOD_MS', 'jetstream/upkeep/leader-moves.ts MIN_LOAD'];

scenario(
  'a node that has restarted gets a share of the load, but no chosen leader moves',
  { nodes: 3, ...THIRD_TIER },
  (stage) =>
    withSmallLimits(QUICK_BALANCING, async () => {
      const { world, random, operator } = stage;
      const [streams, [late, chosen]] = [['A', 'B', 'C', 'CHOSEN'], random.shuffled(world.nodes)];
      const leaderOf = async (stream: string) => (await membersOf(stage, stream))[0];
      const leaders = () => Promise.all(streams.map(leaderOf));
      await restart(stage, world.nodes);
      for (const name of streams) await createStream(stage, name, { num_replicas: 3 });
      late!.kill();
      await world.sleep(2000);
      await restart(stage, [late!]);
      for (const preferred of [late!.name, chosen!.name]) {
        await api(operator.admin, 'STREAM.LEADER.STEPDOWN.CHOSEN', { placement: { preferred } });
        await membersOf(stage, 'CHOSEN', ([leader]) => leader === preferred);
      }
      assert.ok(!(await leaders()).includes(late!.name));
      const load = async (periods: number): Promise<void> => {
        for (let round = 0; round < (periods * BALANCING_PERIOD_MS) / 200; round++) {
          await world.sleep(200);
          for (const name of streams) assert.match((await operator.admin.request(name, 'x'))!.payload, /"seq":[1-9]/);
        }
      };
      await load(6);
      const balanced = await leaders();
      assert.deepEqual([new Set(balanced).size, balanced.at(-1)], [3, chosen!.name]);
      await load(3);
      assert.deepEqual(await leaders(), balanced);
    }),
);
