/** Backs up an account while messages move between its streams, and looks for each of them after the restore. */
import assert from 'node:assert/strict';
import { byTier } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { addConsumer, api, fetch, storedPayloads } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';
import { Crew, Trial } from './killed-command.ts';
import { runCommand } from './simulated-tool.ts';

const JOBS = 20;
/** Within this time, a mirror or source confirms its messages, and their queue removes them. */
const CONFIRMED_MS = 2500;
const QUEUE = { retention: 'workqueue' };
const HOLDER = { 'millrace.accept_dead_letters': 'true' };

class Account {
  readonly crew: Crew;
  readonly #stage: Stage;
  readonly #client: Client;
  readonly #trial: Trial;
  readonly #backups: string;

  constructor(stage: Stage) {
    this.crew = new Crew(stage);
    this.#stage = stage;
    this.#client = stage.operator.admin;
    this.#trial = new Trial(stage, 0);
    this.#backups = this.#trial.directory();
  }

  /** Creates the stream JOBS with its jobs, and a stream for their dead letters. */
  async furnish(letters: string, config: object = QUEUE): Promise<void> {
    await createStream(this.#stage, 'JOBS', config);
    await createStream(this.#stage, letters, { subjects: ['dead.>'], metadata: HOLDER });
    assert.ok(await addConsumer(this.#client, 'JOBS.worker', { metadata: { 'millrace.dead_letter': 'dead' } }));
    await this.crew.fill(this.#client, 'JOBS', JOBS);
  }

  async fail(batch: number): Promise<void> {
    for (const { reply } of await fetch(this.#stage.world, this.#client, {
      consumer: 'JOBS.worker',
      batch,
      expiresMs: 5,
    }))
      await this.#client.request(reply, '+TERM', { timeoutMs: 1000 });
  }

  redrive(): Promise<unknown> {
    return api(this.#client, 'CONSUMER.REDRIVE.JOBS.worker', { count: 1 });
  }

  /** Holds each request for a stream's archive or state until `step` has taken effect. Resolves with the output. */
  async backUpDuring(step: () => Promise<unknown>, expectedCode = 0): Promise<string> {
    const { world } = this.#stage;
    const delay = (_count: number, head: string): Promise<unknown> | undefined =>
      /STREAM\.(SNAPSHOT|INFO)/.test(head) ? step().then(() => world.sleep(CONFIRMED_MS)) : undefined;
    const { code, text } = await runCommand(world, `server backup ${this.#backups}`, { delay });
    assert.equal(code, expectedCode, text);
    return text;
  }

  async loseAndRestore(other: string): Promise<void> {
    for (const name of [other, 'JOBS']) assert.ok(await api(this.#client, `STREAM.DELETE.${name}`));
    await this.#trial.run(`server restore ${this.#backups}`);
    await this.#stage.world.sleep(10_000);
  }

  async refusedRestore(other: string): Promise<string> {
    for (const name of [other, 'JOBS']) assert.ok(await api(this.#client, `STREAM.DELETE.${name}`));
    const { code, text } = await runCommand(this.#stage.world, `server restore ${this.#backups}`);
    assert.equal(code, 1, text);
    return text;
  }

  async follow(advice: string): Promise<void> {
    await this.#trial.run(advice);
  }

  /** A program creates JOBS again and publishes, before a slow restore merges the backup into it. */
  async loseAndMerge(other: string): Promise<void> {
    const { world } = this.#stage;
    for (const name of [other, 'JOBS']) assert.ok(await api(this.#client, `STREAM.DELETE.${name}`));
    await createStream(this.#stage, 'JOBS', {});
    await this.crew.fill(this.#client, 'JOBS', 2);
    const delay = (_count: number, head: string): Promise<unknown> | undefined =>
      head.includes('STREAM.RESTORE') ? world.sleep(1000) : undefined;
    const { code, text } = await runCommand(world, `server restore ${this.#backups} --merge`, { delay });
    assert.equal(code, 0, text);
    await world.sleep(30_000);
  }

  payloadsOf(stream: string): Promise<string[]> {
    return storedPayloads(this.#client, stream);
  }

  async assertHasAllJobs(letters: string): Promise<void> {
    await this.loseAndRestore(letters);
    assert.equal(new Set([...(await this.payloadsOf('JOBS')), ...(await this.payloadsOf(letters))]).size, JOBS);
  }
}

// The name of the other stream sorts before that of the queue, or after it.
for (const other of byTier({ merge: ['A'], all: ['A', 'Z'] })) {
  scenario(`a backup has each job that dies into ${other} meanwhile`, { nodes: 1 }, async (stage) => {
    const account = new Account(stage);
    await account.furnish(other);
    assert.doesNotMatch(await account.backUpDuring(() => account.fail(1)), /kept changing/);
    await account.assertHasAllJobs(other);
  });

  scenario(`a backup has each job that is redriven from ${other} meanwhile`, { nodes: 1 }, async (stage) => {
    const account = new Account(stage);
    await account.furnish(other);
    await account.fail(JOBS);
    await stage.world.sleep(1000);
    assert.doesNotMatch(await account.backUpDuring(() => account.redrive()), /kept changing/);
    await account.assertHasAllJobs(other);
  });

  for (const retention of byTier({ merge: ['workqueue'], all: ['workqueue', 'interest'] })) {
    for (const [kind, config] of Object.entries({
      mirror: { mirror: { name: 'JOBS' } },
      source: { sources: [{ name: 'JOBS' }] },
    })) {
      scenario(
        `the ${kind} ${other} of a busy ${retention} stream is restored with each message once, and continues`,
        { nodes: 1 },
        async (stage) => {
          const account = new Account(stage);
          const { crew } = account;
          const { admin } = stage.operator;
          await createStream(stage, 'JOBS', { retention });
          await createStream(stage, other, config);
          await stage.world.sleep(2000);
          await crew.fill(admin, 'JOBS', 3);
          await account.backUpDuring(() => crew.fill(admin, 'JOBS', 3));
          await account.loseAndRestore(other);
          assert.deepEqual(await account.payloadsOf(other), crew.stored.get('JOBS'));
          await crew.fill(admin, 'JOBS', 5);
          await stage.world.sleep(5000);
          assert.deepEqual(await account.payloadsOf(other), crew.stored.get('JOBS'));
        },
      );
    }
  }
}

for (const [kind, config] of Object.entries({ stream: {}, 'dead-letter stream': { metadata: HOLDER } })) {
  scenario(
    `a backup has each letter that is redriven to a ${kind} without its consumer`,
    { nodes: 1 },
    async (stage) => {
      const account = new Account(stage);
      const { admin } = stage.operator;
      await account.furnish('Z', config);
      await account.fail(JOBS);
      await stage.world.sleep(1000);
      for (const call of ['CONSUMER.DELETE.JOBS.worker', 'STREAM.PURGE.JOBS']) assert.ok(await api(admin, call));
      await account.backUpDuring(() => api(admin, 'CONSUMER.REDRIVE.JOBS.worker', { count: 1, from: 'Z' }));
      assert.notDeepEqual(await account.payloadsOf('JOBS'), []);
      await account.assertHasAllJobs('Z');
    },
  );
}

scenario('a source has each message once after a merge into its origin', { nodes: 1 }, async (stage) => {
  const account = new Account(stage);
  await createStream(stage, 'JOBS', {});
  await createStream(stage, 'A', { sources: [{ name: 'JOBS' }] });
  await account.crew.fill(stage.operator.admin, 'JOBS', 3);
  await account.backUpDuring(() => Promise.resolve());
  await account.loseAndMerge('A');
  assert.deepEqual(await account.payloadsOf('A'), account.crew.stored.get('JOBS'));
});

scenario('a source repeats only the messages that its restored queue still held', { nodes: 1 }, async (stage) => {
  const [account, trial] = [new Account(stage), new Trial(stage, 0)];
  const { admin } = stage.operator;
  const backup = trial.directory();
  await createStream(stage, 'JOBS', QUEUE);
  await createStream(stage, 'A', { sources: [{ name: 'JOBS' }] });
  await stage.world.sleep(2000);
  await account.crew.fill(admin, 'JOBS', 3);
  await trial.run(`stream backup JOBS ${backup} --consumers`);
  await account.crew.fill(admin, 'JOBS', 2);
  await stage.world.sleep(CONFIRMED_MS);
  assert.ok(await api(admin, 'STREAM.DELETE.JOBS'));
  await trial.run(`stream restore ${backup}`);
  await account.crew.fill(admin, 'JOBS', 4);
  await stage.world.sleep(60_000);
  const jobs = account.crew.stored.get('JOBS')!;
  assert.deepEqual(await account.payloadsOf('A'), jobs.toSpliced(5, 0, ...jobs.slice(0, 3)));
  assert.deepEqual(await account.payloadsOf('JOBS'), []);
});

scenario('a backup fails if jobs keep moving both ways, and the next one has them all', { nodes: 1 }, async (stage) => {
  const account = new Account(stage);
  await account.furnish('A');
  await account.fail(JOBS / 2);
  const both = async (): Promise<void> => {
    await account.fail(1);
    await account.redrive();
  };
  await account.backUpDuring(() => Promise.resolve());
  assert.match(await account.backUpDuring(both, 1), /JOBS and A kept changing/);
  const refusal = await account.refusedRestore('A');
  assert.match(refusal, /kept changing.*\n.*that has succeeded: .* --at \S+\n.* --partial/);
  await account.follow(/that has succeeded: millrace (.*)/.exec(refusal)![1]!);
  assert.doesNotMatch(await account.backUpDuring(() => Promise.resolve()), /kept changing/);
  await account.assertHasAllJobs('A');
});

scenario('a backup succeeds while a limit drops dead letters and none is redriven', { nodes: 1 }, async (stage) => {
  const account = new Account(stage);
  const { admin } = stage.operator;
  // A queue that feeds JOBS must be saved before it, whatever its letters might do.
  await createStream(stage, 'INBOX', QUEUE);
  await account.furnish('Z', { ...QUEUE, subjects: ['JOBS'], sources: [{ name: 'INBOX' }] });
  assert.ok(await api(admin, 'STREAM.UPDATE.Z', { name: 'Z', subjects: ['dead.>'], metadata: HOLDER, max_msgs: 2 }));
  await account.fail(3);
  await stage.world.sleep(1000);
  await account.redrive();
  await account.backUpDuring(() => account.crew.fill(admin, 'JOBS', 1).then(() => account.fail(1)));
});
