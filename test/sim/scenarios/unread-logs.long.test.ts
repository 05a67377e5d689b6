/** Tests that a slow or failing disk changes nothing that lasts, and that a rescue keeps what it can't read. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { THIRD_TIER } from '../../harness/seeds.ts';
import { api, readStream, streamInfo } from '../clients/jetstream.ts';
import { runCommand, scratch, urlOf } from '../commands/simulated-tool.ts';
import type { Fault } from '../disk-faults/cells.ts';
import { inject, MARK } from '../disk-faults/injection.ts';
import { Volume } from '../machine/volume.ts';
import { contentOf, createStream, restart, scenario } from '../scenario.ts';
import type { ServerNode } from '../server-node.ts';
import type { Stage } from '../stage.ts';

const HIT = 3;
const PAYLOADS = Array.from({ length: 8 }, (_, at) => `${at} `.padEnd(6000, '.') + (at === HIT ? MARK : ''));
const STALL_MS = 300_000;
const CLUSTER = { nodes: 3, isTestOnly: true };
const SINGLE = { nodes: 1, isTestOnly: true };

/** Leaves the messages of S in the Raft log, and nothing for the next start to replay. */
async function fill(stage: Stage, config: object = {}): Promise<void> {
  const { world, operator } = stage;
  await createStream(stage, 'S', { num_replicas: world.nodes.length, ...config });
  for (const payload of PAYLOADS) await operator.admin.request('S', payload);
  await world.sleep(500);
  await restart(stage, world.nodes);
}

function startWith(fault: Fault, nodes: readonly ServerNode[]): void {
  for (const node of nodes) node.kill();
  for (const node of nodes) {
    inject(node.volume, { target: 'tail', fault }, 0);
    node.start();
  }
}

function endFaults({ world }: Stage): void {
  for (const { volume } of world.nodes) volume.readFaults.clear();
}

async function expectNoAdvice({ world, operator }: Stage, forMs: number): Promise<void> {
  for (const endMs = world.nowMs + forMs; world.nowMs < endMs;) {
    await world.sleep(2000);
    if (!(await operator.areHealthy())) assert.doesNotMatch(operator.problem, /rescue/);
  }
}

async function awaitAdvice({ world, operator }: Stage): Promise<void> {
  const isAdvised = async () => !(await operator.areHealthy()) && operator.problem.includes('server rescue');
  await world.within(120_000, 'the rescue is advised', isAdvised, 2000);
}

async function expectAll(stage: Stage): Promise<void> {
  await stage.healthy();
  assert.deepEqual(
    await contentOf(stage, 'S', PAYLOADS.length),
    PAYLOADS.map((payload, at) => [at + 1, payload]),
  );
}

function assertNotLogged({ world }: Stage, events: readonly string[]): void {
  assert.deepEqual(
    events.filter((event) => world.nodes.some(({ logged }) => logged.has(event))),
    [],
  );
}

async function run({ world }: Stage, line: string, user = 'operator'): Promise<string> {
  const { code, text } = await runCommand(world, `${line} --server ${urlOf(world, user)}`);
  assert.equal(code, 0, text);
  return text;
}

/** The payloads in S and in all that is set aside, each once. */
async function keptAnywhere(stage: Stage): Promise<string[]> {
  const { world, operator } = stage;
  const directory = join(scratch, `unread-${world.random.below(2 ** 30)}`);
  await run(stage, `server set-aside backup ${directory}`);
  const streams = ['S'];
  for (const backup of readdirSync(join(directory, 'APP'))) {
    const name = `ASIDE${streams.length}`;
    await run(stage, `stream restore ${join(directory, 'APP', backup)} --name ${name} --subjects ${name}`, 'app');
    streams.push(name);
  }
  const kept = new Set<string>();
  for (const name of streams) {
    const content = await stage.eventually(`${name} is read`, () => readStream(world, operator.admin, name));
    for (const { payload } of content) kept.add(payload);
  }
  return [...kept].sort();
}

/** Makes the old log files worth cleaning, and gives the cleaner time. */
async function makeGarbage(stage: Stage): Promise<void> {
  const { world, operator } = stage;
  await createStream(stage, 'GARBAGE', { num_replicas: world.nodes.length });
  for (let count = 0; count < 40; count++) await operator.admin.request('GARBAGE', 'x'.repeat(500_000));
  await api(operator.admin, 'STREAM.DELETE.GARBAGE');
  await world.sleep(40_000);
}

