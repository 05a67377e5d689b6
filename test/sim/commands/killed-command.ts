/** Declares tests that kill a command after each of its requests in turn, and has the clients that work meanwhile. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { test } from '../../harness/computing-test.ts';
import type { Client } from '../clients/client.ts';
import { ackConfirmed, ATTEMPT_MS, fetch, outcomeOf, type PubAck } from '../clients/jetstream.ts';
import { OTHER_ACCOUNT } from '../disasters/disasters.ts';
import { assertNoViolation } from '../scenario.ts';
import { Stage } from '../stage.ts';
import { World } from '../world.ts';
import { runCommand, scratch } from './simulated-tool.ts';

/** The second run begins at once, or after the servers have given up the first one's transfers. */
const PAUSES_MS = [0, 6000];
const SEED = Number(process.env['SIM_SEED'] ?? 1);
/** Without `SIM_SEED`, only a sample of the requests is tried. */
const STRIDE = process.env['SIM_SEED'] === undefined ? 8 : 1;

/** One world, in which one command is killed. */
export class Trial {
  readonly stage: Stage;
  /** False if the command had ended before the request at which it was to be killed or overtaken. */
  wasKilled = false;
  readonly #request: number;

  constructor(stage: Stage, request: number) {
    this.stage = stage;
    this.#request = request;
  }

  /** Returns a new directory, with a copy of `content` if that is given. */
  directory(content?: string): string {
    const directory = join(mkdtempSync(join(scratch, 'machine-')), 'backups');
    if (content !== undefined) cpSync(content, directory, { recursive: true });
    return directory;
  }

  /** Resolves with what the command has printed. It must succeed. */
  async run(line: string): Promise<string> {
    const { code, text } = await runCommand(this.stage.world, line);
    assert.equal(code, 0, `${line}: ${text}`);
    return text;
  }

