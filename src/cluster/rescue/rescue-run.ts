/**
 * Runs one rescue of groups that can't elect a leader, step by step, on the coordinating node.
 *
 * 1. It claims every node that answers, so that no other rescue runs meanwhile.
 * 2. The cluster takes a new identity. Disks that take no part are refused from then on, and so stay untouched.
 * 3. If the meta group can't elect, its best replica is appointed as the leader. Silent nodes are removed.
 * 4. With the catalogue complete, the nodes open their streams, and each stream that can't elect continues likewise.
 *
 * Before a leader is appointed, the other nodes set aside what its history lacks (losses.ts).
 * Nothing records the progress. If a node fails on the way, the next rescue finds what is left to do.
 */
import type { NodeId } from '../../base/brand.ts';
import { settleAll } from '../../base/caught-bugs.ts';
import { UnavailableError } from '../../base/errors.ts';
import { pause, type Runtime } from '../../base/runtime.ts';
import { type GroupId, META_GROUP, type Term } from '../../raft/index.ts';
import { MAX_META_VOTERS } from '../meta/formation-protocol.ts';
import { RESCUE_STALL_TIMEOUT_MS, RESCUE_POLL_MS } from '../time-limits.ts';
import { compareEnds, diagnose, type Diagnosis, needsNoOperator } from './diagnosis.ts';
import {
  type AskPatiently,
  checkCapacity,
  type Loss,
  lossesOfCutLogs,
  lossesOfOrphans,
  lossesOfDiverged,
  RescueObstacle,
  setAside,
} from './losses.ts';
import {
  catalogueSource,
  type DiagnosedStream,
  hasOtherVoters,
  isOpen,
  isWithinReach,
  type Situation,
} from './situation.ts';
import type { Answer, Question, RescueSteps, Step } from './steps.ts';
import type { Surveys } from './survey.ts';

const STREAMS_AT_ONCE = 32;

export interface Look extends Question<'survey'> {
  /** True if the best replica of each stream must be final. For that, some may have to be read whole. */
  readonly weighs?: boolean;
}

export interface RunOptions {
  readonly id: string;
  /** The nodes that answer, sorted by name. */
  readonly nodes: readonly NodeId[];
  /** True if no operator has confirmed the rescue. It then leaves alone what needs one. */
  readonly isAutomatic: boolean;
  readonly steps: Pick<RescueSteps, 'ask'>;
  readonly runtime: Runtime;
  /** Surveys the nodes, in the name of this rescue. With `readsClosed`, closed replicas are compared as well. */
  readonly look: (how?: Look) => Promise<Situation>;
  readonly askPatiently: AskPatiently;
}

export class RescueRun {
  /** The run adds a loss here once its node has set it aside. */
  readonly losses: Loss[] = [];
  readonly #options: RunOptions;
  #metaLeader: Promise<NodeId> | undefined;
  #hasGivenUpCatalogue = false;

  constructor(options: RunOptions) {
    this.#options = options;
  }

