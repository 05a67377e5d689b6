/**
 * Implements `advanceTime`, which moves the clock of a test's servers ahead. It goes from one deadline of any node to
 * the next, and lets each take effect. So things happen in their order, and a deadline that another one sets is met
 * too.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TimeQuestion, TimeReport } from '../base/launch-protocol.ts';
import { parseDurationMs } from '../base/time/go-duration.ts';
import { DAY_MS } from '../base/time/units.ts';
import type { AdvanceOptions, ServerNode } from './api.ts';
import { expect, workerTimeoutOf } from './options.ts';
import { CLIENT_PAUSE_MS, WORKER_TIMEOUT_MS } from './time-limits.ts';
import { poll, sleep } from './waiting.ts';

/** One round lets a node act, and a second one shows what that has caused on the others. */
const QUIET_ROUNDS = 2;
/** Steady traffic is never quiet. */
const MAX_ROUNDS = 6;
/** Without the option, a test of a worker that never answers must not take a second for each of hundreds of attempts. */
const MAX_WAITS_IN_VAIN = 4;
/** Timestamps in microseconds are exact until the year 2255. */
const MAX_SKIPPED_MS = 100 * 365 * DAY_MS;

/** A node, as far as the clock needs it. See local-node.ts. */
interface TimedNode extends Pick<ServerNode, 'name' | 'state'> {
  reaches(other: TimedNode): boolean;
  call(name: 'setTime', question: TimeQuestion): Promise<TimeReport | undefined>;
}

/** How long workers are waited for during one call, and how often that may still be in vain. */
interface Patience {
  readonly timeoutMs: number;
  waitsLeft: number;
}

export class Clock {
  /** How far the nodes are ahead of the system clock. */
  skippedMs = 0;
  /** Keeps `skippedMs` beside a store that outlives the launch. Servers never read it. */
  readonly #file: string | undefined;
  readonly #timeoutMs: number;

  constructor(storeDir: string | undefined, timeoutMs: number) {
    this.#file = storeDir && join(storeDir, 'skipped-ms');
    this.#timeoutMs = timeoutMs;
    if (this.#file !== undefined && existsSync(this.#file)) this.skippedMs = Number(readFileSync(this.#file)) || 0;
  }

  async advance(nodes: readonly TimedNode[], duration: string | number, options: AdvanceOptions = {}): Promise<void> {
    const byMs = typeof duration === 'string' ? millisecondsOf(duration) : duration;
    const isValid = typeof byMs === 'number' && byMs >= 0 && this.skippedMs + byMs <= MAX_SKIPPED_MS;
    expect(
      isValid,
      'the time to advance',
      "milliseconds or a text such as '90s' or '1d12h', up to 100 years",
      duration,
    );
    const givenMs = workerTimeoutOf(options, this.#timeoutMs);
    const patience = {
      timeoutMs: givenMs ?? Math.min(WORKER_TIMEOUT_MS, this.#timeoutMs / 2),
      waitsLeft: givenMs === undefined ? MAX_WAITS_IN_VAIN : Infinity,
    };
    const untilMs = this.skippedMs + Math.ceil(byMs!);
    // The nodes first read the latest messages of their clients, which belong to the time before the jump.
    await sleep(CLIENT_PAUSE_MS);
    let dueInMs = await this.#settle(nodes, patience);
    while (this.skippedMs < untilMs) {
      this.#set(Math.min(untilMs, this.skippedMs + Math.ceil(dueInMs)));
      dueInMs = await this.#settle(nodes, patience);
    }
  }

  now(): Date {
    return new Date(Date.now() + this.skippedMs);
  }

  /** Returns to the system's time. Call it only when the nodes have no streams, whose time never goes back. */
  async reset(nodes: readonly TimedNode[]): Promise<void> {
    if (this.skippedMs === 0) return;
    this.#set(0);
    await this.#round(nodes, { isFirst: true, workerTimeoutMs: 0 });
  }

  #set(skippedMs: number): void {
    this.skippedMs = skippedMs;
    if (this.#file === undefined) return;
    mkdirSync(dirname(this.#file), { recursive: true });
    if (skippedMs === 0) rmSync(this.#file, { force: true });
    else writeFileSync(this.#file, `${skippedMs}\n`);
  }

  /** Brings the nodes to the present time, and lets workers answer what they get. Returns the time to the next deadline. */
  async #settle(nodes: readonly TimedNode[], patience: Patience): Promise<number> {
    for (let round = 1, quiet = 0; ; round++) {
      const workerTimeoutMs = patience.waitsLeft > 0 ? patience.timeoutMs : 0;
      const reports = await this.#round(nodes, { isFirst: round === 1, workerTimeoutMs });
      if (reports.some(({ hasWaitedInVain }) => hasWaitedInVain)) patience.waitsLeft--;
      quiet = reports.every(({ isQuiet }) => isQuiet) ? quiet + 1 : 0;
      if (quiet === QUIET_ROUNDS || round === MAX_ROUNDS) {
        return Math.min(...reports.map(({ dueInMs = Infinity }) => dueInMs));
      }
      if (quiet === 0) await sleep(CLIENT_PAUSE_MS);
    }
  }

  /** Asks all nodes, until none awaits anything. */
  async #round(
    nodes: readonly TimedNode[],
    step: Pick<TimeQuestion, 'isFirst' | 'workerTimeoutMs'>,
  ): Promise<TimeReport[]> {
    let awaited: string | undefined;
    const reports = await poll(this.#timeoutMs, async () => {
      const questions = nodes.map((node) => {
        const peers = nodes.filter((other) => other.state === 'running' && node.reaches(other) && other !== node);
        return node.call('setTime', { skippedMs: this.skippedMs, peers: peers.map(({ name }) => name), ...step });
      });
      const answers = (await Promise.all(questions)).flatMap((answer) => answer ?? []);
      awaited = answers.find((answer) => answer.awaited !== undefined)?.awaited;
      return awaited === undefined ? answers : undefined;
    });
    if (reports !== undefined) return reports;
    throw new Error(`the stream ${awaited} has no leader, or has not done what is due, after ${this.#timeoutMs} ms`);
  }
}

/** Reads a duration as in a configuration, which may begin with days. */
function millisecondsOf(text: string): number | undefined {
  const [, days, rest] = /^(\d+(?:\.\d+)?)d(\d.*)?$/.exec(text) ?? [];
  if (days === undefined) return parseDurationMs(text);
  const restMs = parseDurationMs(rest ?? '0s');
  return restMs === undefined ? undefined : Number(days) * DAY_MS + restMs;
}
