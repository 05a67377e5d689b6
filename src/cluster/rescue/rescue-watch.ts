/**
 * Detects groups of this node that can't elect a leader, and reports why and what an operator can do. If an operator
 * could make no better choice, it starts the rescue itself.
 */
import { reportIfBug } from '../../base/caught-bugs.ts';
import type { Logger } from '../../base/logger.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import { LEADERLESS_MS } from '../../base/time-limits.ts';
import { type GroupId, META_GROUP, type RaftHost } from '../../raft/index.ts';
import type { LinkFailure } from '../link-failures.ts';
import type { MetaJoiner } from '../meta/meta-joiner.ts';
import { FIRST_ELECTION_MS, RESCUE_AFTER_MS, RESCUE_WATCH_MS, SURVEY_AGAIN_MS } from '../time-limits.ts';
import { adviceFor, COMMAND, isBeingFounded, KEEPS_READING } from './advice.ts';
import { RescueObstacle } from './losses.ts';
import { mayRescueItself, type Situation } from './situation.ts';

const NO_OPERATOR =
  'the command needs a user of the system account: first add one to the configuration of this node, and reload it';
const ABOUT_TO_RESCUE = 'the cluster is about to rescue itself';
const MAX_OBSTACLES = 8;

export interface RescueWatchOptions {
  readonly host: RaftHost;
  readonly joiner: MetaJoiner;
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** See `PeerOptions.hasOperator`. */
  readonly hasOperator: () => boolean;
  /** See `KnownNodes.obstacles`. */
  readonly obstacles: () => readonly LinkFailure[];
  readonly tick: () => void;
  /** Returns a text that changes whenever a node connects, disconnects or restarts. */
  readonly processes: () => string;
  readonly look: () => Promise<Situation>;
  readonly rescue: () => Promise<void>;
}

export class RescueWatch {
  readonly #options: RescueWatchOptions;
  /** Since when each group of this node has had no leader. */
  #leaderless = new Map<GroupId, number>();
  #advice = new Map<GroupId, string>();
  #needsOperator = false;
  /** The obstacle that stopped this node's last rescue, if only a person can remove it. */
  #obstacle: string | undefined;
  #logged: string | undefined;
  #processes = '';
  #nextSurveyMs = 0;
  /** When this node last waited for the other founders. */
  #awaitedFoundersMs = -Infinity;
  #isLooking = false;
  #isRescuing = false;
  #timer: Timer | undefined;

  constructor(options: RescueWatchOptions) {
    this.#options = options;
  }

