/**
 * A restore gives one whole run of the backup, or leaves the streams alone. Each seed draws an account, some days of work
 * with a backup each night, a run that is killed, a way of copying the backups, a loss, and what programs do before the
 * restore. Afterwards each worker must get all that it was owed at that run, nothing that was gone by then, and new messages.
 */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from '../../harness/computing-test.ts';
import { byTier, seedsUpTo } from '../../harness/seeds.ts';
import { Random } from '../random.ts';
import { assertNoViolation } from '../scenario.ts';
import { Stage } from '../stage.ts';
import { World } from '../world.ts';
import { type AccountFacts, DrawnAccount, type DrawnStream, upstreamOf } from './drawn-account.ts';
import { advisedCommands, runCommand, scratch } from './simulated-tool.ts';

/** A source that has failed to find its origin tries again within this time. */
const DELIVERED_MS = 150_000;
/** Stands in for the length of a run until one has ended. */
const STEPS_OF_FIRST_RUN = 100;

const COPIERS: Readonly<Record<string, (from: string, to: string) => void>> = {
  'cp -r': (from, to) => {
    cpSync(from, to, { recursive: true });
  },
  'rsync -a': (from, to) => {
    cpSync(from, to, { recursive: true, preserveTimestamps: true });
  },
  'rsync -a --delete': (from, to) => {
    rmSync(to, { recursive: true, force: true });
    cpSync(from, to, { recursive: true, preserveTimestamps: true });
  },
};

type Payloads = ReadonlyMap<DrawnStream, readonly string[]>;

/** What a restore has led to. */
interface Result {
  /** The account just before the restore. */
  readonly target: AccountFacts;
  readonly existing: readonly DrawnStream[];
  /** Published after the restore. */
  readonly fresh: Payloads;
  readonly delivered: Payloads;
}

/** Says how a stream differs from what a restore of `run` promises. */
function faultsOf(stream: DrawnStream, run: AccountFacts, { target, existing, fresh, delivered }: Result): string[] {
  const known = [run, target].flatMap((facts) => facts.get(stream) ?? []);
  if (!existing.includes(stream)) return known.length > 0 ? [`${stream.name} is missing`] : [];
  if (known.length === 0) return [`${stream.name} was not in the run`];
  const got = delivered.get(stream);
  if (got === undefined) return [];
  const flowing = (each: DrawnStream): readonly string[] =>
    existing.includes(each) ? (fresh.get(each) ?? each.origins.flatMap(flowing)) : [];
  const owed = [...known.flatMap((facts) => facts.owed), ...flowing(stream)];
  // A source may store again what its origins hold.
  const origins = upstreamOf(stream).slice(1);
  const repeatable = [run, target].flatMap((facts) => origins.flatMap((origin) => facts.get(origin)?.stored ?? []));
  const lacking = owed.filter((payload) => !got.includes(payload));
  const foreign = got.filter((payload) => !owed.includes(payload) && !repeatable.includes(payload));
  return [
    ...(lacking.length > 0 ? [`the worker of ${stream.name} lacks ${lacking.join()}`] : []),
    ...(foreign.length > 0 ? [`the worker of ${stream.name} was not owed ${foreign.join()}`] : []),
  ];
}

class Story {
  readonly #stage: Stage;
  readonly #random: Random;
  readonly #account: DrawnAccount;
  readonly #backups: string;
  readonly #copy: string;
  /** The last finished run, and a later one that was killed, perhaps after its last write. */
  #runs: AccountFacts[] = [];

