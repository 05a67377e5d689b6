/** Tests that known damage is mended at once and by ranges, and that a node is healthy only afterwards. */
import assert from 'node:assert/strict';
import { THIRD_TIER } from '../../harness/seeds.ts';
import { settledMembers } from '../clients/jetstream.ts';
import { Directory, type File } from '../machine/volume.ts';
import { contentOf, createStream, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

const MESSAGES = 300;
/** Without the scrubber, only the start can notice the damage. */
const OPTIONS = {
  nodes: 3,
  jetstream: 'scrub_interval: 0s',
  inspected: { afterEntries: 20, trailingEntries: 4, packBytes: 4096 },
  isTestOnly: true,
};

type Nodes = [leader: ServerNode, ServerNode, ServerNode];

async function stop(stage: Stage, node: ServerNode): Promise<void> {
  node.beginStop('stop');
  await stage.eventually(`${node.name} has stopped`, () => !node.isRunning);
}

/** Fills a stream, and restarts each node, so that the messages are in a closed segment. */
async function fill(stage: Stage): Promise<Nodes> {
  const { world, operator } = stage;
  await createStream(stage, 'S', { num_replicas: 3 });
  for (let seq = 1; seq <= MESSAGES; seq++) await operator.admin.request('S', `payload ${seq} `.padEnd(2000, '.'));
  for (const node of world.nodes) {
    await stop(stage, node);
    node.start();
    await stage.healthy();
  }
  const names = await stage.eventually('S is settled', () => settledMembers(operator.admin, 'S'));
  return names.map((name) => world.node(name)) as Nodes;
}

function segmentsOf(directory: Directory): { readonly home: Directory; readonly name: string; readonly file: File }[] {
  return [...directory.names].flatMap(([name, file]) => {
    if (file instanceof Directory) return segmentsOf(file);
    return name.endsWith('.log') ? [{ home: directory, name, file }] : [];
  });
}

/** Cuts off the segment with the 200th message before that one, or removes it. */
function cut({ volume }: ServerNode, how: 'short' | 'missing'): void {
  volume.isDamaged = true;
  for (const { home, name, file } of segmentsOf(volume.root)) {
    const at = file.content().indexOf('payload 200 ');
    if (at < 0) continue;
    if (how === 'missing') home.names.delete(name);
    else file.truncate(at);
    file.beginSync()();
    home.sync();
  }
}

function lacking({ volume }: ServerNode): number[] {
  const files = segmentsOf(volume.root).map(({ file }) => file.content());
  const seqs = Array.from({ length: MESSAGES }, (_, at) => at + 1);
  return seqs.filter((seq) => !files.some((content) => content.includes(`payload ${seq} `)));
}

for (const how of ['short', 'missing'] as const) {
  scenario(
    `a node that starts with a ${how} segment is healthy only when it has mended that`,
    { ...OPTIONS, ...(how === 'missing' && THIRD_TIER) },
    async (stage) => {
      const [, , node] = await fill(stage);
      await stop(stage, node);
      cut(node, how);
      assert.ok(lacking(node).length > 20);
      const events: string[] = [];
      node.onLog = (event) => /^(record|storage)\./.test(event) && events.push(event);
      node.start();
      await stage.world.within(3000, 'the node is healthy', () => stage.operator.areHealthy([node]));
      assert.deepEqual(lacking(node), []);
      await stage.world.sleep(2000);
      assert.deepEqual(events.slice(0, 2), ['storage.fileCut', 'record.damaged']);
      assert.ok(events.length <= 5 && events.at(-1) === 'record.repaired', events.join());

      await stop(stage, node);
      events.length = 0;
      node.start();
      await stage.healthy();
      assert.deepEqual(events, []);
    },
  );
}

scenario(
  'nodes that lack the same data do not wait for each other, and mend it when its holder is back',
  { ...OPTIONS, ...THIRD_TIER },
  async (stage) => {
    const [holder, ...damaged] = await fill(stage);
    for (const node of [holder, ...damaged]) await stop(stage, node);
    for (const node of damaged) {
      cut(node, 'short');
      node.start();
    }
    await stage.world.within(8000, 'both are healthy', () => stage.operator.areHealthy(damaged));
    assert.ok(damaged.every((node) => lacking(node).includes(200) && !node.logged.has('messages.lost')));
    holder.start();
    await stage.eventually('the holder is healthy', () => stage.operator.areHealthy([holder]));
    await stage.healthy();
    assert.deepEqual(damaged.map(lacking), [[], []]);
  },
);

scenario(
  'a leader with a short segment refills a node in one copy, with the help of the third',
  { ...OPTIONS, ...THIRD_TIER },
  async (stage) => {
    const { world } = stage;
    const [leader, , emptied] = await fill(stage);
    emptied.kill();
    emptied.replaceDisk();
    // While the node runs, so that only the copy notices.
    await world.sleep(12_000);
    cut(leader, 'short');
    emptied.start();
    await world.within(3000, 'the new replica is healthy', () => stage.operator.areHealthy([emptied]));
    assert.deepEqual(lacking(emptied), []);
    assert.ok(leader.logged.has('record.damaged') && !leader.logged.has('snapshot.unreadable'));
    assert.equal((await contentOf(stage, 'S', MESSAGES)).length, MESSAGES);
  },
);