  /** Claims the nodes in the order of their names, so that one of two rescues gets all. Releases them after `work`. */
  async claiming<T>(work: () => Promise<T>): Promise<T> {
    const { nodes } = this.#options;
    try {
      for (const node of nodes) await this.#ask(node, 'claim', {});
      return await work();
    } finally {
      // A node that can't be reached ends the claim by itself.
      await settleAll(nodes.map((node) => this.#ask(node, 'release', {})));
    }
  }

  /** Resolves with the streams that got a leader appointed, each as it was just before. @throws {Error} */
  async carryOut(situation: Situation): Promise<DiagnosedStream[]> {
    await this.#changeIdentity(situation);
    if (!situation.meta.canElect) await this.#continueMeta();
    for (const node of situation.silent) await this.#changeCatalogue('remove', { node });
    await this.#inParallel(await this.#stoppedStreams(), (stream) => this.#assignToCopies(stream));
    return this.#continueStreams(await this.#stoppedStreams());
  }

  async #changeIdentity({ surveys, lastGroup }: Situation): Promise<void> {
    const { nodes } = this.#options;
    const survivors = nodes.filter((node) => surveys.get(node)!.isMember);
    const nextGroup = (lastGroup + 1) as GroupId;
    await Promise.all(survivors.map((node) => this.#ask(node, 'prepare', { survivors, nextGroup })));
    await Promise.all(survivors.map((node) => this.#ask(node, 'commit', {})));
    // The empty nodes may join now.
    await Promise.all(nodes.filter((node) => !survivors.includes(node)).map((node) => this.#ask(node, 'commit', {})));
  }

  async #continueMeta(): Promise<void> {
    const situation = await this.#fence([META_GROUP]);
    await this.#setAside(await lossesOfOrphans(situation, this.#options.askPatiently));
    const { surveys } = situation;
    const members = [...surveys.keys()].filter((node) => surveys.get(node)!.open[META_GROUP] !== undefined);
    const diagnosis = diagnose(META_GROUP, members, surveys);
    this.#hasGivenUpCatalogue = diagnosis.diverged.length > 0;
    const former = surveys.get(diagnosis.best!)!.open[META_GROUP]!.voterSets.flat();
    const staying = members.filter((node) => former.includes(node));
    const voters = [...new Set([diagnosis.best!, ...staying])].slice(0, MAX_META_VOTERS);
    await this.#appoint(META_GROUP, diagnosis, surveys, { voters, learners: members, generation: 0 });
  }

  /** Waits until the streams without a leader or with wrong voters are open, and returns those that this rescue may help. */
  async #stoppedStreams(): Promise<DiagnosedStream[]> {
    const { look, runtime, isAutomatic } = this.#options;
    let [fewest, sinceMs] = [Infinity, 0];
    for (;;) {
      const { streams, stopped, surveys } = await look();
      const hasLeader = [...surveys.values()].some(({ leadsMeta }) => leadsMeta);
      const isAstray = (stream: DiagnosedStream): boolean =>
        this.#hasGivenUpCatalogue && hasOtherVoters(stream, surveys);
      const closed = streams.filter(
        (stream) => (!stream.canElect || isAstray(stream)) && !isOpen(stream, surveys),
      ).length;
      const awaited = hasLeader ? closed : Number.MAX_SAFE_INTEGER;
      if (awaited < fewest) [fewest, sinceMs] = [awaited, runtime.monotonicMs()];
      if (awaited === 0 || runtime.monotonicMs() - sinceMs > RESCUE_STALL_TIMEOUT_MS) {
        if (!hasLeader) throw new Error('the meta group has no leader');
        const isAllowed = (stream: DiagnosedStream): boolean =>
          !isAutomatic || (stream.storage === 'file' && needsNoOperator(stream));
        const needy = new Set([...stopped, ...streams.filter(isAstray)]);
        const chosen = [...needy].filter((stream) => isWithinReach(stream, surveys) && isAllowed(stream));
        if (chosen.some((stream) => !isOpen(stream, surveys))) checkClosed(chosen, await look({ readsClosed: true }));
        return chosen;
      }
      await pause(runtime, RESCUE_POLL_MS);
    }
  }

  /**
   * Takes the silent nodes out of the stream. A node that the stream has left may have the best copy, so it becomes a
   * member for a moment: it then holds the stream until the group has reached its final members.
   */
  async #assignToCopies({ group, members, holders, copies }: DiagnosedStream): Promise<void> {
    const former = copies.filter((node) => !holders.includes(node));
    if (former.length > 0) await this.#changeCatalogue('reassign', { group, members: [...members, ...former] });
    const answering = (nodes: readonly NodeId[]): NodeId[] =>
      nodes.filter((node) => this.#options.nodes.includes(node));
    const candidates = answering([...new Set([...copies, ...holders])]);
    const left = answering(members).length > 0 ? answering(members) : candidates.slice(0, members.length);
    if (former.length === 0 && answering(members).length === members.length) return;
    await this.#changeCatalogue('reassign', { group, members: left, numReplicas: left.length });
  }

  async #continueStreams(stopped: readonly DiagnosedStream[]): Promise<DiagnosedStream[]> {
    const groups = new Set(stopped.map(({ group }) => group));
    const { streams, surveys } = await this.#fence([...groups]);
    const fenced = streams.filter(({ group, best }) => groups.has(group) && best !== undefined);
    const { askPatiently } = this.#options;
    await this.#setAside([
      ...(await lossesOfCutLogs(fenced, surveys, askPatiently)),
      ...(await lossesOfDiverged(fenced, askPatiently)),
    ]);
    await this.#inParallel(fenced, (stream) => {
      const { group, best, members, generation } = stream;
      return this.#appoint(group, stream, surveys, { voters: [...members, best!], learners: [], generation });
    });
    return fenced;
  }

