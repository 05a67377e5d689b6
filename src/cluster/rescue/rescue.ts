/**
 * Owns the rescue of groups that can't elect a leader, as an operator or the node itself asks for it: whether it may
 * run, and its report. rescue-run.ts has the course of a rescue, and rescue-watch.ts finds out that one is needed.
 */
import type { NodeId } from '../../base/brand.ts';
import type { Logger } from '../../base/logger.ts';
import { randomToken } from '../../base/random-token.ts';
import type { GroupId } from '../../raft/index.ts';
import type { KnownNodes } from '../known-nodes.ts';
import type { Rescue, RescuedStream, RescueListener, RescueReport } from '../types.ts';
import { nodesThatAre } from './diagnosis.ts';
import { RescueRun } from './rescue-run.ts';
import { RescueWatch } from './rescue-watch.ts';
import { assess, catalogueSource, type DiagnosedStream, isWithinReach } from './situation.ts';
import { mayRescueItself, type Situation, unknownGroups } from './situation.ts';
import { CLAIMED, type Outcome, RescueSteps, type StepsOptions, STOPPED } from './steps.ts';

/** The apply level of the first version whose nodes know the steps of this rescue. */
const FIRST_LEVEL = 6;
const ID_CHARS = 16;
const POLL_MS = 200;
/** How long an operator's rescue waits for another one to end. */
const TURN_MS = 60_000;
/** How long a rescue follows streams whose data is being copied, and streams that have lost their leader again. */
const COPYING_MS = 9 * 60_000;
const STOPPED_MS = 5_000;

export interface RescueOptions extends Omit<StepsOptions, 'endOf'> {
  readonly knownNodes: KnownNodes;
  readonly logger: Logger;
  readonly leaderOf: (group: GroupId) => NodeId | undefined;
}

export class ClusterRescue implements Rescue {
  readonly #options: RescueOptions;
  readonly #steps: RescueSteps;
  readonly #watch: RescueWatch;
  #listener: RescueListener | undefined;

