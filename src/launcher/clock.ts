/**
 * Implements `advanceTime`, which moves the clock of a test's servers ahead. It goes from one deadline of any node to
 * the next, and lets each take effect. So things happen in their order, and a deadline that another one sets is met
 * too. While workers are waited for, it holds the servers' time, so that the wait doesn't add to the jump.
 */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TimeQuestion, TimeReport, WorkerQuestion } from '../base/launch-protocol.ts';
import { parseLongDurationMs } from '../base/time/go-duration.ts';
import { DAY_MS } from '../base/time/units.ts';
import type { AdvanceOptions, ServerNode } from './api.ts';
import { expect, warn, workerTimeoutOf } from './options.ts';
import { CLIENT_PAUSE_MS, WORKER_TIMEOUT_MS } from './time-limits.ts';
import { poll, sleep } from './waiting.ts';

/** One round lets a node act, and a second one shows what that has caused on the others. */
const QUIET_ROUNDS = 2;
/**
 * The messages that exist at a stop are its first *generation*, and those that arrive while workers answer them are the
 * next. Steady traffic has no last one, so only this many are always waited for.
 */
const SURE_GENERATIONS = 3;
/** Further generations may take this many times the workers' timeout, in all stops of one call together. */
const SPARE_TIMEOUTS = 3;
/** Timestamps in microseconds are exact until the year 2255. */
const MAX_SKIPPED_MS = 100 * 365 * DAY_MS;

/** A node, as far as the clock needs it. See local-node.ts. */
interface TimedNode extends Pick<ServerNode, 'name' | 'state'> {
  reaches(other: TimedNode): boolean;
  call(name: 'setTime', question: TimeQuestion): Promise<TimeReport | undefined>;
}

/** The limits for waiting for workers during one call. */
interface Patience extends Omit<WorkerQuestion, 'generation'> {
  /** The remaining time for further generations. At 0, the traffic counts as steady. */
  spareMs: number;
}

export class Clock {
  /** How far the nodes are ahead of the system clock. Negative if holds have taken more than the jumps have added. */
  skippedMs = 0;
  /** Keeps `skippedMs` beside a store that outlives the launch. Servers never read it. */
  readonly #file: string | undefined;
  readonly #timeoutMs: number;
  /** By how much the present hold has set the nodes' time back. Undefined: their time runs. */
  #heldMs: number | undefined;
  #generation = 0;