  constructor(stage: Stage, random: Random, directory: string) {
    this.#stage = stage;
    this.#random = random;
    this.#account = new DrawnAccount(stage, random.fork());
    this.#backups = join(directory, 'backups');
    this.#copy = join(directory, 'copy');
    mkdirSync(this.#backups);
  }

  /** All disks are lost. */
  async disaster(): Promise<void> {
    const { nodes } = this.#stage.world;
    const nights = this.#random.integer(2, 5);
    await this.#nights(nights, this.#random.pick([nights, this.#random.below(nights)]));
    for (const node of nodes) node.kill();
    for (const node of nodes) node.replaceDisk();
    this.#stage.dismissClients();
    for (const node of nodes) node.start();
    await this.#stage.healthy();
    await this.#recover(this.#account.streams, `server restore ${this.#copy}`);
  }

  /** One stream is deleted, perhaps to undo a purge, while its sources keep running. */
  async mistake(): Promise<void> {
    const account = this.#account;
    const stream = account.streams[0]!;
    const nights = this.#random.integer(1, 4);
    await this.#nights(nights, this.#random.below(nights));
    // Only a queue knows which messages its source has not had, and a mirror that is ahead of the backup would stop.
    if (!account.downstreamOf(stream).some(({ kind }) => kind === 'mirror')) {
      if (stream.retention !== 'limits') await account.purge(stream);
      await account.makeRoom();
      await account.publish([stream]);
    }
    await account.remove(stream);
    await this.#recover([stream], `stream restore ${join(this.#copy, stream.name)}`);
  }

  /** `killedNight` counts from 1. */
  async #nights(nights: number, killedNight: number): Promise<void> {
    const { world, history } = this.#stage;
    const random = this.#random;
    const [way, copy] = random.pick(Object.entries(COPIERS));
    const line = `server backup ${this.#backups} ${random.pick(['', '', '--keep 1s'])}`;
    let steps = STEPS_OF_FIRST_RUN;
    for (let night = 1; night <= nights; night++) {
      await this.#account.playDay();
      const facts = await this.#account.facts();
      const run = await runCommand(
        world,
        line,
        night === killedNight ? { killedAtStep: random.integer(1, steps) } : {},
      );
      assert.equal(run.code ?? 0, 0, run.text);
      this.#runs = run.code === 0 ? [facts] : [...this.#runs, facts];
      if (run.code === 0) steps = run.steps;
      if (night < nights && random.chance(0.2)) continue;
      history.note('COPY', way);
      copy(this.#backups, this.#copy);
    }
  }

  /** Programs may create some of the lost streams again, and use them, before the operator restores. */
  async #recover(lost: readonly DrawnStream[], line: string): Promise<void> {
    const [account, random] = [this.#account, this.#random];
    const share = random.pick([0, 0.5, 1, 1]);
    const declared = lost.filter(() => random.chance(share));
    await account.declare(declared);
    const used = await account.publish(declared.filter(() => random.chance(0.35)));
    const target = await account.facts();
    const mayBeRefused = [...used.keys()].flatMap((stream) => account.unitOf(stream));
    const refused = await this.#restore(`${line} ${random.pick(['', '--merge'])}`, lost, mayBeRefused);
    await this.#assertOneRun(
      account.streams.filter((stream) => !refused.includes(stream)),
      target,
    );
  }

