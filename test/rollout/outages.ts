/**
 * Finds the leaderships that have ended without a handover: a node has stopped as a leader, or a follower has held a
 * pre-vote. The test does nothing that calls for either, so both are faults, unless the test has itself measured that
 * the machine held up a node that was needed just then. A server's log can prove a fault, but never earns an excuse.
 *
 * A stop without a handover passes only if a node stood still for an election timeout during it, and a pre-vote only if
 * the follower or its leader was held up just before. However busy the machine is, at least half of a seed's stops must
 * hand over.
 */
import { ELECTION_TIMEOUT_MS, FAILOVER_MS, HEARTBEAT_MS, LEADERLESS_MS } from '../../src/base/time-limits.ts';
import type { LeaderChange, NodeHistory } from './node-history.ts';
import { meet, overlapMs, type Period } from './period.ts';
import type { Verdict } from './verdict.ts';

/**
 * A node that is held up for this long, just before a heartbeat is due, may be taken for dead. It allows for a further
 * hold-up that is too short to be recorded.
 */
const HARMFUL_HOLD_UP_MS = ELECTION_TIMEOUT_MS - HEARTBEAT_MS - 50;

/** A node's process, from the test's signal to its end. */
export interface Stop extends Period {
  readonly node: string;
  readonly pid: number;
}

/** A group was without a leader, because `leader` stopped as one, or a follower lost it. */
interface Outage {
  readonly group: string;
  readonly leader: string | undefined;
  readonly period: Period;
}

export class Outages {
  readonly #verdict: Verdict;
  readonly #histories: () => Promise<readonly NodeHistory[]>;
  #stepBeganMs = 0;
  /** The groups that the current step's stop has not handed over. */
  #abandoned: Outage[] = [];
  /** The stops of nodes that led a group, by whether they handed all over. */
  readonly #stops = { orderly: 0, abrupt: 0 };

  /** `histories` must include each hold-up that began before a change in them. */
  constructor(verdict: Verdict, histories: () => Promise<readonly NodeHistory[]>) {
    this.#verdict = verdict;
    this.#histories = histories;
  }

  beginStep(nowMs: number): void {
    this.#stepBeganMs = nowMs;
    this.#abandoned = [];
  }

  /** A handover needs the leader and its successor, which may be any other node. */
  async judgeStop(stop: Stop): Promise<void> {
    const histories = await this.#histories();
    const changes = histories.find(({ node }) => node === stop.node)!.changes.filter(({ pid }) => pid === stop.pid);
    const led = groupsLed(changes.filter(({ atMs }) => atMs < stop.fromMs));
    const kept = groupsLed(changes);
    this.#verdict.checked.add('leaderships at a stop', led.length);
    if (kept.length === 0) {
      if (led.length > 0) this.#stops.orderly++;
      return;
    }
    this.#stops.abrupt++;
    const period = { fromMs: stop.fromMs, untilMs: Infinity };
    this.#abandoned = kept.map((group) => ({ group, leader: stop.node, period }));
    // A stop is long, and tries twice, so short hold-ups don't add up to an excuse.
    const longestMs = Math.max(0, ...holdUpsMs(histories, stop));
    const text = `${stop.node} has stopped as the leader of ${kept.join(', ')}; the longest hold-up was ${longestMs} ms`;
    this.#verdict.findUnless(longestMs >= ELECTION_TIMEOUT_MS ? 'stopInHoldUp' : undefined, 'no handover', text);
  }

  /** Judges the pre-votes of the current step. The successor in a handover campaigns without one. */
  async judgeElections(): Promise<void> {
    const histories = await this.#histories();
    for (const { group, leader, follower, period } of this.#preVotes(histories)) {
      // `judgeStop` has judged these.
      if (this.#abandoned.some((each) => each.group === group && each.leader === leader)) continue;
      const involved = histories.filter(({ node }) => node === leader || node === follower);
      const heldUpMs = holdUpsMs(involved, period).reduce((sum, ms) => sum + ms, 0);
      const text = `${follower} has lost ${leader} as the leader of ${group}, after hold-ups of ${heldUpMs} ms`;
      this.#verdict.findUnless(
        heldUpMs >= HARMFUL_HOLD_UP_MS ? 'electionInHoldUp' : undefined,
        'unplanned election',
        text,
      );
    }
  }

  /** A busy machine may spoil one stop, but it doesn't excuse a server that never hands over. */
  judgeRollout(): void {
    const { orderly, abrupt } = this.#stops;
    if (orderly > 0 && orderly >= abrupt) return;
    this.#verdict.find('no handover', `only ${orderly} of ${orderly + abrupt} stops have handed all leaderships over`);
  }

  /**
   * True if, during `period`, the stream had an outage, or a client's node was held up until the others could take it
   * for dead. The outage itself is judged like any other.
   */
  async haveHit({ stream, node }: { stream: string; node: string }, period: Period): Promise<boolean> {
    const histories = await this.#histories();
    const outages = [...this.#abandoned, ...this.#preVotes(histories)];
    if (outages.some((outage) => outage.group === stream && meet(outage.period, period))) return true;
    const { holdUps } = histories.find((history) => history.node === node)!;
    return holdUps.some((holdUp) => holdUp.untilMs - holdUp.fromMs >= FAILOVER_MS && meet(holdUp, period));
  }

  /** True if a node was held up for half of a call. Any node may be the one that has to answer it. */
  async haveDelayed(call: Period): Promise<boolean> {
    const halfMs = (call.untilMs - call.fromMs) / 2;
    const histories = await this.#histories();
    return histories.some((history) => holdUpsMs([history], call).reduce((sum, ms) => sum + ms, 0) >= halfMs);
  }

  /** The period of each is the silence before it. Followers wait longer for a leader that has been late before. */
  #preVotes(histories: readonly NodeHistory[]): (Outage & { readonly follower: string })[] {
    return histories.flatMap(({ node: follower, changes }) =>
      changes.flatMap(({ group, role, atMs }, at) => {
        if (role !== 'preCandidate' || atMs < this.#stepBeganMs) return [];
        const leader = changes.slice(0, at).findLast((earlier) => earlier.group === group)?.leader;
        return { group, leader, follower, period: { fromMs: atMs - LEADERLESS_MS, untilMs: atMs } };
      }),
    );
  }
}

/** The groups that a node leads after these changes. */
function groupsLed(changes: readonly LeaderChange[]): string[] {
  const roles = new Map(changes.map(({ group, role }) => [group, role]));
  return [...roles].flatMap(([group, role]) => (role === 'leader' ? group : []));
}

/** The lengths of these nodes' hold-ups, as far as they lie in `period`. */
function holdUpsMs(histories: readonly NodeHistory[], period: Period): number[] {
  return histories.flatMap(({ holdUps }) => holdUps.map((holdUp) => overlapMs(holdUp, period))).filter((ms) => ms > 0);
}
