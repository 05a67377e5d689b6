/** Bugs that harm no client without a second fault. The checkers of causes must find them in runs that have none. */
import { ReplicatedConsumer } from '../../../src/consumer/state/replicated-state.ts';
import { LogWindow } from '../../../src/raft/core/log-window.ts';
import { ActiveSegment } from '../../../src/storage/log/active-segment.ts';
import { Stream } from '../../../src/stream/stream.ts';
import { faulty, sound } from '../faulty.ts';
import type { PlantedBug } from './planted-bug.ts';

const append = sound(ActiveSegment, 'append');
const deliver = sound(ReplicatedConsumer, 'deliver');
const state = sound(Stream, 'state');
const WITHOUT_FAULTS = { isPlain: false, faults: [], rareEvents: [], workloads: [], durationMs: 1000 } as const;

export const CAUSE_BUGS = {
  unsyncedBatch: {
    what: 'a batch in the middle of a segment is not synced',
    changes: [
      faulty(ActiveSegment, {
        append(batch, sync) {
          return append.call(this, batch, sync && this.end !== 20 * 4096);
        },
      }),
    ],
    symptom: /is called durable/,
    kind: 'models',
    plan: WITHOUT_FAULTS,
  },
  hastyLeader: {
    what: 'a node takes its entries for durable while it writes them',
    changes: [
      faulty(LogWindow, {
        get durableIndex() {
          return this.lastIndex;
        },
      }),
    ],
    symptom: /which no majority has synced|which is not durable/,
    kind: 'models',
    plan: WITHOUT_FAULTS,
  },
  halfAnEntry: {
    what: 'a stream counts the messages of an unfinished entry',
    changes: [
      faulty(Stream, {
        state() {
          return { ...state.call(this), messages: this.store.messages };
        },
      }),
    ],
    symptom: /shows part of an entry/,
    kind: 'models',
    plan: { ...WITHOUT_FAULTS, smallLimits: ['base/concurrency/slices.ts SLICE_EFFORT'] },
  },
  forgottenField: {
    what: 'a consumer has a new field that its checkpoint lacks',
    changes: [
      faulty(ReplicatedConsumer, {
        deliver(...delivery) {
          return deliver.apply(Object.assign(this, { newField: 1 }), delivery);
        },
      }),
    ],
    symptom: /has a checkpoint at .*newField/,
    kind: 'models',
    plan: { ...WITHOUT_FAULTS, checkpoints: { afterEntries: 10 } },
  },
} satisfies Record<string, PlantedBug>;