  /** Runs the restore, and then the commands that it advises. Resolves with the streams of the units that stay refused. */
  async #restore(
    line: string,
    lost: readonly DrawnStream[],
    mayBeRefused: readonly DrawnStream[],
  ): Promise<DrawnStream[]> {
    const { world } = this.#stage;
    const account = this.#account;
    const before = new Map<DrawnStream, string>();
    for (const stream of account.streams) before.set(stream, await account.description(stream));
    const changedAmong = async (streams: readonly DrawnStream[]): Promise<DrawnStream[]> => {
      const now = await Promise.all(streams.map((stream) => account.description(stream)));
      return streams.filter((stream, at) => now[at] !== before.get(stream));
    };
    if (this.#random.chance(0.2)) {
      await runCommand(world, `${line} --dry-run`);
      assert.deepEqual(await changedAmong(account.streams), [], 'the dry run has changed a stream');
    }
    const { code, text, stdout } = await runCommand(world, `${line} --json`);
    if (code === 0) return [];

    const rows = stdout.startsWith('[') ? (JSON.parse(stdout) as { stream: string; error?: string }[]) : undefined;
    const failed = lost.filter(({ name }) => rows?.some(({ stream, error }) => stream === name && error) ?? true);
    assert.ok(
      failed.length > 0 && failed.every((stream) => mayBeRefused.includes(stream)),
      `needless refusal: ${text}`,
    );
    const isKnown = (stream: DrawnStream): boolean => this.#runs.every((run) => run.has(stream));
    const refused = failed.flatMap((stream) => account.unitOf(stream, isKnown));
    assert.deepEqual(await changedAmong(refused), [], `a refused unit has changed: ${text}`);
    // The operator follows the advice that restores exactly, and skips any that makes a running source repeat messages.
    const advice = advisedCommands(text.replaceAll(/^Left out .*|.* is unfinished.*|^To delete nothing.*/gm, ''));
    const named = (name: string | undefined): DrawnStream => lost.find((each) => each.name === name)!;
    const removals = advice.filter(([, verb]) => verb === 'backup' || verb === 'rm');
    // A mirror or source of a queue may hold messages that the queue has dropped, so the operator doesn't delete it.
    const kept = removals
      .map(([, , name]) => named(name))
      .filter(({ origins }) => origins.some(({ retention }) => retention !== 'limits'))
      .flatMap((stream) => account.unitOf(stream, isKnown));
    const deletions = removals.filter(([, , name]) => !kept.includes(named(name)));
    for (const advised of deletions.length > 0 ? deletions : advice.filter((each) => !removals.includes(each))) {
      const result = await runCommand(world, advised);
      assert.equal(result.code, 0, `the advice fails: ${advised.join(' ')}\n${result.text}`);
    }
    if (deletions.length > 0) {
      const freed = deletions.flatMap(([, , name]) => account.unitOf(named(name), isKnown));
      const added = [...text.matchAll(/repeat this command with (.*?) added/g)].map(([, options]) => options);
      const again = [...new Set([...line.split(' '), ...added.join(' ').split(' '), '--merge'])].join(' ');
      return this.#restore(
        again,
        lost,
        mayBeRefused.filter((stream) => !freed.includes(stream)),
      );
    }
    const merged = await changedAmong(failed);
    const isMerged = (stream: DrawnStream): boolean =>
      account.unitOf(stream, isKnown).some((each) => merged.includes(each));
    return failed.filter((stream) => !isMerged(stream)).flatMap((stream) => account.unitOf(stream));
  }

  async #assertOneRun(streams: readonly DrawnStream[], target: AccountFacts): Promise<void> {
    const account = this.#account;
    const existing = await account.existing();
    await account.settle();
    await account.makeRoom();
    const fresh = await account.publish(existing);
    const worked = account.worked.filter((stream) => existing.includes(stream));
    const delivered = new Map(worked.map((stream) => [stream, [] as string[]]));
    const result = { target, existing, fresh, delivered };
    const faults = (): string[] =>
      this.#runs.map((run) => streams.flatMap((stream) => faultsOf(stream, run, result)).join('; '));
    const isOneRun = async (): Promise<boolean> => {
      for (const [stream, payloads] of delivered) payloads.push(...(await account.drain(stream)));
      return faults().includes('');
    };
    await this.#stage.world.within(DELIVERED_MS, () => faults().join('\nor, for the killed run: '), isOneRun, 5000);
  }
}

for (const seed of seedsUpTo(byTier({ merge: 40, all: 200 }))) {
  test(`a restore gives one whole run, or leaves the unit unchanged (SIM_SEED=${seed})`, async () => {
    const random = new Random(seed);
    const world = new World({ seed, nodes: random.chance(0.1) ? 3 : 1 });
    await world.run(async () => {
      const stage = new Stage(world);
      for (const node of world.nodes) node.start();
      await stage.healthy();
      const story = new Story(stage, random, mkdtempSync(join(scratch, 'story-')));
      await (random.chance(0.75) ? story.disaster() : story.mistake());
    });
    assertNoViolation(world.history);
  });
}
