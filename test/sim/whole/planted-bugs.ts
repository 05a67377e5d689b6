/** Owns bugs that are put into the real server, to show that the simulation of whole servers finds them. */
import { ClusteredNode } from '../../../src/cluster/clustered-node.ts';
import { LostGroups } from '../../../src/raft/storage/lost-groups.ts';
import { PullCarrier } from '../../../src/server/jetstream/consume/pull-carrier.ts';
import { Lane } from '../../../src/server/jetstream/leader-route.ts';
import { faulty, type Faulty, withFaulty } from '../bug-search.ts';

export interface PlantedBug {
  readonly what: string;
  readonly changes: readonly Faulty[];
  /** The violation that it causes. */
  readonly symptom: RegExp;
  /** A seed that is known to find it. */
  readonly seed: number;
}

export const PLANTED_BUGS = {
  silentLeader: {
    what: 'publishes wait for a silent leader until its link breaks',
    changes: [
      faulty(Lane, { leaveIfReplaced: () => undefined }),
      faulty(ClusteredNode, {
        isResponsive(node) {
          return this.isUp(node);
        },
      }),
    ],
    symptom: /after the leader's (powerCut|freeze|blackHole), a publisher/,
    seed: 1,
  },
  lastingAmnesia: {
    what: 'a node that had a new disk doubts every later stream',
    changes: [faulty(LostGroups, { newGroupsBeginAt: () => undefined })],
    symptom: /NEW|PASSING/,
    seed: 4,
  },
  droppedPulls: {
    what: 'a change of leader drops the open pull requests',
    changes: [faulty(PullCarrier, { carry: () => undefined })],
    symptom: /a default consume\(\) on .* has no delivery/,
    seed: 2,
  },
} satisfies Record<string, PlantedBug>;

/** The server has the bug while `run` runs. */
export function withBug({ changes }: PlantedBug, run: () => Promise<void>): Promise<void> {
  return changes.reduce((inner, change) => () => withFaulty(change, inner), run)();
}
