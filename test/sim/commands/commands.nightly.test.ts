/**
 * Kills each command that changes a cluster in several steps, after every one of its requests in turn, while clients
 * work. The command is then repeated on a machine that has only the user's backup.
 *
 * Without a seed it tries every eighth request, and with one, such as `SIM_SEED=2`, every request. `TOOL_COMMIT` takes
 * the tool of another commit.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Client } from '../clients/client.ts';
import {
  addConsumer,
  addStream,
  api,
  type ConsumerInfo,
  fetch,
  readStream,
  streamInfo,
  storedPayloads,
} from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';
import { Crew, killedAtEachRequest, Trial } from './killed-command.ts';
import { runCommand, urlOf } from './simulated-tool.ts';

const CONFIGS = { LOG: { num_replicas: 3 }, JOBS: { num_replicas: 3, retention: 'workqueue' } } as const;
const WORKER = { ack_wait: 1e9 };
const USERS_PAUSE = '2040-01-01T00:00:00Z';

/** Creates LOG and JOBS, each with a consumer and three messages. A user has paused that of LOG. */
async function furnish(stage: Stage, crew: Crew, client: Client): Promise<void> {
  for (const [name, config] of Object.entries(CONFIGS)) {
    await createStream(stage, name, config, client);
    await crew.fill(client, name, 3);
  }
  assert.ok(await addConsumer(client, 'JOBS.worker', WORKER));
  assert.ok(await addConsumer(client, 'LOG.paused', { pause_until: USERS_PAUSE }));
}

async function payloadsOf(stage: Stage, stream: string): Promise<string[]> {
  const read = await stage.eventually(`${stream} is read`, () => readStream(stage.world, stage.operator.admin, stream));
  return read.map(({ payload }) => payload);
}

/** Nothing is missing or doubled, both streams serve as before, and no command has left anything behind. */
async function assertWhole(trial: Trial, crew: Crew): Promise<void> {
  const { admin } = trial.stage.operator;
  await crew.stop('publishing');
  for (const name of Object.keys(CONFIGS)) await crew.fill(admin, name, 1);
  await crew.finishJobs('JOBS');
  crew.assertHasAll('LOG', await payloadsOf(trial.stage, 'LOG'));
  assert.equal((await api<ConsumerInfo>(admin, 'CONSUMER.INFO.LOG.paused'))?.config['pause_until'], USERS_PAUSE);
  assert.doesNotMatch(JSON.stringify(await api(admin, 'STREAM.LIST')), /MERGING|unfinished|closed/);
}

/** If a stream is sealed or held, or a worker is kept waiting although its stream is open, `stream ls` must say so. */
async function assertTold(trial: Trial): Promise<void> {
  const { admin } = trial.stage.operator;
  const streams = JSON.stringify(await api(admin, 'STREAM.LIST'));
  const worker = await api<{ paused?: boolean }>(admin, 'CONSUMER.INFO.JOBS.worker');
  const isStuck = streams.includes('"sealed":true') || (worker?.paused === true && !streams.includes('CLOSED.JOBS'));
  const isStill = async (): Promise<boolean> => JSON.stringify(await api(admin, 'STREAM.LIST')) === streams;
  if (isStuck && !(await trial.run('stream ls')).includes('is unfinished')) assert.ok(!(await isStill()));
}

async function backUpAndLose(trial: Trial, crew: Crew): Promise<string> {
  const { admin } = trial.stage.operator;
  const backups = trial.directory();
  await furnish(trial.stage, crew, admin);
  await trial.run(`server backup ${backups}`);
  for (const name of Object.keys(CONFIGS)) assert.ok(await api(admin, `STREAM.DELETE.${name}`));
  return backups;
}

killedAtEachRequest('a restore, while publishers wait for their streams', async (trial) => {
  const [crew, program] = [new Crew(trial.stage), trial.stage.client('program')];
  const backups = await backUpAndLose(trial, crew);
  for (const name of Object.keys(CONFIGS)) crew.keepPublishing([program], name);
  crew.keepWorking(program, 'JOBS.worker');
  await trial.kill(`server restore ${trial.directory(backups)}`);
  await trial.run(`server restore ${trial.directory(backups)} --merge`);
  await assertWhole(trial, crew);
});