  async #setAside(losses: readonly Loss[]): Promise<void> {
    checkCapacity(losses);
    this.losses.push(...(await setAside(losses, this.#options.askPatiently)));
  }

  /** The best log is chosen from the returned situation, in which none can grow any more. */
  async #fence(groups: readonly GroupId[]): Promise<Situation> {
    await Promise.all(this.#options.nodes.map((node) => this.#ask(node, 'fence', { groups })));
    const isMeta = groups.includes(META_GROUP);
    // Until the meta group continues, many streams may be closed.
    return this.#options.look({ readsClosed: isMeta, weighs: !isMeta });
  }

  async #appoint(
    group: GroupId,
    { best, diverged }: Diagnosis,
    surveys: Surveys,
    members: Pick<Question<'appoint'>, 'voters' | 'learners' | 'generation'>,
  ): Promise<void> {
    const latestTerm = Math.max(...Array.from(surveys.values(), ({ open }) => open[group]?.term ?? 0)) as Term;
    await Promise.all(diverged.map((node) => this.#ask(node, 'discard', { group })));
    await this.#ask(best!, 'appoint', { group, latestTerm, ...members });
  }

  /** Repeats the step until a meta leader has carried it out. */
  async #changeCatalogue<S extends 'remove' | 'reassign'>(step: S, question: Omit<Question<S>, 'id'>): Promise<void> {
    const { runtime, look } = this.#options;
    const endMs = runtime.monotonicMs() + RESCUE_STALL_TIMEOUT_MS;
    for (;;) {
      try {
        this.#metaLeader ??= look().then(({ surveys }) => catalogueSource(surveys)!);
        await this.#ask(await this.#metaLeader, step, question);
        return;
      } catch (error) {
        if (!(error instanceof UnavailableError) || runtime.monotonicMs() > endMs) throw error;
        this.#metaLeader = undefined;
      }
      await pause(runtime, RESCUE_POLL_MS);
    }
  }

  async #inParallel<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
    const queue = items.values();
    const worker = async (): Promise<void> => {
      for (const item of queue) await work(item);
    };
    await Promise.all(Array.from({ length: STREAMS_AT_ONCE }, worker));
  }

  #ask<S extends Step>(node: NodeId, step: S, question: Omit<Question<S>, 'id'>): Promise<Answer<S>> {
    return this.#options.steps.ask(node, step, { ...question, id: this.#options.id } as Question<S>);
  }
}

/** A replica that is still closed may be merely slow, so no stream continues from a worse one. @throws {RescueObstacle} */
function checkClosed(streams: readonly DiagnosedStream[], { surveys }: Situation): void {
  for (const { group, name, holders } of streams) {
    const openEnds = [...surveys.values()].flatMap(({ open }) => open[group]?.end ?? []);
    for (const node of openEnds.length > 0 ? holders : []) {
      const closed = surveys.get(node)?.stored[group];
      if (closed === undefined) continue;
      if (closed.unread === undefined && openEnds.some((end) => compareEnds(end, closed.end) >= 0)) continue;
      throw new RescueObstacle(
        `${node} may have the best copy of ${name}, and has not opened it yet: wait, or stop ${node} to continue without it`,
      );
    }
  }
}
