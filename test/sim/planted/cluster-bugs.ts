/** Bugs that tests plant in clocks, storage, Raft and the cluster layer, to show that the simulation finds them. */
import type { TimestampUs } from '../../../src/base/brand.ts';
import { CatalogueState } from '../../../src/cluster/catalogue/catalogue-state.ts';
import { ClusterLevel } from '../../../src/cluster/cluster-level.ts';
import { ClusteredNode } from '../../../src/cluster/clustered-node.ts';
import { Formation } from '../../../src/cluster/meta/formation.ts';
import { MetaMember } from '../../../src/cluster/meta/meta-member.ts';
import { RescueRun } from '../../../src/cluster/rescue/rescue-run.ts';
import type { Actions } from '../../../src/raft/group/actions.ts';
import { PersistentKeeper } from '../../../src/raft/group/checkpoints/persistent-keeper.ts';
import { Amnesia } from '../../../src/raft/host/amnesia.ts';
import { GroupMaintainer } from '../../../src/raft/host/group-maintainer.ts';
import type { Term } from '../../../src/raft/index.ts';
import { Lane } from '../../../src/jetstream/leader-route.ts';
import { SubjectRouter } from '../../../src/router/router.ts';
import { GroupStorage } from '../../../src/storage/group-storage.ts';
import { BLOCK_BYTES } from '../../../src/storage/log/batch-record.ts';
import { ProtocolWriter } from '../../../src/protocol/index.ts';
import { ActiveSegment } from '../../../src/storage/log/active-segment.ts';
import { LoggedDisk } from '../../../src/storage/log/logged-disk.ts';
import { LostGroups } from '../../../src/storage/lost-groups.ts';
import type { DisasterPlan } from '../disasters/disasters.ts';
import { faulty, sound } from '../faulty.ts';
import { Process } from '../machine/process.ts';
import type { PlantedBug } from './planted-bug.ts';

const levelStatus = sound(ClusterLevel, 'status');
const flush = sound(ProtocolWriter, 'flush');
const append = sound(ActiveSegment, 'append');
const write = sound(LoggedDisk, 'write');
const putHardState = sound(GroupStorage, 'putHardState');
const keepPages = sound(PersistentKeeper, 'keepPages');
const carryOut = sound(RescueRun, 'carryOut');
const participants = sound(Formation, 'participants');
const standing = sound(GroupMaintainer, 'standing');
const [wallUs, monotonicMs, stall] = [sound(Process, 'wallUs'), sound(Process, 'monotonicMs'), sound(Process, 'stall')];
const firstCatalogues = new WeakMap<MetaMember, CatalogueState>();
const firstOffsetsUs = new WeakMap<Process, number>();
const stalledMs = new WeakMap<Process, number>();
const delayedWrites = new WeakMap<PersistentKeeper, Actions>();
const writeCounts = new WeakMap<LoggedDisk, number>();
/** A node's first writes are synced in spite of a bug, so that it has a store to start from. */
const HONEST_WRITES = 30;
const FORGETS_VOTES = faulty(GroupStorage, {
  putHardState(batch, hardState) {
    if (hardState.term <= 1) putHardState.call(this, batch, hardState);
  },
});

const TWO_EMPTY_NODES_FIRST: Partial<DisasterPlan> = {
  nodes: 3,
  rounds: [
    {
      fates: ['emptied', 'emptied', 'kept'],
      startsAfterMs: [0, 0, 15_000],
      crashesInRescue: false,
      restartsEarly: false,
      hasTwoOperators: false,
    },
  ],
};

