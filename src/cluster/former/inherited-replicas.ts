/**
 * Looks for another history in the replicas that a version before 0.4 has written last. Those versions leave no mark of
 * a fork, which forked-replicas.ts needs, if a rolled-back majority restarts before the newer disk returns. Its leader
 * would then overwrite that disk's end like an uncommitted one. So each stream stays closed until it has been compared
 * with its other replicas, and has set aside what they lack.
 */
import type { NodeId } from '../../base/brand.ts';
import { reportIfBug } from '../../base/caught-bugs.ts';
import { type GroupId, type LogEnd, META_GROUP } from '../../raft/index.ts';
import type { MetaMember } from '../meta/meta-member.ts';
import { SET_ASIDE_RETRY_MS } from '../time-limits.ts';
import type { ForkedReplicasOptions } from '../rescue/forked-replicas.ts';
import { RescueObstacle, setAsideDiverged } from '../rescue/losses.ts';
import type { LogMatch } from '../rescue/step-messages.ts';
import { standingOf, type Surveys } from '../rescue/survey.ts';

export interface InheritedReplicasOptions extends ForkedReplicasOptions {
  readonly meta: Pick<MetaMember, 'inherited' | 'status'>;
  readonly answering: () => readonly NodeId[];
}

export class InheritedReplicas {
  readonly #options: InheritedReplicasOptions;
  /** The streams that wait for their comparison, each with the function that opens it. */
  readonly #closed = new Map<GroupId, () => void>();
  /** The streams that have been compared. They are watched until they follow a leader. */
  readonly #compared = new Set<GroupId>();
  #isBusy = false;
  #nextReviewMs = 0;

  constructor(options: InheritedReplicasOptions) {
    this.#options = options;
  }

  /** Returns false if the stream must stay closed for now. `retry` is then called later. */
  mayOpen(group: GroupId, retry: () => void): boolean {
    const { host, meta } = this.#options;
    // A replica that is no longer stored needs no comparison. That happens if another stream has taken its group number.
    if (!host.isStored(group)) meta.inherited.delete(group);
    if (!meta.inherited.has(group) || this.#compared.has(group)) return true;
    this.#closed.set(group, retry);
    return false;
  }

  /** Call it regularly. */
  async review(): Promise<void> {
    const { host, meta, runtime, logger } = this.#options;
    for (const group of meta.inherited) if (host.group(group)?.status.current === true) meta.inherited.delete(group);
    const stuck = [...meta.inherited].filter((group) => host.group(group)?.status.leader !== undefined);
    const closed = meta.status?.current === true ? [...this.#closed] : [];
    if (this.#isBusy || stuck.length + closed.length === 0 || runtime.monotonicMs() < this.#nextReviewMs) return;
    this.#isBusy = true;
    // Any other error than an obstacle means that a node has failed.
    const failed = (error: unknown): undefined => {
      reportIfBug(error);
      const level = error instanceof RescueObstacle ? 'error' : 'debug';
      if (level === 'error') this.#nextReviewMs = runtime.monotonicMs() + SET_ASIDE_RETRY_MS;
      logger[level]({ reason: (error as Error).message }, 'group.keepsOtherHistory');
    };
    const surveys = await this.#surveyOthers(closed.length > 0).catch(failed);
    if (surveys !== undefined) {
      for (const group of stuck) await this.#discardIfDiverged(group, surveys).catch(failed);
      for (const [group, open] of closed) await this.#compare(group, surveys).then(open, failed);
    }
    this.#isBusy = false;
  }

  async #surveyOthers(readsClosed: boolean): Promise<Surveys> {
    const { steps, answering, host } = this.#options;
    const others = answering().filter((node) => node !== host.node);
    const ask = async (node: NodeId) => [node, await steps.ask(node, 'survey', { readsClosed })] as const;
    return new Map(await Promise.all(others.map(ask)));
  }

  async #compare(group: GroupId, surveys: Surveys): Promise<void> {
    const { host, askPatiently } = this.#options;
    const own = host.isStored(group) ? await host.stored.standing(group) : undefined;
    if (own?.unread !== undefined) throw new RescueObstacle(`the disk does not return the log of group ${group}`);
    const end = own?.end;
    // Replicas that know of a loss elect no leader, and a rescue compares them.
    const [best] =
      [...surveys].find(([, survey]) => {
        const other = survey.names[group] === host.nameOf(group) ? standingOf(survey, group) : undefined;
        return end !== undefined && other?.condition === 'whole' && other.end.term > end.term;
      }) ?? [];
    if (best !== undefined && (await this.#match(best, group, end!, surveys)) !== 'has') {
      await setAsideDiverged({ group, node: host.node, best }, askPatiently);
    }
    this.#closed.delete(group);
    this.#compared.add(group);
  }

  /** A leader can't overwrite an entry that this replica knows to be committed. */
  async #discardIfDiverged(group: GroupId, surveys: Surveys): Promise<void> {
    const { host, steps, askPatiently } = this.#options;
    const status = host.group(group)?.status;
    const committed = status && host.care(group)?.entryAt(status.commitIndex);
    const best = status?.leader;
    if (best === undefined || committed === undefined || !surveys.has(best)) return;
    if ((await this.#match(best, group, committed, surveys)) !== 'differs') return;
    if (group !== META_GROUP) await setAsideDiverged({ group, node: host.node, best }, askPatiently);
    if (!steps.isClaimed) await steps.ask(host.node, 'discard', { group });
  }

  /** Whether the log of `node` has an entry. One that ends earlier, but in a later term, will never get it. */
  async #match(node: NodeId, group: GroupId, end: LogEnd, surveys: Surveys): Promise<LogMatch> {
    const other = standingOf(surveys.get(node)!, group)?.end;
    if (other !== undefined && other.index <= end.index && other.term > end.term) return 'differs';
    return (await this.#options.steps.ask(node, 'match', { ends: [{ group, end }] })).matches[0] ?? 'unknown';
  }
}
