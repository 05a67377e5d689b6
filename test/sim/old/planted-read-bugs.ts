/** Owns artificial bugs of linearizable reads at replicas. */
import type { Requests } from '../../../src/cluster/requests.ts';
import type { Plan } from './plan.ts';
import { altered, type PlantedBug } from './planted-bugs.ts';

/** Answers every second question with the answer to the one before. */
function repeatingRequests(requests: Requests): Requests {
  let previous: { readonly question: Buffer; readonly answer: Promise<Buffer> } | undefined;
  return altered(requests, {
    request: (to, service, question, timeoutMs) => {
      const repeated = previous?.question.equals(question) === true ? previous.answer : undefined;
      previous =
        repeated === undefined ? { question, answer: requests.request(to, service, question, timeoutMs) } : undefined;
      return repeated ?? previous!.answer;
    },
  });
}

/** Leaders are replaced, and do not know it yet. */
function withDeposedLeaders(plan: Plan): Plan {
  return { ...plan, faults: ['frozenLeader'], faultPauseMs: { min: 1200, max: 1500 } };
}

export const PLANTED_READ_BUGS: readonly PlantedBug[] = [
  {
    what: "a replica that answers before it has applied the leader's index",
    interference: () => ({ readReplica: (replica) => altered(replica, { whenApplied: () => Promise.resolve(true) }) }),
    change: (plan) => plan,
  },
  {
    what: 'an index that is used for reads that began after its question',
    interference: () => ({ readRequests: repeatingRequests }),
    change: (plan) => plan,
  },
  {
    what: 'a leader that names its index without confirming that it still leads',
    seed: 2,
    interference: () => ({
      readReplica: (replica) =>
        altered(replica, {
          readBarrier: () => (replica.status.role === 'leader' ? Promise.resolve() : replica.readBarrier()),
        }),
    }),
    change: withDeposedLeaders,
  },
  {
    what: 'a leader that answers direct gets after its lease has ended',
    interference: () => ({
      readReplica: (replica) => altered(replica, { hasReadLease: () => replica.status.ready }),
    }),
    change: withDeposedLeaders,
  },
];