export const CLUSTER_BUGS = {
  ignoredHold: {
    what: 'the level rises during a trial period',
    changes: [
      faulty(ClusterLevel, {
        status() {
          const status = levelStatus.call(this);
          return { ...status, holders: status.holders.filter(({ reason }) => reason === 'older') };
        },
      }),
    ],
    symptom: /which this version lacks|the last release can't apply/,
    kind: 'clients',
    plan: { hasOlderNode: true, faults: ['crashLoop', 'crash'], drills: [], durationMs: 40_000 },
  },
  clockReadOnce: {
    what: 'a wall clock is read at the start only',
    changes: [
      faulty(Process, {
        wallUs() {
          if (!firstOffsetsUs.has(this)) firstOffsetsUs.set(this, this.wallOffsetUs);
          return (wallUs.call(this) - this.wallOffsetUs + firstOffsetsUs.get(this)!) as TimestampUs;
        },
      }),
    ],
    symptom: /the latest entry is dated/,
    kind: 'models',
    plan: { faults: [], durationMs: 200, clocksBehindMs: 7_200_000 },
  },
  clockStops: {
    what: 'a clock stops with its process, so that a lease outlives its leader',
    changes: [
      faulty(Process, {
        stall(durationMs) {
          stalledMs.set(this, (stalledMs.get(this) ?? 0) + durationMs);
          stall.call(this, durationMs);
        },
        monotonicMs() {
          return monotonicMs.call(this) - (stalledMs.get(this) ?? 0);
        },
      }),
    ],
    symptom: /two nodes hold its lease/,
    kind: 'starved',
    plan: { faults: ['frozenLeader'] },
  },
  noSync: {
    what: 'the log is not synced',
    changes: [
      faulty(ActiveSegment, {
        append(batch, sync) {
          return append.call(this, batch, sync && this.end < HONEST_WRITES * BLOCK_BYTES);
        },
      }),
    ],
    symptom: /and is lost|both have sequence/,
    kind: 'clients',
    plan: { workloads: ['streams'], drills: [], faults: ['blackout'] },
  },
  hastyDisk: {
    what: 'a node answers before its data is synced',
    changes: [
      faulty(LoggedDisk, {
        write(batch, sync) {
          const count = writeCounts.get(this) ?? 0;
          writeCounts.set(this, count + 1);
          return write.call(this, batch, sync && count < HONEST_WRITES);
        },
      }),
    ],
    symptom: /shows \d+, and had to know of/,
    kind: 'models',
    plan: { faults: ['blackout'] },
  },
  hastyConsumer: {
    what: 'a consumer of a memory stream is confirmed before it is on disk',
    changes: [
      // Each write of the pages waits for their next change.
      faulty(PersistentKeeper, {
        get written() {
          return Promise.resolve();
        },
        keepPages(group) {
          const [earlier = [], writes] = [delayedWrites.get(this), keepPages.call(this, group)];
          if (writes.length > 0) delayedWrites.set(this, writes);
          return writes.length > 0 ? earlier : [];
        },
      }),
    ],
    symptom: /begins again behind [1-9]\d*, and a consumer was confirmed/,
    kind: 'blackouts',
    plan: { faults: ['blackout'] },
  },
  forgottenVote: {
    what: 'a vote is not stored',
    changes: [FORGETS_VOTES, faulty(GroupStorage, { term: Infinity as Term })],
    symptom: /spoke in term \d+, and after a restart in|voted for \w+ and for/,
    kind: 'models',
    plan: { faults: ['blackoutAfterElection'], syncMs: 12 },
  },
  caughtVote: {
    what: 'a vote is not stored, and an invariant sees it',
    changes: [FORGETS_VOTES],
    symptom: /a term must be stored before a promise names it/,
    kind: 'models',
    plan: { faults: ['blackoutAfterElection'], syncMs: 12 },
  },
  noErasure: {
    what: 'an erased message stays in the log',
    changes: [faulty(LoggedDisk, { erase: () => Promise.resolve() })],
    symptom: /is erased from/,
    kind: 'clients',
    plan: { workloads: ['streams'], drills: [], faults: [], durationMs: 4000 },
  },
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
    symptom: /after the leader's blackHole, a publisher/,
    kind: 'clients',
    plan: { workloads: [], drills: ['blackHole'] },
  },
  lastingAmnesia: {
    what: 'a node that had a new disk doubts every later stream',
    changes: [faulty(LostGroups, { newGroupsBeginAt: () => undefined })],
    symptom: /overdue: NEW is created|has begun a rescue/,
    kind: 'clients',
    plan: { nodes: 3, workloads: ['newStream'], drills: [], faults: ['newDisks'] },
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
    kind: 'disasters',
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
    kind: 'disasters',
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
    kind: 'disasters',
    disaster: TWO_EMPTY_NODES_FIRST,
  },
  unnoticedRollback: {
    what: 'a node never notices a rollback',
    changes: [faulty(Amnesia, { found: () => Promise.resolve() })],
    symptom: /which a present disk held|again under one identity/,
    kind: 'disasters',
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
    kind: 'disasters',
  },
  unwrittenBytes: {
    what: 'a connection sends bytes of its buffer that it has not written',
    changes: [
      faulty(ProtocolWriter, {
        flush() {
          if (this.pendingBytes > 0) this.share(Buffer.allocUnsafe(8));
          flush.call(this);
        },
      }),
    ],
    symptom: /former bytes of a buffer/,
    kind: 'clients',
  },
  boundlessOvershoot: {
    what: 'each sender of a crowd completes its large message, however full the link to another node is',
    changes: [faulty(SubjectRouter, { pauseForFullLink: () => undefined })],
    symptom: /bytes wait in the link/,
    kind: 'bursts',
  },
} satisfies Record<string, PlantedBug>;