  start(): void {
    this.#timer = this.#options.runtime.after(RESCUE_WATCH_MS, () => {
      this.start();
      this.#tick();
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** The advice must not outlive the state that it describes. */
  nodesChanged(): void {
    const processes = this.#options.processes();
    if (processes === this.#processes) return;
    this.#processes = processes;
    this.#advice = new Map();
    this.#obstacle = undefined;
    this.#nextSurveyMs = 0;
  }

  /** See `Rescue.advice`. */
  advice(group: GroupId): string | undefined {
    const advice = this.#plainAdvice(group);
    return advice?.includes(COMMAND) === true && !this.#options.hasOperator() ? `${advice}; ${NO_OPERATOR}` : advice;
  }

  #plainAdvice(group: GroupId): string | undefined {
    const missing = group === META_GROUP ? this.#options.joiner.awaitedFounders() : undefined;
    if (missing?.length === 0) return undefined;
    const advice = missing
      ? `a new cluster needs all its nodes, and waits for ${missing.join(', ')}`
      : this.#advice.get(group);
    if (advice === undefined && group !== META_GROUP) return undefined;
    const obstacles = this.#options.obstacles().slice(0, MAX_OBSTACLES);
    // Such a node runs, and has its data.
    const mistakes = obstacles.filter(({ isMistake }) => isMistake);
    const listed = (failures: LinkFailure[]): string => failures.map(({ message }) => message).join('; ');
    if (missing === undefined && mistakes.length > 0) return `other nodes can't be reached (${listed(mistakes)})`;
    return advice !== undefined && obstacles.length > 0 ? `${advice}; ${listed(obstacles)}` : advice;
  }

  get needsOperator(): boolean {
    return this.#needsOperator && !this.#options.obstacles().some(({ isTooOld }) => isTooOld);
  }

  #tick(): void {
    const { host, joiner, runtime, tick } = this.#options;
    tick();
    const nowMs = runtime.monotonicMs();
    const groups = [...host.leaderlessGroups(), ...(host.group(META_GROUP) === undefined ? [META_GROUP] : [])];
    if (joiner.awaitedFounders() !== undefined) this.#awaitedFoundersMs = nowMs;
    const before = this.#leaderless;
    this.#leaderless = new Map(groups.map((group) => [group, before.get(group) ?? nowMs]));
    const isOverdue = (sinceMs: number): boolean => nowMs - sinceMs >= LEADERLESS_MS;
    const overdue = groups.filter((group) => isOverdue(this.#leaderless.get(group)!));
    // After a start, thousands of groups elect in waves. Surveys would only slow them down.
    const areElecting = [...before].some(([group, sinceMs]) => isOverdue(sinceMs) && !this.#leaderless.has(group));
    if (areElecting) this.#nextSurveyMs = nowMs + RESCUE_WATCH_MS / 2;
    if (overdue.length === 0) this.#obstacle = undefined;
    if (overdue.length === 0) this.#conclude(new Map(), false);
    else if (joiner.awaitedFounders() !== undefined) this.#log('cluster.waitsForNodes', this.advice(META_GROUP));
    else if (!this.#isLooking && nowMs >= this.#nextSurveyMs) void this.#look();
  }

  async #look(): Promise<void> {
    const { look, runtime, logger } = this.#options;
    this.#isLooking = true;
    try {
      const processes = this.#processes;
      const situation = await look();
      if (processes !== this.#processes) throw new Error('the nodes have changed');
      const isAutomatic = mayRescueItself(situation);
      const remedy = isAutomatic ? (this.#obstacle ?? ABOUT_TO_RESCUE) : undefined;
      const nowMs = runtime.monotonicMs();
      const electingMs = nowMs - Math.max(this.#awaitedFoundersMs, this.#leaderless.get(META_GROUP) ?? nowMs);
      const isTooEarly = isBeingFounded(situation) && electingMs < FIRST_ELECTION_MS;
      const advice = isTooEarly ? new Map<GroupId, string>() : adviceFor(situation, remedy);
      const mayPass = [...advice.values()].every((text) => text.endsWith(KEEPS_READING));
      this.#conclude(advice, remedy !== ABOUT_TO_RESCUE && !mayPass);
      if (this.#needsOperator) this.#nextSurveyMs = nowMs + SURVEY_AGAIN_MS;
      const isDue = [...this.#advice.keys()].some(
        (id) => nowMs - (this.#leaderless.get(id) ?? nowMs) >= RESCUE_AFTER_MS,
      );
      if (isAutomatic && isDue && !this.#isRescuing) void this.#rescue();
    } catch (error) {
      reportIfBug(error);
      // A node has just failed. The next tick looks again.
      logger.debug({ reason: String(error) }, 'rescue.surveyFailed');
      this.#conclude(new Map(), false);
    }
    this.#isLooking = false;
  }

  async #rescue(): Promise<void> {
    this.#isRescuing = true;
    await this.#options.rescue().catch((error: unknown) => {
      reportIfBug(error);
      if (error instanceof RescueObstacle) this.#obstacle = error.message;
      this.#options.logger.info({ reason: (error as Error).message }, 'rescue.postponed');
    });
    this.#isRescuing = false;
  }

  #conclude(advice: Map<GroupId, string>, needsOperator: boolean): void {
    this.#advice = advice;
    this.#needsOperator = needsOperator && advice.size > 0;
    const [first] = advice;
    this.#log('cluster.cannotElect', first && this.advice(first[0]), { group: first?.[0], groups: advice.size });
  }

  /** Writes one line for each change of the advice. */
  #log(event: string, advice: string | undefined, fields?: object): void {
    if (advice !== undefined && advice !== this.#logged) this.#options.logger.warn({ ...fields, advice }, event);
    this.#logged = advice;
  }
}
