/** Purges of many steps, during which clients read, or the leader changes. */
import assert from 'node:assert/strict';
import { api, streamInfo } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import type { World } from '../world.ts';

const MESSAGES = 120;

function takeSmallSteps(world: World): void {
  for (const node of world.nodes) {
    node.wrapFactories((inner) => ({
      ...inner,
      createStream: (options) => inner.createStream({ ...options, purgeStep: 1 }),
    }));
  }
}

scenario(
  'a purge counts all its messages although its leader steps down',
  { nodes: 3, prepare: takeSmallSteps, isTestOnly: true },
  async (stage) => {
    const { admin } = stage.operator;
    const client = stage.client('purger');
    await createStream(stage, 'S', { num_replicas: 3 });
    await Promise.all(Array.from({ length: MESSAGES }, () => admin.request('S', '')));
    const left = async (): Promise<number> => (await streamInfo(admin, 'S'))!.state.messages;
    const purge = api<{ purged: number }>(client, 'STREAM.PURGE.S', { filter: 'S' });
    while ((await left()) > MESSAGES - 2);
    assert.ok(await api(admin, 'STREAM.LEADER.STEPDOWN.S'));
    assert.ok((await left()) > 0, 'the purge has ended before the step-down');
    assert.equal((await purge)?.purged, MESSAGES);
  },
);

scenario(
  'every kind of get passes over the messages of a purge that has begun',
  { nodes: 1, prepare: takeSmallSteps, isTestOnly: true },
  async (stage) => {
    const { admin } = stage.operator;
    await createStream(stage, 'S', { subjects: ['s.>'], allow_direct: true });
    const olds = () => Promise.all(Array.from({ length: MESSAGES }, () => admin.request('s.old', 'old')));
    await olds();
    await admin.request('s.kept', 'kept');
    await olds();
    const direct = async (get: object | string): Promise<string[]> => {
      const [reply, payloads] = [admin.newInbox(), [] as string[]];
      const stop = admin.subscribe(reply, ({ status, payload }) => payloads.push(status === 0 ? payload : `${status}`));
      if (typeof get === 'string') admin.publish(`$JS.API.DIRECT.GET.S.${get}`, '', { reply });
      else admin.publish('$JS.API.DIRECT.GET.S', JSON.stringify(get), { reply });
      await stage.world.sleep(100);
      stop();
      return payloads;
    };
    stage.world.nodes[0]!.volume.syncMs = 20;
    void api(stage.client('purger'), 'STREAM.PURGE.S', { filter: 's.old' });
    while (await api(admin, 'STREAM.MSG.GET.S', { seq: 1 }));
    const gets: [object | string, string[]][] = [
      ['s.old', ['404']],
      [{ seq: 2 * MESSAGES }, ['404']],
      [{ last_by_subj: 's.>' }, ['kept']],
      [{ next_by_subj: 's.>' }, ['kept']],
      [{ next_by_subj: 's.old' }, ['404']],
      [{ start_time: '2000-01-01T00:00:00Z' }, ['kept']],
      [{ seq: 1, batch: 5 }, ['kept', '204']],
      [{ multi_last: ['s.>'] }, ['kept', '204']],
      [{ multi_last: ['s.>'], up_to_seq: MESSAGES + 5 }, ['kept', '204']],
    ];
    assert.deepEqual(await Promise.all(gets.map(async ([get]) => [get, await direct(get)])), gets);
    assert.ok((await streamInfo(admin, 'S'))!.state.messages > MESSAGES + 1, 'the purge has come too far');
  },
);