  constructor(options: RescueOptions) {
    this.#options = options;
    this.#steps = new RescueSteps({ ...options, endOf: (group) => this.#listener?.endOf(group) });
    this.#watch = new RescueWatch({
      ...options,
      tick: () => {
        this.#steps.review();
      },
      processes: () =>
        this.#answering()
          .map((node) => options.knownNodes.descriptionOf(node)!.instance)
          .join(),
      obstacle: () => this.#versionObstacle(),
      look: () => this.#look(this.#participants()),
      rescue: async () => {
        if (this.#areVersionsEqual()) await this.#run(undefined);
      },
    });
  }

  start(): void {
    this.#watch.start();
  }

  stop(): void {
    this.#watch.stop();
  }

  nodesChanged(): void {
    this.#steps.review();
    this.#watch.nodesChanged();
  }

  listen(listener: RescueListener): void {
    this.#listener = listener;
  }

  advice(group: GroupId): string | undefined {
    return this.#watch.advice(group);
  }

  get needsOperator(): boolean {
    return this.#watch.needsOperator;
  }

  get lastRescueUs(): number | undefined {
    return this.#options.entry.identityChangedUs;
  }

  async plan(): Promise<RescueReport> {
    const missing = this.#options.entry.awaitedFounders();
    if (missing !== undefined) return this.#foundingReport(missing);
    const situation = await this.#look(this.#participants());
    checkNeeded(situation);
    return reportOf(
      situation,
      situation.stopped.map((stream) => describe(stream, situation)),
    );
  }

  async carryOut(confirmed: readonly string[]): Promise<RescueReport> {
    const { entry, runtime } = this.#options;
    const missing = entry.awaitedFounders();
    if (missing !== undefined) {
      checkConfirmed(missing, confirmed);
      await entry.foundWithoutMissing();
      return this.#foundingReport(missing);
    }
    const endMs = runtime.monotonicMs() + TURN_MS;
    for (;;) {
      try {
        return await this.#run(confirmed);
      } catch (error) {
        if ((error as Error).message !== CLAIMED || runtime.monotonicMs() > endMs) throw error;
      }
      await this.#pause();
    }
  }

  /** `confirmed`: the silent nodes that an operator gives up; undefined if there is no operator. */
  async #run(confirmed: readonly string[] | undefined): Promise<RescueReport> {
    const { runtime, logger } = this.#options;
    const [id, nodes, isAutomatic] = [randomToken(runtime, ID_CHARS), this.#participants(), confirmed === undefined];
    const look = (): Promise<Situation> => this.#look(nodes, id);
    const run = new RescueRun({ id, nodes, isAutomatic, steps: this.#steps, runtime, look });
    const { before, appointed, after } = await run.claiming(async () => {
      const situation = await look();
      if (confirmed !== undefined) {
        checkNeeded(situation);
        if (situation.silent.length > 0) checkConfirmed(situation.silent, confirmed);
      }
      if (!(isAutomatic ? mayRescueItself(situation) : hasWork(situation)))
        return { before: situation, after: situation };
      logger.warn({ isAutomatic, nodes, silent: situation.silent }, 'rescue.begun');
      return { before: situation, appointed: await run.carryOut(situation), after: await look() };
    });
    const report = reportOf(before, await this.#results(before, appointed ?? [], after), after);
    if (appointed !== undefined) this.#announce(report, isAutomatic);
    return report;
  }

  /** Waits until the streams serve, including those that an earlier rescue has left to copy their data. */
  async #results(before: Situation, appointed: DiagnosedStream[], after: Situation): Promise<RescuedStream[]> {
    const { surveys } = after;
    const copying = after.streams.filter(({ group, best }) => best && surveys.get(best)!.open[group]!.awaitsMajority);
    const byGroup = (streams: readonly DiagnosedStream[]) => new Map(streams.map((stream) => [stream.group, stream]));
    const led = byGroup([...copying, ...appointed]);
    const outcomes = await this.#outcomes([...led.values()]);
    // A stream with one replica starts empty by itself on an empty node, but the operator must learn of that.
    const emptied = before.stopped.filter(({ copies }) => copies.length === 0);
    const replicas = byGroup(before.streams);
    return Array.from(byGroup([...emptied, ...after.stopped, ...led.values()]).values(), (stream) => {
      const { state, end } = outcomes.get(stream.group) ?? STOPPED;
      const { members } = replicas.get(stream.group) ?? stream;
      return { ...describe(stream, after), replicas: members.length, state, ...end };
    });
  }

  async #outcomes(streams: readonly DiagnosedStream[]): Promise<ReadonlyMap<GroupId, Outcome>> {
    const { runtime, leaderOf } = this.#options;
    const outcomes = new Map<GroupId, Outcome>();
    const ledMs = new Map(streams.map(({ group }) => [group, runtime.monotonicMs()]));
    const endMs = runtime.monotonicMs() + COPYING_MS;
    const askLeader = async (node: NodeId, groups: readonly GroupId[]): Promise<void> => {
      // If the node has failed, its streams count as stopped.
      const answers = await this.#steps.ask(node, 'outcomes', { groups }).catch(() => []);
      for (const [at, group] of groups.entries()) {
        const outcome = answers[at] ?? STOPPED;
        outcomes.set(group, outcome);
        if (outcome.state === 'waits') ledMs.set(group, runtime.monotonicMs());
      }
    };
    for (let open = streams; ;) {
      // The appointed node may have handed the stream over.
      const groupsOf = new Map<NodeId, GroupId[]>();
      for (const { group, best } of open) {
        const node = leaderOf(group) ?? best!;
        groupsOf
          .set(node, groupsOf.get(node) ?? [])
          .get(node)!
          .push(group);
      }
      await Promise.all(Array.from(groupsOf, ([node, groups]) => askLeader(node, groups)));
      const nowMs = runtime.monotonicMs();
      open = open.filter(
        ({ group }) => outcomes.get(group)!.state !== 'serves' && nowMs - ledMs.get(group)! < STOPPED_MS,
      );
      if (open.length === 0 || nowMs > endMs) return outcomes;
      await this.#pause();
    }
  }

  #announce(report: RescueReport, isAutomatic: boolean): void {
    for (const { account, stream, fate, state, node, lastSeq, discarded } of report.streams) {
      const event = state === 'stopped' ? 'stream.notRescued' : 'stream.rescued';
      this.#options.logger.warn({ account, stream, fate, leader: node, lastSeq, discarded }, event);
    }
    this.#listener?.rescued(report, isAutomatic);
  }

  /** `id`: the rescue that holds the claims, if there is one. */
  async #look(nodes: readonly NodeId[], id?: string): Promise<Situation> {
    const ask = async (node: NodeId) => [node, await this.#steps.ask(node, 'survey', { id })] as const;
    const surveys = new Map(await Promise.all(nodes.map(ask)));
    const source = catalogueSource(surveys);
    if (source === undefined) throw new Error('no node that answers has the catalogue');
    return assess(surveys, await this.#steps.ask(source, 'catalogue', {}));
  }

  /** The nodes with JetStream that can be reached, including this one, sorted by name. */
  #answering(): NodeId[] {
    const { knownNodes, isUp } = this.#options;
    const storing = knownNodes.known().filter(({ node, jetstream }) => jetstream && isUp(node));
    return storing.map(({ node }) => node).sort();
  }

  /** Undefined unless a node that answers is too old for a rescue. */
  #versionObstacle(): string | undefined {
    const nodes = this.#answering().map((node) => this.#options.knownNodes.descriptionOf(node)!);
    const old = nodes.find(({ applyLevel }) => applyLevel < FIRST_LEVEL);
    return old && `a rescue is not possible while ${old.node} runs version ${old.version}: upgrade it first`;
  }

  /** The nodes that take part in a rescue. @throws {Error} if one of them can't */
  #participants(): NodeId[] {
    const obstacle = this.#versionObstacle();
    if (obstacle !== undefined) throw new Error(obstacle);
    return this.#answering();
  }

  #areVersionsEqual(): boolean {
    const { knownNodes, isUp } = this.#options;
    return knownNodes.known().every(({ node, applyLevel }) => !isUp(node) || applyLevel === knownNodes.self.applyLevel);
  }

  #foundingReport(missing: readonly string[]): RescueReport {
    const nothing = { empty: [], streams: [], unknownGroups: [] };
    return { ...nothing, founds: true, survivors: this.#answering(), lost: missing, clusterHasMajority: false };
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#options.runtime.after(POLL_MS, resolve));
  }
}