killedAtEachRequest('a merge, while programs create their streams again', async (trial) => {
  const [crew, program] = [new Crew(trial.stage), trial.stage.client('program')];
  const backups = await backUpAndLose(trial, crew);
  for (const [name, config] of Object.entries(CONFIGS)) {
    const declare = async (): Promise<unknown> =>
      (await addStream(program, name, config)) && name === 'JOBS' && addConsumer(program, 'JOBS.worker', WORKER);
    await declare();
    await crew.fill(program, name, 9);
    crew.keepPublishing([program], name, declare);
  }
  crew.keepWorking(program, 'JOBS.worker');
  await trial.killAndRepeat(
    () => `server restore ${trial.directory(backups)} --merge`,
    () => assertTold(trial),
  );
  await assertWhole(trial, crew);
});

killedAtEachRequest('a restore of an interest stream, its source and a mirror, all created again', async (trial) => {
  const { world, operator } = trial.stage;
  const [crew, backups, { admin }] = [new Crew(trial.stage), trial.directory(), operator];
  const work = { subjects: [], sources: [{ name: 'EVENTS' }], max_msgs: 2, discard: 'new' };
  const configs = { EVENTS: { retention: 'interest' }, WORK: work, COPY: { subjects: [], mirror: { name: 'WORK' } } };
  const declare = async (): Promise<void> => {
    for (const [name, config] of Object.entries(configs)) assert.ok(await addStream(admin, name, config));
    await world.sleep(3000);
  };
  await declare();
  await crew.fill(admin, 'EVENTS', 5);
  await world.sleep(3000);
  await trial.run(`server backup ${backups}`);
  for (const name of Object.keys(configs)) assert.ok(await api(admin, `STREAM.DELETE.${name}`));
  await declare();
  await trial.kill(`server restore ${backups}`);
  await trial.run(`server restore ${backups} --merge`);
  await trial.run('stream edit WORK --max-msgs 100');
  await world.sleep(30_000);
  assert.equal(new Set(await storedPayloads(admin, 'COPY')).size, 5);
});

killedAtEachRequest('a merge into the original, of a backup that names no identity', async (trial) => {
  const [crew, { admin }] = [new Crew(trial.stage), trial.stage.operator];
  const backup = trial.directory();
  await furnish(trial.stage, crew, admin);
  await trial.run(`stream backup LOG ${backup} --consumers`);
  // Version 0.4 has written what was set aside like this, and other tools write no more.
  const file = join(backup, 'backup.json');
  const { config, state } = JSON.parse(readFileSync(file, 'utf8')) as Record<string, unknown>;
  writeFileSync(file, JSON.stringify({ config, state }));
  crew.keepPublishing([admin], 'LOG');
  crew.keepWorking(admin, 'JOBS.worker');
  await trial.kill(`stream restore ${backup} --merge`);
  await assert.rejects(
    trial.run(`stream restore ${trial.directory(backup)} --merge`),
    /To have both: .* --name LOG_OLD/,
  );
  await assertWhole(trial, crew);
});

killedAtEachRequest('a backup that adds to its chains', async (trial) => {
  const [crew, { admin }] = [new Crew(trial.stage), trial.stage.operator];
  const backups = trial.directory();
  await furnish(trial.stage, crew, admin);
  await trial.run(`server backup ${backups}`);
  crew.keepPublishing([admin], 'LOG');
  crew.keepWorking(admin, 'JOBS.worker');
  await trial.kill(`server backup ${backups}`);
  await trial.run(`server restore ${backups} --dry-run`);
  await crew.stop('publishing');
  await trial.run(`server backup ${backups}`);
  assert.ok(await api(admin, 'STREAM.DELETE.LOG'));
  await trial.run(`stream restore ${backups}/LOG`);
  await assertWhole(trial, crew);
});

