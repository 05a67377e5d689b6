/**
 * Raft elections: counts the votes for this node, and decides whether it votes for another candidate (§5.2, §5.4.1).
 */
import type { NodeId } from '../../base/brand.ts';
import { invariant } from '../../base/errors.ts';
import { isMajority, overlapsEveryMajority } from '../../base/majority.ts';
import type { RequestVote, RequestVoteReply } from '../messages.ts';
import type { Term } from '../types.ts';
import type { Effects } from './effects.ts';
import { isVoter, members, voterSets } from './membership.ts';
import { isQuorum } from './quorum.ts';
import type { MemberState, Transfer } from './member-state.ts';

const NO_TERM = 0 as Term;

type Answer = Pick<RequestVoteReply, 'voteGranted' | 'hasWholeLog' | 'isEmptied'>;

/** The answers to one round of vote requests. This node's own vote is included from the start. */
export class Tally {
  readonly #member: MemberState;
  readonly #answers = new Map<NodeId, Answer>();

  constructor(member: MemberState) {
    this.#member = member;
    this.#answers.set(member.node, { voteGranted: true, hasWholeLog: member.hasWholeLog });
  }

  record(reply: RequestVoteReply): void {
    if (!this.#answers.has(reply.from)) this.#answers.set(reply.from, reply);
  }

  /** Computed on each call, because the membership can change while votes arrive. */
  get outcome(): 'won' | 'lost' | 'open' {
    if (this.hasMajority || this.#hasAllSurvivors) return 'won';
    const mayHelp = (voter: NodeId): boolean =>
      !this.#answers.has(voter) || this.#hasVoted(voter) || this.#isEmptied(voter);
    return isQuorum(this.#member.membership, mayHelp) ? 'open' : 'lost';
  }

  get hasMajority(): boolean {
    return isQuorum(this.#member.membership, this.#hasVoted);
  }

  /**
   * True if half of the voters were emptied, and the others have voted with whole logs. Those overlap with every
   * majority, so one of them has each committed entry, and no rival can win this term.
   */
  get #hasAllSurvivors(): boolean {
    const { membership, possibleVoters } = this.#member;
    const isSurvivor = (node: NodeId): boolean => this.#hasVoted(node) && this.#answers.get(node)!.hasWholeLog;
    const agrees = (voters: readonly NodeId[]): boolean =>
      isMajority(voters, this.#hasVoted) ||
      (overlapsEveryMajority(voters, isSurvivor) &&
        voters.every((voter) => isSurvivor(voter) || this.#isEmptied(voter)));
    return voterSets(membership).every(agrees) && possibleVoters.every(isSurvivor);
  }

  readonly #hasVoted = (node: NodeId): boolean => this.#answers.get(node)?.voteGranted === true;

  #isEmptied(node: NodeId): boolean {
    return this.#answers.get(node)?.isEmptied === true;
  }
}

function electorate({ membership, possibleVoters }: MemberState): NodeId[] {
  return members(membership).filter((node) => isVoter(membership, node) || possibleVoters.includes(node));
}

/**
 * Requests votes from all other voters. The requests of a real campaign wait until term and vote are on disk; a
 * pre-vote promises nothing.
 */
export function requestVotes(
  member: MemberState,
  campaign: { readonly term: Term; readonly preVote: boolean; readonly transfer: Transfer | undefined },
  effects: Effects,
  asked: readonly NodeId[] = electorate(member),
): void {
  invariant(campaign.preVote || member.votedFor === member.node, 'a candidate must vote for itself first');
  for (const to of asked) {
    if (to === member.node) continue;
    const { lastIndex, lastTerm } = member.log;
    const message: RequestVote = {
      kind: 'requestVote',
      from: member.node,
      to,
      term: campaign.term,
      preVote: campaign.preVote,
      leadershipTransfer: campaign.transfer !== undefined,
      transferTerm: campaign.transfer?.term ?? NO_TERM,
      transferRound: campaign.transfer?.round ?? 0,
      lastLogIndex: lastIndex,
      lastLogTerm: lastTerm,
    };
    (campaign.preVote ? effects.send : effects.sendOncePersisted).push(message);
  }
}

/**
 * Answers a vote request in the current term, or a pre-vote request for a later one. The candidate need not be a voter
 * in the membership known here, which may be out of date (§6).
 */
export function answerVote(member: MemberState, message: RequestVote, effects: Effects): void {
  const mayVote = !member.repairing && member.log.isUpToDate(message.lastLogIndex, message.lastLogTerm);
  if (mayVote && message.term <= member.voteFloor) {
    // Only the vote floor prevents this vote: the answer names it, so that the candidate can skip these terms.
    effects.sendOncePersisted.push(voteReply(member, message, member.voteFloor, false));
    return;
  }
  if (message.preVote) {
    if (!mayVote || message.term === member.currentTerm) refuseVote(member, message, effects);
    // The vote names the requested term. A pre-vote binds no member.
    else member.say(voteReply(member, message, message.term, true), effects);
    return;
  }
  if (!mayVote || (member.votedFor !== undefined && member.votedFor !== message.from)) {
    refuseVote(member, message, effects);
    return;
  }
  invariant(message.term === member.currentTerm, 'a vote must be for the current term');
  if (member.votedFor === undefined) member.enterTerm(member.currentTerm, message.from, effects);
  effects.restartElectionTimer = true;
  effects.sendOncePersisted.push(voteReply(member, message, member.currentTerm, true));
}

/** Refuses a vote. The answer also tells the candidate the current term. */
export function refuseVote(member: MemberState, message: RequestVote, effects: Effects): void {
  member.say(voteReply(member, message, member.currentTerm, false), effects);
}

function voteReply(member: MemberState, message: RequestVote, term: Term, voteGranted: boolean): RequestVoteReply {
  const { preVote, from: to, lastLogIndex, lastLogTerm } = message;
  const { node: from, hasWholeLog, log } = member;
  const isEmptied = member.isEmptied && log.isUpToDate(lastLogIndex, lastLogTerm) && member.admitsEmptiedTo(to);
  return { kind: 'requestVoteReply', from, to, term, preVote, voteGranted, hasWholeLog, isEmptied, journal: 0 };
}
