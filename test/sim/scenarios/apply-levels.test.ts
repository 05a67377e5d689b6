/** Tests the cluster's stored apply level: when it rises, what holds it, and that outages and rescues keep it. */
import assert from 'node:assert/strict';
import type { CatalogueState } from '../../../src/cluster/catalogue/catalogue-state.ts';
import type { LevelStatus } from '../../../src/cluster/index.ts';
import type { RunningNode } from '../../../src/node/assembly/planned-stop.ts';
import { APPLY_LEVEL, OLDEST_PEER_LEVEL } from '../../../src/stream/apply-level.ts';
import { entryLevel } from '../../../src/stream/entries/entry-format.ts';
import { api } from '../clients/jetstream.ts';
import { runCommand, urlOf } from '../commands/simulated-tool.ts';
import { COMMAND, Day, LONG_MS } from '../disasters/day.ts';
import { privateOf } from '../probed.ts';
import { chooseReleases, withHold, withoutHold } from '../rare/trial-period.ts';
import { createStream, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';
import type { World } from '../world.ts';

const [OLD, NEW] = [OLDEST_PEER_LEVEL, APPLY_LEVEL];

/** The nodes that run the last release, and the level of each stream's last entry. */
class Upgrade {
  readonly old: Set<string>;
  readonly levels = new Map<string, number>();

  constructor(world: World, old: readonly string[]) {
    this.old = new Set(old);
    chooseReleases(world, ({ name }) => this.old.has(name));
    for (const node of world.nodes) {
      node.wrapFactories((inner) => ({
        ...inner,
        createStream: (options) => {
          const stream = inner.createStream(options);
          const apply = stream.apply.bind(stream);
          stream.apply = (entries) => {
            for (const { body } of entries) this.levels.set(options.config.name, entryLevel(body));
            return apply(entries);
          };
          return stream;
        },
      }));
    }
  }

  /** Restarts the node with that release. */
  switch(node: ServerNode, release: 'old' | 'new'): void {
    node.kill();
    if (release === 'old') this.old.add(node.name);
    else this.old.delete(node.name);
    node.start();
  }

  async levelOfNextEntry(day: Day, stream: string): Promise<number | undefined> {
    await day.fill(stream, 1);
    return this.levels.get(stream);
  }
}

function upgrade(
  title: string,
  { nodes = 3, old }: { readonly nodes?: number; readonly old: readonly string[] },
  script: (day: Day, upgrade: Upgrade) => Promise<void>,
): void {
  let played: Upgrade;
  const prepare = (world: World): void => void (played = new Upgrade(world, old));
  scenario(title, { nodes, prepare, isTestOnly: true }, (stage) => script(new Day(stage), played));
}

const ALL_OLD = { old: ['n1', 'n2', 'n3'] };
const statusOf = (node: ServerNode): LevelStatus | undefined => node.server?.monitored.sources.applyLevel();

/** Waits until the node reports this level, held by these nodes, written as `name reason`. */
async function expectLevel(stage: Stage, node: ServerNode, level: number, ...holders: string[]): Promise<void> {
  const shown = (): string => {
    const status = statusOf(node);
    return [status?.level, ...(status?.holders ?? []).map((each) => `${each.node} ${each.reason}`)].join();
  };
  const expected = [level, ...holders].join();
  await stage.eventually(
    () => `${node.name} reports ${expected}, not ${shown()}`,
    () => shown() === expected,
  );
}

upgrade(
  'a stream that is created while a node has been down since the start has the newest level',
  { old: [] },
  async (day, played) => {
    const [first, second] = day.nodes;
    day.cutPower();
    day.start([first, second]);
    await createStream(day.stage, 'S', { num_replicas: 2 });
    assert.equal(await played.levelOfNextEntry(day, 'S'), NEW);
  },
);

upgrade('the level rises with the last node, and not while that is down', ALL_OLD, async (day, played) => {
  const { stage, nodes } = day;
  const [first, second, last] = nodes;
  await day.create('S', 1);
  for (const node of [first, second]) played.switch(node, 'new');
  await expectLevel(stage, first, OLD, 'n3 older');
  await day.healthy();
  const { stdout } = await runCommand(stage.world, `server check --server ${urlOf(stage.world, 'operator', first)}`);
  assert.match(stdout, /apply level +warning +\d+; held below \d+, because .*n3 runs an older version/);
  day.cutPower();
  day.start([first, second]);
  await expectLevel(stage, first, OLD, 'n3 down');
  assert.equal(await played.levelOfNextEntry(day, 'S'), OLD);
  played.switch(last, 'new');
  for (const node of nodes) await expectLevel(stage, node, NEW);
  assert.equal(await played.levelOfNextEntry(day, 'S'), NEW);
});

upgrade(
  'a cluster is held at its level through outages and a rescue, goes back, and is let go',
  ALL_OLD,
  async (day, played) => {
    const { stage, nodes } = day;
    const [first, second, holder] = nodes;
    const switchAll = async (release: 'old' | 'new'): Promise<void> => {
      for (const node of nodes) {
        played.switch(node, release);
        await day.fill('S', 5);
        await day.healthy();
      }
    };
    const loseTwoDisks = async (): Promise<void> => {
      day.cutPower();
      day.empty([first, second]);
      day.start();
      await day.healthSays(holder, COMMAND);
      await day.rescue(holder);
      await day.healthy();
    };
    await day.create('S', 5);
    holder.reload(withHold);
    await switchAll('new');
    await expectLevel(stage, first, OLD, 'n3 setting');

    day.cutPower();
    day.start([first, second]);
    await stage.world.sleep(LONG_MS);
    await expectLevel(stage, first, OLD, 'n3 down');
    holder.start();
    await day.healthy();
    await loseTwoDisks();
    await expectLevel(stage, first, OLD, 'n3 setting');

    await switchAll('old');
    await switchAll('new');
    assert.equal(await played.levelOfNextEntry(day, 'S'), OLD);
    holder.reload(withoutHold);
    for (const node of nodes) await expectLevel(stage, node, NEW);

    // The hold can't lower the level, and so shows whether the rescue has kept it.
    holder.reload(withHold);
    await loseTwoDisks();
    for (const node of nodes) await expectLevel(stage, node, NEW);
    assert.deepEqual([await played.levelOfNextEntry(day, 'S'), await day.count('S')], [NEW, 52]);
  },
);

upgrade('a removed node does not hold the level, and is refused until it is upgraded', ALL_OLD, async (day, played) => {
  const { stage, nodes } = day;
  const [first, second, removed] = nodes;
  await day.create('S', 5);
  for (const node of [first, second]) played.switch(node, 'new');
  removed.kill();
  await stage.eventually('n3 is removed', () => api(stage.operator.system, 'SERVER.REMOVE', { peer: removed.name }));
  await expectLevel(stage, first, NEW);
  removed.start();
  await day.healthSays(removed, /n3 advertises version \S+, which is too old.* the cluster has reached level 11/);
  await day.fill('S', 5, stage.client('admin', { node: first, stays: true }));
  played.switch(removed, 'new');
  await expectLevel(stage, removed, NEW);
});

upgrade(
  'a single server is held at its level, and let go by a reload',
  { nodes: 1, old: ['n1'] },
  async (day, played) => {
    const [node] = day.nodes;
    await createStream(day.stage, 'S');
    node.reload(withHold);
    for (const release of ['new', 'old', 'new'] as const) {
      played.switch(node, release);
      assert.equal(await played.levelOfNextEntry(day, 'S'), OLD);
    }
    await expectLevel(day.stage, node, OLD, 'n1 setting');
    node.reload(withoutHold);
    await expectLevel(day.stage, node, NEW);
    assert.equal(await played.levelOfNextEntry(day, 'S'), NEW);
  },
);

for (const nodes of [1, 3]) {
  const prepare = (world: World): void => {
    for (const node of world.nodes) node.reload(withHold);
  };
  scenario(
    `a new cluster of ${nodes} starts at the newest level, although it is held`,
    { nodes, prepare, isTestOnly: true },
    async (stage) => {
      for (const node of stage.world.nodes) await expectLevel(stage, node, NEW);
    },
  );
}

for (const nodes of [1, 3]) {
  upgrade(
    `a cluster of ${nodes} stores its level although its release knows only one`,
    { nodes, old: ALL_OLD.old },
    async ({ stage }) => {
      for (const node of stage.world.nodes) {
        const { catalogue } = (privateOf(node.server!, '#node') as RunningNode).cluster;
        await stage.eventually('the level is stored', () => (catalogue as unknown as CatalogueState).level === OLD);
      }
    },
  );
}
