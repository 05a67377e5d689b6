/**
 * Changes the members of each group that this node leads to those that the catalogue lists, and reports to the meta
 * leader when the change is done.
 *
 * The catalogue names the new members, and the group's leader changes the group by joint consensus. Only when exactly
 * these members are committed in the group is the change completed in the catalogue, and only then do other nodes
 * delete their replicas. Every step can be repeated: the next leader of the group starts with the first step, and finds
 * what is already done. So any node may stop at any time.
 *
 * The assignment's generation numbers these decisions, and is part of the group's membership. So a leader with an
 * outdated catalogue can't return the group to the members of an earlier decision.
 *
 * A leader that is not among the new members transfers its leadership first, as soon as one of them is a voter.
 * Publishes wait during the transfer. Otherwise they could be lost with the leader's last entries.
 */
import type { NodeId } from '../base/brand.ts';
import { reportIfBug } from '../base/caught-bugs.ts';
import type { Logger } from '../base/logger.ts';
import type { Runtime, Timer } from '../base/runtime.ts';
import type { GroupHandle, GroupId } from '../raft/index.ts';
import { MOVE_RETRY_MS } from './time-limits.ts';
import type { StreamAssignment } from './types.ts';

export interface ReconfiguratorOptions {
  readonly node: NodeId;
  readonly runtime: Runtime;
  readonly logger: Logger;
  readonly assignment: (group: GroupId) => StreamAssignment | undefined;
  readonly group: (group: GroupId) => GroupHandle | undefined;
  /** See `NodeFitness.gradeOf`. */
  readonly gradeOf: (node: NodeId) => number;
  /** Reports a completed change to the meta leader. Rejects if the report may have been lost. */
  readonly settle: (assignment: StreamAssignment) => Promise<void>;
}

interface Drive {
  readonly generation: number;
  timer: Timer | undefined;
}

export class Reconfigurator {
  readonly #options: ReconfiguratorOptions;
  readonly #drives = new Map<GroupId, Drive>();
  #stopped = false;

  constructor(options: ReconfiguratorOptions) {
    this.#options = options;
  }

  /** Call it whenever the group's status or its stream's assignment changed. */
  review(group: GroupId): void {
    const assignment = this.#options.assignment(group);
    const isOurs = assignment?.reconfiguration !== undefined && this.#led(group) !== undefined && !this.#stopped;
    const drive = this.#drives.get(group);
    if (isOurs && drive?.generation === assignment.generation) return;
    drive?.timer?.cancel();
    this.#drives.delete(group);
    if (!isOurs) return;
    const next: Drive = { generation: assignment.generation, timer: undefined };
    this.#drives.set(group, next);
    // This method may have been called by the group itself during one of its own steps.
    this.#options.runtime.defer(() => {
      this.#begin(group, next);
    });
  }

  stop(): void {
    this.#stopped = true;
    for (const { timer } of this.#drives.values()) timer?.cancel();
    this.#drives.clear();
  }

  #led(group: GroupId): GroupHandle | undefined {
    const handle = this.#options.group(group);
    return handle?.status.role === 'leader' && handle.status.ready ? handle : undefined;
  }

  #begin(group: GroupId, drive: Drive): void {
    if (this.#drives.get(group) !== drive) return;
    const { runtime, logger } = this.#options;
    const again = (): void => {
      if (this.#drives.get(group) !== drive) return;
      drive.timer = runtime.after(MOVE_RETRY_MS, () => {
        this.#begin(group, drive);
      });
    };
    // After each step the state is checked again, because a report may be late or lost.
    this.#step(group, drive).then(again, (error: unknown) => {
      reportIfBug(error);
      logger.debug({ group, reason: String(error) }, 'stream.reconfigurationWaits');
      again();
    });
  }

  async #step(group: GroupId, drive: Drive): Promise<void> {
    const { node, logger, settle, assignment: find } = this.#options;
    const assignment = find(group);
    const handle = this.#led(group);
    if (assignment?.reconfiguration === undefined || handle === undefined) {
      this.#drives.delete(group);
      return;
    }
    const { members } = assignment;
    if (!members.includes(node)) {
      await this.#handOver(handle, members, drive.generation);
      return;
    }
    await handle.changeMembership({ voters: members, learners: [], generation: drive.generation });
    if (this.#drives.get(group) !== drive) return;
    logger.info({ group, stream: assignment.name, members }, 'stream.reconfigured');
    await settle(assignment);
  }

  async #handOver(handle: GroupHandle, members: readonly NodeId[], generation: number): Promise<void> {
    const allNodes = [...new Set([...handle.status.voters, ...members])];
    await handle.changeMembership({ voters: allNodes, learners: [], generation });
    const { peers } = handle.status;
    const { gradeOf } = this.#options;
    const successors = peers
      .filter((peer) => members.includes(peer.node) && !peer.catchingUp)
      .sort(
        (a, b) =>
          gradeOf(a.node) - gradeOf(b.node) ||
          a.lag - b.lag ||
          (a.silentForMs ?? Infinity) - (b.silentForMs ?? Infinity),
      );
    if (successors[0] !== undefined) await handle.transferLeadership(successors[0].node);
  }
}