for (const [who, options] of [
  ['a single server', SINGLE],
  ['all nodes', { ...CLUSTER, ...THIRD_TIER }],
] as const) {
  const slow = { ...options, ...THIRD_TIER };

  scenario(`a start of ${who} waits five minutes for the disk`, slow, async (stage) => {
    await fill(stage);
    startWith('hang', stage.world.nodes);
    await expectNoAdvice(stage, STALL_MS);
    endFaults(stage);
    await expectAll(stage);
    assertNotLogged(stage, ['group.damaged', 'stream.damaged', 'rescue.begun']);
  });

  scenario(`readers of ${who} continue after reads have hung for five minutes`, slow, async (stage) => {
    const { world, operator } = stage;
    await fill(stage);
    for (const node of world.nodes) node.beginStop('stop');
    await stage.eventually('the nodes have stopped', () => world.nodes.every(({ isRunning }) => !isRunning));
    await restart(stage, world.nodes);
    for (const { volume } of world.nodes) volume.readFaults.add({ kind: 'hang', ending: '.log' });
    assert.equal(await api(operator.admin, 'STREAM.MSG.GET.S', { seq: 2 }), undefined);
    await expectNoAdvice(stage, STALL_MS);
    endFaults(stage);
    await expectAll(stage);
    assertNotLogged(stage, ['messages.lost', 'group.damaged', 'rescue.begun']);
  });

  scenario(`a rescue of ${who} keeps what it can't read, until the disk returns it`, slow, async (stage) => {
    const { world } = stage;
    await fill(stage);
    startWith('lasting error', world.nodes);
    await expectNoAdvice(stage, 60_000);
    await awaitAdvice(stage);
    await run(stage, 'server rescue --force');
    await stage.healthy();
    assert.match(await run(stage, 'server set-aside ls'), /1 unreadable record/);
    await restart(stage, world.nodes);
    await makeGarbage(stage);
    endFaults(stage);
    await world.sleep(15_000);
    assert.doesNotMatch(await run(stage, 'server set-aside ls'), /unreadable/);
    assert.deepEqual(await keptAnywhere(stage), PAYLOADS);
  });

  scenario(`a rescue of ${who} reads again what was wrong at the start`, options, async (stage) => {
    await fill(stage);
    startWith('misread', stage.world.nodes);
    await awaitAdvice(stage);
    endFaults(stage);
    await run(stage, 'server rescue --force');
    await expectAll(stage);
    assertNotLogged(stage, ['stream.salvaged', 'stream.setAside']);
  });

  scenario(`the catalogue of ${who} outlasts read errors at the start`, options, async (stage) => {
    const { world } = stage;
    await fill(stage, { description: MARK.padStart(4000, '.') });
    startWith('passing error', world.nodes);
    // A single server does not start meanwhile.
    await (options.nodes === 1 ? world.sleep(500) : expectNoAdvice(stage, 15_000));
    endFaults(stage);
    for (const node of world.nodes) node.start();
    await expectAll(stage);
    assertNotLogged(stage, ['catalogue.salvaged', 'rescue.begun']);
  });
}

scenario('a rescue sets aside the messages behind a record that is damaged everywhere', CLUSTER, async (stage) => {
  await fill(stage);
  startWith('flip', stage.world.nodes);
  await awaitAdvice(stage);
  assert.match(await run(stage, 'server rescue --dry-run'), /S +the longest readable log +n1: 4 messages/);
  await run(stage, 'server rescue --force');
  await stage.healthy();
  assert.deepEqual(await keptAnywhere(stage), PAYLOADS.toSpliced(HIT, 1));
});

scenario('read errors take no vote away, so two nodes elect without the third', CLUSTER, async (stage) => {
  const [away, ...others] = stage.world.nodes;
  await fill(stage);
  away!.kill();
  startWith('passing error', others);
  await stage.world.sleep(8000);
  // One node reads again in the same process, and the other in a new one.
  others[0]!.kill();
  endFaults(stage);
  others[0]!.start();
  await contentOf(stage, 'S', PAYLOADS.length);
  assert.ok(others[1]!.logged.has('group.readAgain'));
  assertNotLogged(stage, ['group.damaged', 'rescue.begun']);
});

scenario(
  'followers that fail to read keep their logs and votes beside a leader that needs them',
  CLUSTER,
  async (stage) => {
    const { world, operator } = stage;
    await fill(stage);
    const { leader } = (await streamInfo(operator.admin, 'S'))!.cluster!;
    for (const node of world.nodes.filter(({ name }) => name !== leader)) {
      startWith('passing error', [node]);
      await world.sleep(1000);
    }
    await expectNoAdvice(stage, 10_000);
    endFaults(stage);
    await expectAll(stage);
    assertNotLogged(stage, ['group.damaged', 'rescue.begun']);
  },
);

for (const [syncsMs, tier] of [
  [[700, 700, 700], {}],
  [[300, 300, 300], THIRD_TIER],
  [[2000, 2000, 2000], THIRD_TIER],
  [[1, 3000, 3000], THIRD_TIER],
] as const) {
  const title = `a new cluster with a late node and syncs of ${syncsMs.join(', ')} ms advises no rescue`;
  scenario(title, { ...CLUSTER, ...tier }, async (stage) => {
    const { world, operator } = stage;
    for (const [at, node] of world.nodes.entries()) {
      node.kill();
      node.volume = new Volume();
      node.volume.syncMs = syncsMs[at]!;
    }
    for (const node of world.nodes.slice(0, 2)) node.start();
    await world.sleep(10_000);
    world.nodes[2]!.start();
    await world.within(STALL_MS, 'the cluster forms', () => operator.areHealthy(), 1000);
    assertNotLogged(stage, ['cluster.cannotElect']);
  });
}

scenario(
  'a node whose read of a log hangs for good at its start gets that log from the leader',
  CLUSTER,
  async (stage) => {
    await fill(stage);
    startWith('hang', stage.world.nodes.slice(2));
    await expectNoAdvice(stage, 15_000);
    await expectAll(stage);
    await stage.eventually('the replicas agree', () => stage.operator.replicasAgree());
  },
);