function hasWork({ meta, silent, stopped, surveys }: Situation): boolean {
  return !meta.canElect || silent.length > 0 || stopped.some((stream) => isWithinReach(stream, surveys));
}

/** A rescue that is repeated after its end succeeds, but a cluster that never needed one says so. */
function checkNeeded(situation: Situation): void {
  const isRepeated = [...situation.surveys.values()].some(({ wasRescued }) => wasRescued);
  if (isRepeated || hasWork(situation) || situation.stopped.length > 0) return;
  throw new Error('all nodes answer, and every group can elect a leader: nothing is to be rescued');
}

function checkConfirmed(silent: readonly string[], confirmed: readonly string[]): void {
  if (silent.join() === confirmed.join()) return;
  throw new Error(`the nodes that do not answer are now ${silent.join(', ')}: look again before you decide`);
}

function describe(stream: DiagnosedStream, { surveys }: Situation): RescuedStream {
  const { account, name, members, copies, best, rivals, group } = stream;
  // A closed replica may have a better log.
  const isChosen = best !== undefined && copies.every((node) => surveys.get(node)!.open[group] !== undefined);
  return {
    account,
    stream: name,
    fate: copies.length === 0 ? 'lost' : 'doubtful',
    replicas: members.length,
    left: copies,
    ...(isChosen && { node: best }),
    ...(stream.isDivided && { discarded: rivals }),
  };
}

function reportOf(before: Situation, streams: readonly RescuedStream[], after = before): RescueReport {
  const { surveys, meta, silent } = before;
  return {
    founds: false,
    survivors: [...surveys.keys()],
    lost: silent,
    empty: nodesThatAre('empty', meta),
    clusterHasMajority: meta.canElect,
    streams,
    unknownGroups: unknownGroups(after),
  };
}
