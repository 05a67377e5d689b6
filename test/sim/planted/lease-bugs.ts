/** Bugs in the read leases of followers. Each must show as a stale get. */
import { RaftCore } from '../../../src/raft/core/core.ts';
import { LeaseGrants } from '../../../src/raft/core/lease-grants.ts';
import { MemberState } from '../../../src/raft/core/member-state.ts';
import type { LogIndex, ReadLease } from '../../../src/raft/index.ts';
import { Stream } from '../../../src/stream/stream.ts';
import { faulty, sound } from '../faulty.ts';
import { privateOf } from '../probed.ts';
import type { PlantedBug } from './planted-bug.ts';

const lastEntryTouching = sound(Stream, 'lastEntryTouching');
const STALE_GET = { symptom: /linearizable gets: a read returned/, kind: 'reading' } as const;

export const LEASE_BUGS = {
  hastyCommit: {
    what: 'a commit does not wait for the holder of a read lease',
    changes: [faulty(LeaseGrants, { limit: (stored) => stored })],
    ...STALE_GET,
    plan: { streams: [], faults: ['partition', 'badFrames'] },
  },
  leaseBeyondTerm: {
    what: 'a read lease outlives the term of its leader',
    changes: [
      faulty(MemberState, { hasGrants: false }),
      faulty(RaftCore, {
        grantedUntil: Number.NEGATIVE_INFINITY,
        leasedIndex(now) {
          const lease = privateOf(this, '#readLease') as (ReadLease & { until: number }) | undefined;
          return lease !== undefined && now < lease.until
            ? (Math.max(lease.index, this.lastIndex) as LogIndex)
            : undefined;
        },
      }),
    ],
    ...STALE_GET,
    plan: { streams: [], faults: ['moveLeaders'], durationMs: 6000 },
  },
  wrongSubject: {
    what: 'a get under a read lease looks for another subject in the pending entries',
    changes: [
      faulty(Stream, {
        lastEntryTouching(subject, last) {
          return lastEntryTouching.call(this, { ...subject, end: subject.end - 1 }, last);
        },
      }),
    ],
    ...STALE_GET,
    plan: { streams: [], faults: ['badFrames'] },
  },
} satisfies Record<string, PlantedBug>;
