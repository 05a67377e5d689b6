/** Tests what a dry run says about the age of a backup, and that each run that it lists can be chosen. */
import assert from 'node:assert/strict';
import type { RunOverview } from '../../../src/tool/backup/run-overview.ts';
import { asBeforeManifests } from '../../tool/backup-stage.ts';
import { scenario } from '../scenario.ts';
import { Shop } from './shop.ts';

interface Row {
  readonly stream: string;
  readonly messages: number;
  readonly run: RunOverview;
}

const CASES = [
  { restore: 'server restore DIR', isOld: false },
  { restore: 'server restore DIR', isOld: true },
  { restore: 'stream restore DIR/S', isOld: false },
];

for (const { restore, isOld } of CASES) {
  const title = `the dry run of "${restore}" dates its run and the others${isOld ? ', without manifests' : ''}`;
  scenario(title, { nodes: 1, isTestOnly: true }, async (stage) => {
    const shop = new Shop(stage);
    const check = async (options = ''): Promise<Row> => {
      const { stdout } = await shop.attempt(`${restore} --dry-run --json${options}`);
      return [JSON.parse(stdout) as Row | Row[]].flat().find(({ stream }) => stream === 'S')!;
    };
    await shop.open({ S: {}, T: {} }, 'first');
    await shop.run('server backup DIR');
    assert.match(await shop.run(`${restore} --dry-run`), /There is no other run/);
    await shop.saveAndLose({ S: {} });
    await shop.open({ S: {} }, 'of another chain');
    await shop.publish('second');
    await shop.saveAndLose({ S: {}, T: {} });
    if (isOld) asBeforeManifests(shop.backups);
    await stage.world.sleep(70_000);

    const { run, messages } = await check();
    assert.deepEqual([messages, run.age_seconds, run.other_runs_total], [3, 70, 2]);
    const [second, first] = run.other_runs;
    const text = await shop.run(`${restore} --dry-run`);
    assert.ok(text.includes(`Checking the run of ${run.time} (1m10s old).`), text);
    assert.ok(
      text.includes(`2 other runs with --at:\n  ${second!.time} (1m25s old)\n  ${first!.time} (1m30s old)\n`),
      text,
    );
    for (const [count, { time }] of [[2, second!] as const, [1, first!] as const]) {
      const chosen = await check(` --at ${time}`);
      assert.deepEqual([chosen.messages, chosen.run.time, chosen.run.other_runs[0]!.time], [count, time, run.time]);
    }
  });
}

scenario('a dry run offers no run from which --keep has deleted a stream', { nodes: 1 }, async (stage) => {
  const shop = new Shop(stage);
  await shop.create({ IDLE: {} });
  await shop.saveAndLose({ S: {} });
  await shop.open({ S: {} }, 'of another chain');
  await shop.run('server backup DIR');
  await shop.publish('second');
  await shop.run('server backup DIR --keep 1s');
  for (const [options, count] of [['', 1] as const, [' --stream S', 1] as const, [' --stream IDLE', 2] as const]) {
    const { stdout } = await shop.attempt(`server restore DIR --dry-run --json${options}`);
    const others = (JSON.parse(stdout) as Row[])[0]!.run.other_runs;
    assert.equal(others.length, count, options);
    for (const { time } of others) await shop.run(`server restore DIR --dry-run --at ${time}${options}`);
  }
});
