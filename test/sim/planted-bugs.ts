/** Owns bugs that are put into the real server, to show that the simulation of whole servers finds them. */
import { ClusteredNode } from '../../src/cluster/clustered-node.ts';
import { CatalogueState } from '../../src/cluster/catalogue/catalogue-state.ts';
import { Formation } from '../../src/cluster/meta/formation.ts';
import { MetaMember } from '../../src/cluster/meta/meta-member.ts';
import { GroupMaintainer } from '../../src/raft/host/group-maintainer.ts';
import { RescueRun } from '../../src/cluster/rescue/rescue-run.ts';
import { KeyQueues } from '../../src/consumer/order/key-queues.ts';
import { ActiveSegment } from '../../src/storage/log/active-segment.ts';
import { LoggedDisk } from '../../src/storage/log/logged-disk.ts';
import { LostGroups } from '../../src/storage/lost-groups.ts';
import { RouterOutlet } from '../../src/jetstream/consume/consumer-outlet.ts';
import { PullCarrier } from '../../src/jetstream/consume/pull-carrier.ts';
import { Lane } from '../../src/jetstream/leader-route.ts';
import { ReadConfirmations } from '../../src/jetstream/requests/read-confirmations.ts';
import { Dispatch } from '../../src/mqtt/publish/dispatch.ts';
import { Consumers } from '../../src/mqtt/store/consumers.ts';
import { HeldMessages } from '../../src/mqtt/store/held-messages.ts';
import { DedupeWindow } from '../../src/stream/publish/dedupe-window.ts';
import { faulty, type Faulty, withFaulty } from './faulty.ts';

export interface PlantedBug {
  readonly what: string;
  readonly changes: readonly Faulty[];
  /** The violation that it causes. */
  readonly symptom: RegExp;
  /** A seed that is known to find it. */
  readonly seed: number;
  /** The kind of run that can find it. Default: an ordinary one. */
  readonly needs?: 'devices' | 'disasters';
}

const append = Reflect.get(ActiveSegment.prototype, 'append');
const carryOut = Reflect.get(RescueRun.prototype, 'carryOut');
const participants = Reflect.get(Formation.prototype, 'participants');
const standing = Reflect.get(GroupMaintainer.prototype, 'standing');
const firstCatalogues = new WeakMap<MetaMember, CatalogueState>();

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
    symptom: /NEW|PASSING|a rescue/,
    seed: 3,
  },
  droppedPulls: {
    what: 'a change of leader drops the open pull requests',
    changes: [faulty(PullCarrier, { carry: () => undefined }), faulty(RouterOutlet, { status: () => true })],
    symptom: /a default consume\(\) on .* has no delivery/,
    seed: 1,
  },
  noSync: {
    what: 'the log is not synced',
    changes: [
      faulty(ActiveSegment, {
        append(batch) {
          return append.call(this, batch, false);
        },
      }),
    ],
    symptom: /is lost|both have sequence|damaged/i,
    seed: 7,
  },
  noDeduplication: {
    what: 'a repeated publish is stored again',
    changes: [faulty(DedupeWindow, { find: () => 0 })],
    symptom: /has the sequences|have a gap/,
    seed: 1,
  },
  staleReads: {
    what: 'a follower answers a linearizable get without asking the leader',
    changes: [
      faulty(ReadConfirmations, {
        add(_group, read) {
          read.settle('confirmed');
        },
      }),
    ],
    symptom: /read revision/,
    seed: 34,
  },
  sharedKey: {
    what: 'a job is delivered while another one of its key is out',
    changes: [faulty(KeyQueues, { isBusy: () => false })],
    symptom: /of the same key/,
    seed: 3,
  },
  noErasure: {
    what: 'an erased message stays in the log',
    changes: [faulty(LoggedDisk, { scrub: () => Promise.resolve() })],
    symptom: /is erased from/,
    seed: 10,
  },
  forgottenQueue: {
    what: 'a resumed session starts at the newest message',
    changes: [
      faulty(Consumers, {
        async confirmSession(record, window) {
          await this.remove(this.nameOf(record.key));
          return this.putSession(record, window);
        },
      }),
    ],
    symptom: /got message \d+ of \S+ after|messages of data/,
    seed: 2,
    needs: 'devices',
  },
  repeatedRelease: {
    what: 'a released message of QoS 2 stays held, and is published again with the next use of its packet id',
    changes: [
      faulty(HeldMessages, { remove: () => Promise.resolve() }),
      faulty(Dispatch, {
        publishOnce(message, author) {
          return this.published(message, author);
        },
      }),
    ],
    symptom: /got message \d+ of \S+ twice/,
    seed: 1,
    needs: 'devices',
  },
  downAfterPowerCut: {
    what: 'with relaxed syncs, a cluster stays down after a power cut',
    changes: [
      faulty(RescueRun, {
        carryOut(situation) {
          const wasRelaxed = [...situation.surveys.values()].every(({ expectsLoss }) => expectsLoss);
          return wasRelaxed ? Promise.resolve([]) : carryOut.call(this, situation);
        },
      }),
    ],
    symptom: /all nodes are healthy .*latest writes lost/,
    seed: 7,
    needs: 'disasters',
  },
  onlySilenceCounts: {
    what: 'a rescue sees nothing to do while all nodes answer',
    changes: [
      faulty(GroupMaintainer, {
        standing() {
          return { ...standing.call(this), mayVote: true, mayCampaign: true };
        },
      }),
    ],
    symptom: /all nodes are healthy/,
    seed: 6,
    needs: 'disasters',
  },
  majorityFounds: {
    what: 'a majority of empty nodes founds a second cluster',
    changes: [
      faulty(Formation, {
        participants() {
          const all = participants.call(this);
          return all && all.nodes.length * 2 > all.size ? { ...all, size: all.nodes.length } : all;
        },
      }),
    ],
    symptom: /another cluster|which a present disk held/,
    seed: 39,
    needs: 'disasters',
  },
  checkpointedCatalogue: {
    what: "a rescue knows only the streams in the survivor's checkpoint",
    changes: [
      faulty(MetaMember, {
        catalogueAtEnd() {
          const first = firstCatalogues.get(this) ?? new CatalogueState();
          if (!firstCatalogues.has(this)) first.replace(this.catalogue.content());
          firstCatalogues.set(this, first);
          return Promise.resolve(first);
        },
      }),
    ],
    symptom: /all nodes are healthy .*JetStream stream/,
    seed: 2,
    needs: 'disasters',
  },
} satisfies Record<string, PlantedBug>;

/** The server has the bug while `run` runs. */
export function withBug({ changes }: PlantedBug, run: () => Promise<void>): Promise<void> {
  return changes.reduce((inner, change) => () => withFaulty(change, inner), run)();
}