  /** Runs a command until its death. Resolves with its exit code if it has ended before. */
  async kill(line: string): Promise<number | undefined> {
    const { code } = await runCommand(this.stage.world, line, { killedAfter: this.#request });
    this.wasKilled = code === undefined;
    await this.stage.world.sleep(PAUSES_MS[(this.#request + SEED) % PAUSES_MS.length]!);
    return code;
  }

  /** Holds a command before one of its requests, while a second run of it does all the work. The first may then fail. */
  async overtake(lineOf: () => string): Promise<void> {
    let overtaking: Promise<unknown> | undefined;
    const delay = (count: number): Promise<unknown> | undefined =>
      count === this.#request ? (overtaking = runCommand(this.stage.world, lineOf())) : undefined;
    await runCommand(this.stage.world, lineOf(), { delay });
    this.wasKilled = (await overtaking) !== undefined;
    await this.stage.world.sleep(PAUSES_MS[1]!);
    await this.run(lineOf());
  }

  /** Kills a command, and runs it again. `lineOf` is called for each run, so that it can name a new directory. */
  async killAndRepeat(lineOf: () => string, between?: () => Promise<void>): Promise<void> {
    assert.equal((await this.kill(lineOf())) ?? 0, 0);
    await between?.();
    if (this.wasKilled) await this.run(lineOf());
  }
}

/** `SIM_SEED` tries every request with its own timings, and `REQUEST` replays one trial. */
export function killedAtEachRequest(title: string, script: (trial: Trial) => Promise<void>): void {
  test(title, async () => {
    const only = process.env['REQUEST'];
    for (let request = Number(only ?? Math.ceil(STRIDE / 3)); ; request += STRIDE) {
      const world = new World({ seed: 1000 * SEED + request, nodes: 3, accounts: OTHER_ACCOUNT });
      let trial: Trial | undefined;
      await world.run(async () => {
        trial = new Trial(new Stage(world), request);
        for (const node of world.nodes) node.start();
        await trial.stage.healthy();
        await script(trial);
      });
      assertNoViolation(world.history, `SIM_SEED=${SEED} REQUEST=${request}`);
      if (trial!.wasKilled && only === undefined) continue;
      assert.ok(request > 1, 'the command has sent no request');
      if (STRIDE === 1) console.log(`${title}: killed ${request - 1} times`);
      return;
    }
  });
}

/** Publishers and workers. Each payload is unique, and is repeated only after a refusal. */
export class Crew {
  /** The acknowledged payloads by subject, in their order. */
  readonly stored = new Map<string, string[]>();
  /** The jobs that were delivered, and those whose ack was confirmed. */
  readonly #delivered = new Set<string>();
  readonly #done = new Set<string>();
  readonly #stage: Stage;
  readonly #loops = new Map<'publishing' | 'working', Promise<void>[]>();
  readonly #pauseMs: number;
  #count = 0;

  /** `pauseMs`: the longest pause of a client while it is busy. */
  constructor(stage: Stage, pauseMs = 4) {
    this.#stage = stage;
    this.#pauseMs = pauseMs;
  }

  /** Resolves with false if no stream has stored the message. */
  async publish(client: Client, subject: string): Promise<boolean> {
    const payload = `${subject}-${++this.#count}`;
    const outcome = outcomeOf<PubAck>(await client.request(subject, payload, { timeoutMs: ATTEMPT_MS }));
    if (outcome.kind === 'done') this.stored.set(subject, [...(this.stored.get(subject) ?? []), payload]);
    return outcome.kind === 'done';
  }

  async fill(client: Client, subject: string, count: number): Promise<void> {
    for (let left = count; left > 0; left--)
      await this.#stage.eventually('a publish', () => this.publish(client, subject));
  }

  /** Publishes until `stop`, with each client in turn until one succeeds. `refused` is called if none does. */
  keepPublishing(clients: readonly Client[], subject: string, refused?: () => Promise<unknown>): void {
    this.#repeat('publishing', async () => {
      for (const client of clients) if (await this.publish(client, subject)) return;
      await refused?.();
    });
  }

  /** Takes jobs until `stop`. One that comes after its confirmed ack is a violation. */
  keepWorking(client: Client, consumer: string): void {
    const { world, history } = this.#stage;
    this.#repeat('working', async () => {
      for (const job of await fetch(world, client, { consumer, batch: 3, expiresMs: 50 })) {
        history.check(!this.#done.has(job.payload), () => `${job.payload} comes again after its confirmed ack`);
        this.#delivered.add(job.payload);
        if (await ackConfirmed(client, job)) this.#done.add(job.payload);
      }
    });
  }

  async stop(kind: 'publishing' | 'working'): Promise<void> {
    const loops = this.#loops.get(kind) ?? [];
    this.#loops.delete(kind);
    await Promise.all(loops);
  }

  /** Waits until the workers have had every acknowledged job, and stops them. */
  async finishJobs(subject: string): Promise<void> {
    const missing = (): string[] => this.stored.get(subject)!.filter((job) => !this.#delivered.has(job));
    await this.#stage.eventually(
      () => `the jobs ${missing().join()}`,
      () => missing().length === 0,
    );
    await this.stop('working');
  }

  /** `content` must have each acknowledged payload once, and in order. It may have others, whose ack got lost. */
  assertHasAll(subject: string, content: readonly string[]): void {
    const stored = this.stored.get(subject)!;
    assert.deepEqual(
      content.filter((payload) => stored.includes(payload)),
      stored,
    );
  }

  #repeat(kind: 'publishing' | 'working', step: () => Promise<void>): void {
    const { world, random } = this.#stage;
    const loops = this.#loops.get(kind) ?? [];
    this.#loops.set(kind, loops);
    const loop = async (): Promise<void> => {
      // Many steps fall between two requests of a command, and few into the long waits.
      for (let steps = 1; this.#loops.get(kind) === loops; steps++) {
        await step();
        await world.sleep(random.next() * (steps % 40 < 30 ? this.#pauseMs : 600));
      }
    };
    loops.push(loop());
  }
}