  constructor(storeDir: string | undefined, timeoutMs: number) {
    this.#file = storeDir && join(storeDir, 'skipped-ms');
    this.#timeoutMs = timeoutMs;
    if (this.#file !== undefined && existsSync(this.#file)) this.skippedMs = Number(readFileSync(this.#file)) || 0;
  }

  async advance(nodes: readonly TimedNode[], duration: string | number, options: AdvanceOptions = {}): Promise<void> {
    const byMs = typeof duration === 'string' ? parseLongDurationMs(duration) : duration;
    const isValid = typeof byMs === 'number' && byMs >= 0 && this.skippedMs + byMs <= MAX_SKIPPED_MS;
    expect(
      isValid,
      'the time to advance',
      "milliseconds or a text such as '90s' or '1d12h', up to 100 years",
      duration,
    );
    const givenMs = workerTimeoutOf(options, this.#timeoutMs);
    const timeoutMs = givenMs ?? Math.min(WORKER_TIMEOUT_MS, this.#timeoutMs / 2);
    const patience = { timeoutMs, isFixed: givenMs !== undefined, spareMs: SPARE_TIMEOUTS * timeoutMs };
    // The nodes first read the latest messages of their clients, which belong to the time before the jump.
    await sleep(CLIENT_PAUSE_MS);
    let dueInMs = await this.#settle(nodes, patience);
    for (let leftMs = Math.ceil(byMs!); leftMs > 0;) {
      const stepMs = Math.min(leftMs, Math.ceil(dueInMs));
      leftMs -= stepMs;
      this.#set(this.skippedMs + stepMs);
      dueInMs = await this.#settle(nodes, patience);
    }
  }

  now(): Date {
    return new Date(Date.now() + this.skippedMs - (this.#heldMs ?? 0));
  }

  /** Returns to the system's time. Call it only when the nodes have no streams, whose time never goes back. */
  async reset(nodes: readonly TimedNode[]): Promise<void> {
    if (this.skippedMs === 0) return;
    this.#set(0);
    await this.#round(nodes, { isFirst: true, workers: undefined });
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
    let reports: TimeReport[];
    try {
      reports = await this.#awaitQuiet(nodes, patience);
    } catch (error) {
      // The first failure names the cause.
      await this.#release(nodes).catch(() => undefined);
      throw error;
    }
    reports = (await this.#release(nodes)) ?? reports;
    return Math.min(...reports.map(({ dueInMs = Infinity }) => dueInMs));
  }

  /** Asks the nodes until they deliver nothing more, or their traffic proves steady. Returns their last reports. */
  async #awaitQuiet(nodes: readonly TimedNode[], patience: Patience): Promise<TimeReport[]> {
    const { timeoutMs, isFixed } = patience;
    const first = ++this.#generation;
    for (let round = 1, quiet = 0, withoutBacklog = 0; ; round++) {
      const workers = timeoutMs > 0 ? { timeoutMs, isFixed, generation: this.#generation } : undefined;
      const heldBeforeMs = this.#heldMs ?? 0;
      const reports = await this.#round(nodes, { isFirst: round === 1, workers });
      if (this.#generation - first >= SURE_GENERATIONS) spend(patience, (this.#heldMs ?? 0) - heldBeforeMs);
      quiet = reports.every(({ isQuiet }) => isQuiet) ? quiet + 1 : 0;
      if (quiet === QUIET_ROUNDS) return reports;
      const states = reports.map((report) => report.workers);
      const isBusy = states.some((state) => state !== 'idle');
      withoutBacklog = states.includes('backlog') && patience.spareMs > 0 ? 0 : withoutBacklog + 1;
      if (withoutBacklog === QUIET_ROUNDS) {
        withoutBacklog = 0;
        const isSpare = ++this.#generation - first >= SURE_GENERATIONS;
        if (isSpare && (!isBusy || patience.spareMs <= 0)) return reports;
      }
      if (quiet === 0) await sleep(CLIENT_PAUSE_MS);
      if (isBusy) this.#heldMs ??= 0;
    }
  }

  /** Lets the nodes' time run again, if it is held. Returns their reports then. */
  async #release(nodes: readonly TimedNode[]): Promise<TimeReport[] | undefined> {
    if (this.#heldMs === undefined) return undefined;
    this.#set(this.skippedMs - Math.floor(this.#heldMs));
    this.#heldMs = undefined;
    return this.#round(nodes, { isFirst: false, workers: undefined });
  }

  /** Asks all nodes, until none awaits anything. */
  async #round(nodes: readonly TimedNode[], step: Pick<TimeQuestion, 'isFirst' | 'workers'>): Promise<TimeReport[]> {
    const time = { skippedMs: this.skippedMs, isHeld: this.#heldMs !== undefined };
    let awaited: string | undefined;
    const reports = await poll(this.#timeoutMs, async () => {
      const questions = nodes.map((node) => {
        const peers = nodes.filter((other) => other.state === 'running' && node.reaches(other) && other !== node);
        return node.call('setTime', { ...time, peers: peers.map(({ name }) => name), ...step });
      });
      const answers = (await Promise.all(questions)).flatMap((answer) => answer ?? []);
      if (time.isHeld) this.#heldMs = Math.max(this.#heldMs!, ...answers.map(({ heldMs }) => heldMs));
      awaited = answers.find((answer) => answer.awaited !== undefined)?.awaited;
      return awaited === undefined ? answers : undefined;
    });
    if (reports !== undefined) return reports;
    throw new Error(`the stream ${awaited} has no leader, or has not done what is due, after ${this.#timeoutMs} ms`);
  }
}

function spend(patience: Patience, ms: number): void {
  if (patience.spareMs <= 0) return;
  patience.spareMs -= ms;
  if (patience.spareMs > 0) return;
  warn(
    'advanceTime no longer waits for workers to finish, since new work keeps arriving; workerTimeoutMs waits longer',
  );
}
