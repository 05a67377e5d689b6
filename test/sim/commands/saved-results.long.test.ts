/** Saves a stream while results finish its jobs. After the restore, each job must get exactly one result. */
import assert from 'node:assert/strict';
import { api, type Delivery, NS_PER_MS } from '../clients/jetstream.ts';
import { ResultQueue } from '../clients/results.ts';
import { scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';
import { Trial } from './killed-command.ts';
import { runCommand, urlOf } from './simulated-tool.ts';

const ACK_WAIT_MS = 60_000;
const CONSUMER = { ack_wait: ACK_WAIT_MS * NS_PER_MS };

/** The jobs don't compress, so a transfer has many chunks. Resolves with their deliveries. */
async function busyQueue(stage: Stage, stream: object, count: number, bytes: number) {
  const queue = await ResultQueue.create(stage, 'Q', { jobs: [], stream, consumer: CONSUMER });
  const filler = Array.from({ length: bytes / 4 }, () => stage.random.below(36 ** 4).toString(36)).join('');
  const jobs: Delivery[] = [];
  for (let at = 0; at < count; at++) {
    await queue.publish(`in.${at}`, `job${at} ${filler}`);
    jobs.push(await queue.next());
  }
  return { queue, jobs };
}

const finish = (queue: ResultQueue, job: Delivery) => queue.finish(job, `r${job.subject}`);

async function assertOneResultEach(stage: Stage, queue: ResultQueue, count: number): Promise<void> {
  await stage.world.sleep(ACK_WAIT_MS + 1000);
  for (let jobs; (jobs = await queue.pull(10)).length > 0;) for (const job of jobs) await finish(queue, job);
  const results = (await queue.results()).filter((payload) => payload !== 'tick');
  assert.deepEqual([results.length, new Set(results).size], [count, count]);
}

/** Takes a standard snapshot, whose receiver answers its first chunk only after `meanwhile`. */
async function snapshot(stage: Stage, meanwhile: () => Promise<unknown>) {
  const { admin } = stage.operator;
  const [inbox, chunks, end] = [admin.newInbox(), [] as string[], Promise.withResolvers<number>()];
  let waiting: Promise<unknown> | undefined;
  admin.subscribe(inbox, ({ payload, reply, status }) => {
    if (payload === '') end.resolve(status);
    else chunks.push(payload);
    if (reply === '') return;
    void (waiting ??= meanwhile()).then(() => {
      admin.publish(reply);
    });
  });
  const head = await api(admin, 'STREAM.SNAPSHOT.Q', { deliver_subject: inbox, window_size: 1 });
  return { head: head as { config: object; state: object }, chunks, status: await end.promise };
}

scenario('a snapshot has the jobs that are finished while its receiver is slow', { nodes: 1 }, async (stage) => {
  const { queue, jobs } = await busyQueue(stage, {}, 40, 20_000);
  const { head, chunks, status } = await snapshot(stage, () => Promise.all(jobs.map((job) => finish(queue, job))));
  assert.equal(status, 204);
  await api(queue.client, 'STREAM.DELETE.Q');
  const { config, state } = head;
  const begun = await api<{ deliver_subject: string }>(queue.client, 'STREAM.RESTORE.Q', { config, state });
  for (const chunk of [...chunks, '']) await queue.client.request(begun!.deliver_subject, chunk);
  await assertOneResultEach(stage, queue, 40);
});

const SMALL = { nodes: 1, limits: { maxPendingKiB: 4096, maxPayloadKiB: 1024, memoryMiB: 256 }, isTestOnly: true };
scenario('a snapshot that is too large to read ahead fails if it misses a finished job', SMALL, async (stage) => {
  const { queue, jobs } = await busyQueue(stage, {}, 24, 500_000);
  assert.equal((await snapshot(stage, () => finish(queue, jobs.at(-1)!))).status, 500);
  assert.equal((await snapshot(stage, () => Promise.resolve())).status, 204);
});

for (const retention of ['workqueue', 'limits']) {
  scenario(`an increment of a ${retention} stream repeats no result`, { nodes: 1, isTestOnly: true }, async (stage) => {
    const trial = new Trial(stage, 0);
    const directory = trial.directory();
    await ResultQueue.create(stage, 'Q', {
      jobs: [],
      stream: { retention, allow_rollup_hdrs: true },
      consumer: CONSUMER,
    });
    const command = `stream backup Q ${directory} --consumers --incremental`;
    await trial.run(command);
    const { queue, jobs } = await busyQueue(stage, { retention, allow_rollup_hdrs: true }, 24, 500_000);
    const tick = () => queue.publish('tick', 'tick', { 'Nats-Rollup': 'sub' });
    await tick();
    // The transfer fills its window. The stream then replaces a message that is not read yet, so a second round follows.
    let work: Promise<unknown> | undefined;
    const delay = (_count: number, head: string): Promise<unknown> | undefined =>
      head.includes('SNAPSHOT.ACK') && work === undefined
        ? (work = Promise.all([tick(), ...jobs.slice(0, 5).map((job) => finish(queue, job))]))
        : undefined;
    assert.equal((await runCommand(stage.world, command, { delay })).code, 0);
    await api(queue.client, 'STREAM.DELETE.Q');
    await trial.run(`stream restore ${directory}`);
    assert.equal((await queue.results()).length, 6);
    await assertOneResultEach(stage, queue, 24);
  });
}

const WITH_SOURCE = { nodes: 1, accounts: 'OLD { jetstream: enabled, users: [{ user: old, password: secret }] }' };
scenario('an import refuses a stream whose results go on, unless it closes the source', WITH_SOURCE, async (stage) => {
  const { world } = stage;
  const options = { stream: { retention: 'limits' }, consumer: CONSUMER };
  const jobs = Array.from({ length: 20 }, (_, at) => at);
  const source = await ResultQueue.create(stage, 'Q', {
    ...options,
    jobs,
    client: stage.client('old', { user: 'old' }),
  });
  const open = await source.pull(jobs.length);
  const delay = (_count: number, head: string): Promise<unknown> | undefined =>
    head.includes('STREAM.SNAPSHOT') ? finish(source, open.pop()!) : undefined;
  const command = `import --from ${urlOf(world, 'old')}`;
  const refused = await runCommand(world, command, { delay });
  assert.deepEqual([refused.code, refused.text.includes('give --switch')], [1, true], refused.text);
  const switched = await runCommand(world, `${command} --switch --drain 1s`, { delay });
  assert.equal(switched.code, 0, switched.text);
  await assertOneResultEach(stage, await ResultQueue.create(stage, 'Q', { ...options, jobs: [] }), jobs.length);
});

scenario('the command line sets and shows the subjects of results', { nodes: 1 }, async (stage) => {
  const run = async (line: string): Promise<string> => (await runCommand(stage.world, line)).text;
  await run('stream add SALES --subjects sales.>');
  const added = await run('consumer add SALES pricing --results sales.priced.* --results bills.*');
  assert.match(added, /Results on\W+sales\.priced\.\*,bills\.\*/);
  assert.match(added, /SALES does not take bills\.\*/);
  await run('consumer edit SALES pricing --results none --force');
  assert.doesNotMatch(await run('consumer info SALES pricing'), /Results on/);
});