killedAtEachRequest('an import that switches, while clients use both sides', async (trial) => {
  const { stage } = trial;
  // Each message costs the import some requests, so its clients are slow.
  const crew = new Crew(stage, 150);
  const sides = [stage.client('old', { user: 'other' }), stage.client('new')] as const;
  await furnish(stage, crew, sides[0]);
  // It can't be a mirror, and so comes in one piece.
  await createStream(stage, 'WHOLE', { allow_msg_schedules: true }, sides[0]);
  await crew.fill(sides[0], 'WHOLE', 1);
  for (const name of Object.keys(CONFIGS)) crew.keepPublishing(sides, name);
  for (const side of sides) crew.keepWorking(side, 'JOBS.worker');
  await trial.killAndRepeat(
    () => `import --from ${urlOf(stage.world, 'other')} --switch`,
    () => assertTold(trial),
  );
  await assertWhole(trial, crew);
  crew.assertHasAll('WHOLE', await payloadsOf(stage, 'WHOLE'));
  assert.equal(await crew.publish(sides[0], 'LOG'), false);
});

killedAtEachRequest('an import that switches, and is overtaken by a second one', async (trial) => {
  const { stage } = trial;
  const [crew, old] = [new Crew(stage), stage.client('old', { user: 'other' })];
  await furnish(stage, crew, old);
  await createStream(stage, 'NEWS', { retention: 'interest' }, old);
  assert.ok(await addConsumer(old, 'NEWS.reader', {}));
  await crew.fill(old, 'NEWS', 3);
  crew.keepWorking(stage.client('new'), 'JOBS.worker');
  await trial.overtake(() => `import --from ${urlOf(stage.world, 'other')} --switch`);
  await assertWhole(trial, crew);
  assert.equal((await api<ConsumerInfo>(stage.operator.admin, 'CONSUMER.INFO.NEWS.reader'))?.num_pending, 3);
  for (const name of ['LOG', 'JOBS', 'NEWS']) assert.equal(await crew.publish(old, name), false);
});

killedAtEachRequest('a merge that is overtaken by a second one', async (trial) => {
  const [crew, program] = [new Crew(trial.stage), trial.stage.client('program')];
  const backups = await backUpAndLose(trial, crew);
  for (const [name, config] of Object.entries(CONFIGS)) {
    await createStream(trial.stage, name, config, program);
    await crew.fill(program, name, 3);
  }
  assert.ok(await addConsumer(program, 'JOBS.worker', WORKER));
  crew.keepWorking(program, 'JOBS.worker');
  await trial.overtake(() => `server restore ${trial.directory(backups)} --merge`);
  await assertWhole(trial, crew);
});

const ROOM = { nodes: 1, isTestOnly: true } as const;
scenario('a merge that finds its room taken after the trial puts the running stream back', ROOM, async (stage) => {
  const { world, operator } = stage;
  const [{ admin }, trial, crew] = [operator, new Trial(stage, 0), new Crew(stage)];
  const backup = trial.directory();
  await createStream(stage, 'LOG', { max_bytes: 500e6 });
  await crew.fill(admin, 'LOG', 2);
  await trial.run(`stream backup LOG ${backup}`);
  assert.ok(await api(admin, 'STREAM.DELETE.LOG'));
  await createStream(stage, 'LOG', { max_bytes: 100e6, max_age: 1e15, allow_msg_schedules: true });
  assert.ok(await addConsumer(admin, 'LOG.reader', {}));
  await crew.fill(admin, 'LOG', 3);
  const { config } = (await streamInfo(admin, 'LOG'))!;
  const delay = (_: number, head: string): Promise<unknown> | undefined =>
    head.startsWith('HPUB $JS.API.STREAM.UPDATE.LOG') ? createStream(stage, 'GREEDY', { max_bytes: 800e6 }) : undefined;
  const { code, text } = await runCommand(world, `stream restore ${backup} --merge`, { delay });
  assert.deepEqual([code, /insufficient[^]*LOG stays in service/.test(text)], [1, true], text);
  assert.deepEqual((await streamInfo(admin, 'LOG'))?.config, config);
  await crew.fill(admin, 'LOG', 1);
  assert.equal((await fetch(world, admin, { consumer: 'LOG.reader', batch: 9, expiresMs: 100 })).length, 4);
  assert.ok(await api(admin, 'STREAM.DELETE.GREEDY'));
  await trial.run(`stream restore ${backup} --merge`);
  crew.assertHasAll('LOG', await payloadsOf(stage, 'LOG'));
  assert.doesNotMatch(JSON.stringify(await api(admin, 'STREAM.LIST')), /MERGING/);
});

