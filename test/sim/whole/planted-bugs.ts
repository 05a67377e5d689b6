/** Owns bugs that are put into the real server, to show that the simulation of whole servers finds them. */
import { ClusteredNode } from '../../../src/cluster/clustered-node.ts';
import { KeyQueues } from '../../../src/consumer/order/key-queues.ts';
import { ActiveSegment } from '../../../src/storage/log/active-segment.ts';
import { LoggedDisk } from '../../../src/storage/log/logged-disk.ts';
import { LostGroups } from '../../../src/storage/lost-groups.ts';
import { RouterOutlet } from '../../../src/server/jetstream/consume/consumer-outlet.ts';
import { PullCarrier } from '../../../src/server/jetstream/consume/pull-carrier.ts';
import { Lane } from '../../../src/server/jetstream/leader-route.ts';
import { ReadConfirmations } from '../../../src/server/jetstream/requests/read-confirmations.ts';
import { Dispatch } from '../../../src/server/mqtt/publish/dispatch.ts';
import { Consumers } from '../../../src/server/mqtt/store/consumers.ts';
import { HeldMessages } from '../../../src/server/mqtt/store/held-messages.ts';
import { DedupeWindow } from '../../../src/stream/publish/dedupe-window.ts';
import { faulty, type Faulty, withFaulty } from '../bug-search.ts';

export interface PlantedBug {
  readonly what: string;
  readonly changes: readonly Faulty[];
  /** The violation that it causes. */
  readonly symptom: RegExp;
  /** A seed that is known to find it. */
  readonly seed: number;
  /** True if only runs with MQTT devices can find it. */
  readonly needsDevices?: boolean;
}

const append = Reflect.get(ActiveSegment.prototype, 'append');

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
    seed: 1,
    needsDevices: true,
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
    needsDevices: true,
  },
} satisfies Record<string, PlantedBug>;

/** The server has the bug while `run` runs. */
export function withBug({ changes }: PlantedBug, run: () => Promise<void>): Promise<void> {
  return changes.reduce((inner, change) => () => withFaulty(change, inner), run)();
}
