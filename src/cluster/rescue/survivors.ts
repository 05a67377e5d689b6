/**
 * Continues the streams of this node that have two voters, of which the other was removed from the cluster and doesn't
 * answer. Such a group can't commit the change that replaces that voter. But this replica has every committed entry, so
 * it can lead the new members without a rescue. docs/internals/raft.md says why that is safe.
 */
import { reportIfBug } from '../../base/caught-bugs.ts';
import type { Logger } from '../../base/logger.ts';
import type { GroupId, Term } from '../../raft/index.ts';
import type { StreamAssignment } from '../types.ts';
import { compareEnds } from './diagnosis.ts';
import { type DiagnosedStream, isOpen, type Situation } from './situation.ts';
import type { RescueSteps, StepsOptions } from './steps.ts';
import type { Surveys } from './survey.ts';

export interface SurvivorsOptions extends Pick<StepsOptions, 'host' | 'meta' | 'isUp'> {
  readonly logger: Logger;
  readonly steps: Pick<RescueSteps, 'isClaimed'>;
  readonly look: () => Promise<Situation>;
}

export class Survivors {
  readonly #options: SurvivorsOptions;
  #isBusy = false;

  constructor(options: SurvivorsOptions) {
    this.#options = options;
  }

  /** Call it regularly. */
  async review(): Promise<void> {
    const { host, logger, look } = this.#options;
    if (this.#isBusy || [...host.leaderlessGroups()].every((group) => this.#replacement(group) === undefined)) return;
    this.#isBusy = true;
    try {
      const { stopped, surveys } = await look();
      for (const stream of stopped) await this.#continue(stream, surveys);
    } catch (error) {
      reportIfBug(error);
      // A node has just failed. The next review looks again.
      logger.debug({ reason: String(error) }, 'rescue.surveyFailed');
    }
    this.#isBusy = false;
  }

  /** The stream's assignment, if that replaces the removed voter for which this replica waits by nodes that are up. */
  #replacement(group: GroupId): StreamAssignment | undefined {
    const { host, meta, steps, isUp } = this.#options;
    const other = host.care(group)?.dispensableVoter;
    if (other === undefined || isUp(other) || !meta.catalogue.wasRemoved(other)) return undefined;
    // If both voters were removed, each could otherwise continue without the other.
    if (meta.status?.current !== true || meta.catalogue.wasRemoved(host.node) || steps.isClaimed) return undefined;
    const assignment = meta.catalogue.streamOfGroup(group);
    const isReady = assignment?.reconfiguration !== undefined && assignment.members.every((node) => isUp(node));
    return isReady && host.group(group)?.status.leader === undefined ? assignment : undefined;
  }

  async #continue(stream: DiagnosedStream, surveys: Surveys): Promise<void> {
    const { host } = this.#options;
    const { group, members, holders, generation } = stream;
    if (this.#replacement(group)?.generation !== generation || !isOpen(stream, surveys)) return;
    const care = host.care(group)!;
    if (!holders.every((node) => surveys.has(node) || node === care.dispensableVoter)) return;
    // This node may itself have been replaced once, and have returned with its old log.
    const own = care.standing();
    const replicas = [...surveys.values()].flatMap(({ open }) => open[group] ?? []);
    if (replicas.some(({ condition, end }) => condition === 'damaged' || compareEnds(end, own.end) > 0)) return;
    const latestTerm = Math.max(own.term, ...replicas.map(({ term }) => term)) as Term;
    await care.appoint({ voters: [...members, host.node], learners: [], generation, latestTerm });
  }
}