killedAtEachRequest('an import of closed streams from a backup', async (trial) => {
  const { stage } = trial;
  const [crew, program, backups] = [new Crew(stage), stage.client('program'), trial.directory()];
  await furnish(stage, crew, stage.client('old', { user: 'other' }));
  for (const line of ['stream close --all', `account backup ${backups}`])
    await trial.run(`${line} --server ${urlOf(stage.world, 'other')}`);
  for (const name of Object.keys(CONFIGS)) crew.keepPublishing([program], name);
  crew.keepWorking(program, 'JOBS.worker');
  await trial.killAndRepeat(
    () => `import --from ${trial.directory(backups)} --map-account OTHER=APP`,
    () => assertTold(trial),
  );
  await assertWhole(trial, crew);
});

for (const killed of ['close', 'reopen']) {
  killedAtEachRequest(`stream ${killed}`, async (trial) => {
    const [crew, program] = [new Crew(trial.stage), trial.stage.client('program')];
    await furnish(trial.stage, crew, program);
    for (const name of Object.keys(CONFIGS)) crew.keepPublishing([program], name);
    crew.keepWorking(program, 'JOBS.worker');
    for (const verb of ['close', 'reopen']) {
      const line = (): string => `stream ${verb} --all`;
      await (verb === killed ? trial.killAndRepeat(line, () => assertTold(trial)) : trial.run(line()));
      if (verb === 'close') assert.equal(await crew.publish(program, 'JOBS'), false);
    }
    await assertWhole(trial, crew);
  });
}

killedAtEachRequest('a redrive, while a worker takes the jobs', async (trial) => {
  const { stage } = trial;
  const [crew, { admin }, letters] = [new Crew(stage), stage.operator, 600];
  const metadata = { 'millrace.accept_dead_letters': 'true' };
  await createStream(stage, 'DEAD', { subjects: ['dead.>'], num_replicas: 3, metadata });
  await createStream(stage, 'JOBS', CONFIGS.JOBS);
  assert.ok(await addConsumer(admin, 'JOBS.worker', { metadata: { 'millrace.dead_letter': 'dead' } }));
  await Promise.all(Array.from({ length: letters }, () => crew.publish(admin, 'JOBS')));
  const jobs = await fetch(stage.world, admin, { consumer: 'JOBS.worker', batch: letters, expiresMs: 1000 });
  for (const { reply } of jobs) admin.publish(reply, '+TERM');
  const held = async (name: string): Promise<number | undefined> => (await streamInfo(admin, name))?.state.messages;
  await stage.eventually('the letters', async () => (await held('DEAD')) === letters && (await held('JOBS')) === 0);
  // A call works for half a second, so on slow links the command needs several.
  stage.world.network.delayMs = 100;
  crew.keepWorking(admin, 'JOBS.worker');
  await trial.killAndRepeat(() => 'consumer redrive JOBS worker');
  stage.world.network.delayMs = 0.2;
  // With its own pauses, the worker needs about 15 s for all jobs, which is too close to the patience of a single wait.
  await stage.eventually('half of the jobs', async () => ((await held('JOBS')) ?? letters) <= letters / 2);
  await crew.finishJobs('JOBS');
  assert.deepEqual([await held('DEAD'), (await streamInfo(admin, 'JOBS'))?.state.last_seq], [0, 2 * letters]);
});
