/**
 * Gives away the leaderships of a node that is unfit (../fitness/), wherever another member would do better. No step
 * needs this node's disk: the followers commit its last entries, and elect the successor.
 */
import type { NodeId } from '../../base/brand.ts';
import { reportIfBug } from '../../base/caught-bugs.ts';
import { type Runtime, waitAtMost } from '../../base/runtime.ts';
import type { Fitness } from '../fitness/fitness.ts';
import type { Group } from '../group/group.ts';
import { EVACUATE_AGAIN_MS, LONGEST_RECOVERY_MS, LOSSY_HANDOVER_MS } from '../time-limits.ts';

/** More transfers at once would keep the successors too busy to finish any within its time limit. */
const MAX_TRANSFERS = 256;

interface Attempt {
  readonly atMs: number;
  /** A group that is still or again led here is left alone for this long, because each attempt holds up its clients. */
  readonly pauseMs: number;
}

export class Evacuation {
  readonly #fitness: Fitness;
  readonly #runtime: Runtime;
  #attempts: WeakMap<Group, Attempt> | undefined;
  /** The groups that wait for their transfer, the next one last. */
  #waiting: Group[] = [];
  #transfers = 0;
  /** Spreads the groups over equally good successors. */
  #turn = 0;

  constructor(fitness: Fitness, runtime: Runtime) {
    this.#fitness = fitness;
    this.#runtime = runtime;
  }

  /** Call it with every beat. */
  review(groups: ReadonlyMap<unknown, Group>): void {
    if (this.#fitness.own === undefined) this.#attempts = undefined;
    if (this.#fitness.reasonToLeave === undefined) return;
    const led = [...groups.values()].filter((group) => group.isLeader && !group.members.isAlone);
    // Groups with clients go first.
    this.#waiting = led.sort((a, b) => Number(b.isResting) - Number(a.isResting));
    this.#startTransfers();
  }

  #startTransfers(): void {
    const nowMs = this.#runtime.monotonicMs();
    while (this.#transfers < MAX_TRANSFERS && this.#waiting.length > 0) {
      const group = this.#waiting.pop()!;
      const last = this.#attempts?.get(group);
      if (last !== undefined && nowMs - last.atMs < last.pauseMs) continue;
      const successors = group.core.transferTarget === undefined ? this.#successorsIn(group) : [];
      if (successors.length === 0) continue;
      const pauseMs = last === undefined ? EVACUATE_AGAIN_MS : Math.min(2 * last.pauseMs, LONGEST_RECOVERY_MS);
      (this.#attempts ??= new WeakMap()).set(group, { atMs: nowMs, pauseMs });
      void this.#giveUp(group, successors[this.#turn++ % successors.length]!);
    }
  }

  /** The best of the members that would lead better than this node. */
  #successorsIn(group: Group): readonly NodeId[] {
    if (!group.isLeader || !group.takesInputs) return [];
    const { voters } = group.core.membership;
    const able = voters.filter(
      (node) => group.core.peers.has(node) && group.core.peers.get(node)!.repair === undefined,
    );
    const better = this.#fitness.betterLeaders({ voters, able, storage: group.storage.storage });
    if (better.length === 0) return [];
    const current = group.status.peers.filter(({ node, keepsUp }) => keepsUp && better.includes(node));
    const best = Math.min(...current.map(({ node }) => this.#fitness.gradeOf(node)));
    return current.map(({ node }) => node).filter((node) => this.#fitness.gradeOf(node) === best);
  }

  async #giveUp(group: Group, to: NodeId): Promise<void> {
    this.#transfers++;
    const isLossy = this.#fitness.reasonToLeave === 'linksLate';
    const outcome = { isTaken: false };
    try {
      const transfer = group.handle.transferLeadership(to).then((isTaken) => {
        outcome.isTaken = isTaken;
      });
      await (isLossy ? waitAtMost(this.#runtime, LOSSY_HANDOVER_MS, transfer) : transfer);
      if (outcome.isTaken) return;
      // A transfer waits for all commits, which a sick leader may never get. The others then elect as if it had died.
      const mayResign = this.#fitness.reasonToLeave !== 'linkCut' && this.#successorsIn(group).length > 0;
      // Lossy links hide the successors now and then, most likely just when they have made the transfer fail.
      if (mayResign || (isLossy && group.takesInputs)) group.step({ kind: 'resign', to });
    } catch (error) {
      // The group has failed, and the host has reported that.
      reportIfBug(error);
    } finally {
      this.#transfers--;
      this.#startTransfers();
    }
  }
}
