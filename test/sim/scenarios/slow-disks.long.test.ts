/** Tests that no fixed number assumes a fast or a large disk. */
import assert from 'node:assert/strict';
import { addStream, api, settledMembers, streamInfo } from '../clients/jetstream.ts';
import { DutyOperator } from '../disasters/duty-operator.ts';
import { createStream, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';
import type { World } from '../world.ts';

const SYNC_MS = 2000;
const STEP_MS = 300_000;

type Step = <T>(what: string, attempt: () => Promise<T | undefined | false>) => Promise<T>;

function onSlowDisks(
  title: string,
  syncsMs: readonly number[],
  script: (stage: Stage, step: Step) => Promise<void>,
): void {
  const prepare = (world: World): void => {
    for (const [at, node] of world.nodes.entries()) node.volume.syncMs = syncsMs[at]!;
  };
  scenario(title, { nodes: 3, prepare, patienceMs: STEP_MS }, (stage) =>
    script(stage, (what, attempt) => stage.world.within(STEP_MS, what, attempt, 1000)),
  );
}

onSlowDisks('a cluster forms although one disk is far slower, and the log names it', [1, 1, SYNC_MS], ({ world }) => {
  assert.ok(world.node('n1').logged.has('meta.foundingDelayed'));
  return Promise.resolve();
});

onSlowDisks(
  'a cluster on slow disks creates, moves, elects and is rescued',
  [SYNC_MS, SYNC_MS, SYNC_MS],
  async (stage, step) => {
    const { world, operator } = stage;
    const { admin } = operator;
    const store = (stream: string): Promise<unknown> =>
      step(`${stream} stores`, async () =>
        (await admin.request(stream, 'x', { timeoutMs: 20_000 }))?.payload.includes('"seq"'),
      );
    await step('ONE is created', () => addStream(admin, 'ONE', {}));
    await step('THREE is created', () => addStream(admin, 'THREE', { num_replicas: 3 }));
    await store('ONE');

    const [peer] = await step('ONE is settled', () => settledMembers(admin, 'ONE'));
    await api(admin, 'STREAM.PEER.REMOVE.ONE', { peer });
    await step('ONE has moved', async () => (await settledMembers(admin, 'ONE'))?.includes(peer!) === false);
    assert.ok((await step('ONE answers', () => streamInfo(admin, 'ONE'))).state.messages > 0);

    const leader = world.node(
      await step('THREE has a leader', async () => (await streamInfo(admin, 'THREE'))?.cluster?.leader),
    );
    const terms = new Set<unknown>();
    for (const node of world.nodes) {
      node.onLog = (event, { stream, term }) => event === 'group.leader' && stream === 'THREE' && terms.add(term);
    }
    leader.kill();
    await store('THREE');
    assert.ok(terms.size <= 3, `the election took the terms ${[...terms].join(', ')}`);
    leader.start();
    await step('all are healthy', () => operator.areHealthy());

    const duty = new DutyOperator(stage);
    const [kept, ...lost] = world.nodes;
    for (const node of lost) {
      node.cutPower();
      duty.gone.add(node);
    }
    await world.sleep(20_000);
    const report = await duty.rescue(kept!);
    if (typeof report === 'string') assert.fail(report);
    assert.equal(report.streams.find(({ stream }) => stream === 'THREE')?.state, 'serves');
    await store('THREE');
  },
);

scenario(
  'a server warns of streams that its disk can not keep, and names the size that fits',
  { nodes: 1 },
  async (stage) => {
    const warnings: string[] = [];
    stage.world.nodes[0]!.onLog = (event, { msg }) => event === 'disk.tooSmall' && warnings.push(String(msg));
    assert.ok(stage.world.nodes[0]!.logged.has('disk.tooSmall'), 'max_file_store is larger than the volume');
    for (const mebibytes of [5, 50]) {
      await createStream(stage, `S${mebibytes}`, { max_bytes: mebibytes * 2 ** 20 });
      await stage.world.sleep(5000);
    }
    assert.equal(warnings.length, 1);
    assert.match(warnings[0]!, /can keep \d+ MiB of messages, which is less than the max_bytes .* \(55 MiB\)/);
  },
);
