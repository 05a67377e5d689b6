/** Tests the first moments of a stream whose nodes learn of it at different times. */
import assert from 'node:assert/strict';
import { META_GROUP } from '../../../src/raft/index.ts';
import { api, outcomeOf } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';

/** Enough for every pair of nodes to share several. */
const STREAMS = 9;
const CATALOGUE_DELAY_MS = 30;
/** Less than a heartbeat. */
const PROMPT_MS = 20;

scenario(
  "a replica that opens after its leader's first entry has come waits for no heartbeat",
  { nodes: 3, inspected: {} },
  async (stage) => {
    const { world, inspector } = stage;
    const { processes } = inspector;
    const metaLeader = processes.find(({ host }) => host.group(META_GROUP)!.status.role === 'leader')!;
    const replicas = () => processes.flatMap(({ host }) => [...host.groups()]).filter(({ id }) => id !== META_GROUP);
    const allKnowLeaders = (): boolean => replicas().every(({ status }) => status.leader !== undefined);

    for (const late of processes.filter((each) => each !== metaLeader)) {
      const path = world.network.path(metaLeader.process.host, late.process.host);
      path.extraDelayMs = CATALOGUE_DELAY_MS;
      for (let left = STREAMS; left > 0; left--) {
        const before = replicas().length;
        const creation = createStream(stage, `S${before}`, { num_replicas: 2 });
        await world.within(5000, 'both replicas are open', () => replicas().length === before + 2, 1);
        await world.within(PROMPT_MS, 'both replicas know their leader', allKnowLeaders, 1);
        await creation;
      }
      path.extraDelayMs = 0;
    }
  },
);

scenario(
  'a client can publish to new subjects at once, although its node hears of the commit after the answer',
  { nodes: 3, inspected: {} },
  async (stage) => {
    const { process } = stage.inspector.processes.find(({ host }) => host.group(META_GROUP)!.status.role === 'leader')!;
    const node = stage.world.nodes.find(({ host }) => host !== process.host)!;
    const client = stage.client('creator', { node, stays: true });
    await client.connected();
    // The commit index waits behind the packet with the entry, whereas the answer takes another link.
    process.turnMs = CATALOGUE_DELAY_MS;
    for (let number = 0; number < 3 * STREAMS; number++) {
      for (const call of ['CREATE', 'UPDATE']) {
        const [name, subject] = [`S${number}`, `${call}.${number}`];
        await api(client, `STREAM.${call}.${name}`, { name, subjects: [subject] });
        assert.equal(outcomeOf(await client.request(subject, 'x')).kind, 'done', subject);
      }
    }
  },
);

scenario(
  'a far node captures the subjects of a new or edited stream once its call is answered',
  { nodes: 3, inspected: {} },
  async (stage) => {
    const { world, inspector } = stage;
    const leader = world.node(inspector.processes[0]!.host.group(META_GROUP)!.status.leader!);
    const far = world.nodes.find((node) => node !== leader)!;
    const [near, other] = [leader, far].map((node) => stage.client('user', { node, stays: true }));
    await Promise.all([near!.connected(), other!.connected()]);
    world.network.path(leader.host, far.host).extraDelayMs = 2 * CATALOGUE_DELAY_MS;
    for (let number = 0; number < STREAMS; number++) {
      for (const call of ['CREATE', 'UPDATE']) {
        const [name, subject] = [`S${number}`, `${call}.${number}`];
        assert.ok(await api(near!, `STREAM.${call}.${name}`, { name, subjects: [subject] }));
        assert.equal(outcomeOf(await other!.request(subject, 'x')).kind, 'done', subject);
      }
    }
  },
);

scenario(
  'a change of the catalogue waits for no heartbeat, and succeeds beside a frozen node',
  { nodes: 3, inspected: {}, isTestOnly: true },
  async (stage) => {
    const { world, inspector } = stage;
    const leader = world.node(inspector.processes[0]!.host.group(META_GROUP)!.status.leader!);
    const client = stage.client('user', { node: leader, stays: true });
    await client.connected();
    const takesMs = async (call: string, body?: object): Promise<number> => {
      const startMs = world.nowMs;
      assert.ok(await api(client, `STREAM.${call}`, body), call);
      return world.nowMs - startMs;
    };
    for (let number = 0; number < STREAMS; number++) {
      assert.ok((await takesMs(`CREATE.S${number}`, { name: `S${number}` })) < 2 * PROMPT_MS);
      assert.ok((await takesMs(`DELETE.S${number}`)) < 2 * PROMPT_MS);
    }
    await takesMs('CREATE.S', { name: 'S', num_replicas: 3 });
    const leading = (await api<{ cluster: { leader: string } }>(client, 'STREAM.INFO.S'))!.cluster.leader;
    world.nodes.find((node) => node !== leader && node.name !== leading)!.freeze(10_000);
    await takesMs('UPDATE.S', { name: 'S', num_replicas: 3, max_msgs: 1 });
    await world.sleep(1000);
    assert.ok((await takesMs('CREATE.T', { name: 'T' })) < 2 * PROMPT_MS);
    assert.ok((await takesMs('DELETE.S')) < 2 * PROMPT_MS);
  },
);
