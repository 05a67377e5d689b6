/**
 * Forms a new cluster: makes its first nodes agree on a single meta group, the Raft group that keeps the catalogue.
 *
 * They agree on the group's identity and first voters by single-decree Paxos. Acceptors are all nodes with JetStream
 * and without a meta group. N is the number of nodes that the configurations name: the largest number that any
 * connected node expects, and at least the number of known nodes. A route without an answering node counts as a node,
 * so N is rather too large than too small. Promises and accepted values are durable before they are sent.
 *
 * A new value needs the promises of all N nodes, because a node that does not answer may hold a cluster whose other
 * disks were lost. Only an operator can waive that. A majority may finish a value that was accepted before.
 *
 * Routes that name only seeds hide the other nodes, so N may be too small. The proposer then first gives the members of
 * an existing cluster time to greet their seed. A member that is down can't be known of.
 *
 * Proposer: the connected node with the smallest name, so that ballots rarely compete; any node that has
 * had no request for a while, in case the first one can't. A node without routes doesn't know N: it accepts values, but never proposes one. A node
 * that has a meta group, or is connected to a node that has one, no longer takes part: it joins that group
 * (meta-joiner.ts).
 */
import type { NodeId } from '../../base/brand.ts';
import { errorText } from '../../base/text/error-text.ts';
import type { Logger } from '../../base/logger.ts';
import { majorityOf } from '../../base/majority.ts';
import { type Runtime, type Timer, waitAtMost } from '../../base/runtime.ts';
import { GrowingLimit } from '../../base/time/growing-limit.ts';
import {
  ANY_FOUNDER_AFTER_MS,
  FOUNDING_REQUEST_TIMEOUT_MS,
  FOUNDING_RETRY_MS,
  MAX_FOUNDING_REQUEST_MS,
  MEMBERS_GREET_MS,
} from '../time-limits.ts';
import {
  compareBallots,
  MAX_META_VOTERS,
  type Ballot,
  type FormationReply,
  type FormationRequest,
  type MetaGroup,
} from './formation-protocol.ts';
import { randomBase62 } from '../catalogue/group-name.ts';
import type { KnownNodes } from '../known-nodes.ts';
import type { Description } from '../links.ts';
import type { Calls } from '../calls.ts';
import type { StateKeeper } from '../state-keeper.ts';

/** Each failed attempt doubles that wait, up to this many times: on slow machines, attempts would overlap for ever. */
const MAX_DOUBLINGS = 4;
const META_ID_CHARS = 16;

export interface FormationOptions {
  readonly knownNodes: Pick<KnownNodes, 'self' | 'known' | 'connected' | 'descriptionOf' | 'wasGreetedByMember'>;
  readonly calls: Pick<Calls, 'call' | 'serve'>;
  readonly keeper: Pick<StateKeeper, 'state' | 'update'>;
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** Called at most once, when the group exists and this node has accepted its value. */
  readonly formed: (group: MetaGroup) => void;
}

/** The nodes to ask, including this one, and N. */
interface Participants {
  readonly nodes: readonly NodeId[];
  readonly size: number;
}

export class Formation {
  readonly #options: FormationOptions;
  readonly #answerLimit = new GrowingLimit(FOUNDING_REQUEST_TIMEOUT_MS);
  readonly #precedence = new GrowingLimit(ANY_FOUNDER_AFTER_MS);
  /** When this node started, or last finished a vote. */
  #votedMs: number;
  #openVotes = 0;
  #attempting = false;
  #done = false;
  #timer: Timer | undefined;
  #highestRound = 0;
  /** Attempts in a row that formed no group. */
  #failures = 0;
  /** Since when all N nodes have been connected. */
  #completeSinceMs: number | undefined;

  constructor(options: FormationOptions) {
    this.#options = options;
    this.#votedMs = options.runtime.monotonicMs();
    options.calls.serve('form', (request) => this.#answer(request));
  }

  /** Ends this node's part: it has a meta group, or will never have one. */
  stop(): void {
    this.#done = true;
    this.#timer?.cancel();
  }

  /**
   * Tries to form the group. Called when a node connected, disconnected or reported something new, and by the timer.
   */
  async reconsider(): Promise<void> {
    if (this.#attempting || this.#done) return;
    this.#attempting = true;
    try {
      const participants = this.participants();
      const isComplete = participants !== undefined && participants.nodes.length >= participants.size;
      this.#completeSinceMs = isComplete ? (this.#completeSinceMs ?? this.#options.runtime.monotonicMs()) : undefined;
      const isDue = participants !== undefined && this.#isDue(participants);
      if (isDue) {
        await this.#attempt(participants);
        this.#precedence.exceeded();
      }
      this.#failures = isDue ? this.#failures + 1 : 0;
    } finally {
      this.#attempting = false;
    }
    if (this.#isDone()) return;
    this.#timer?.cancel();
    const delayMs =
      FOUNDING_RETRY_MS * 2 ** Math.min(this.#failures, MAX_DOUBLINGS) * (1 + this.#options.runtime.random());
    this.#timer = this.#options.runtime.after(delayMs, () => void this.reconsider());
  }

  /** Forms the group with the connected nodes alone. @throws {Error} if they don't agree */
  async formWithoutMissing(): Promise<void> {
    const nodes = this.participants()?.nodes;
    if (nodes !== undefined) await this.#attempt({ nodes, size: nodes.length });
    if (!this.#isDone()) throw new Error('the nodes did not agree on a new cluster: look again before you decide');
  }

  /** A function, because the value may change while an attempt awaits answers. */
  #isDone(): boolean {
    return this.#done;
  }

  /** Undefined if no group is to be formed, because this node or a connected one has one. */
  participants(): Participants | undefined {
    const { knownNodes } = this.#options;
    const all = this.#connected();
    if (this.#done || all.some(({ metaId }) => metaId !== '')) return undefined;
    const known = knownNodes.known().filter(({ jetstream }) => jetstream);
    const size = Math.max(known.length, ...all.map(({ expectedNodes }) => expectedNodes));
    return { nodes: all.map(({ node }) => node), size };
  }

  /** This node and the connected ones with JetStream, sorted by name. */
  #connected(): Description[] {
    const { knownNodes } = this.#options;
    const others = knownNodes.connected().map((node) => knownNodes.descriptionOf(node)!);
    return [knownNodes.self, ...others.filter(({ jetstream }) => jetstream)].sort((a, b) => (a.node < b.node ? -1 : 1));
  }

  /** True if enough nodes are connected, and this node is the one to try now. */
  #isDue({ nodes, size }: Participants): boolean {
    const { knownNodes, keeper, runtime } = this.#options;
    const needed = keeper.state.accepted === undefined ? size : majorityOf(size);
    if (knownNodes.self.expectedNodes === 0 || nodes.length < needed) return false;
    if (keeper.state.accepted === undefined && this.#awaitsMembers(size)) return false;
    const first = this.#connected().find(({ expectedNodes }) => expectedNodes > 0)!;
    const quietMs = runtime.monotonicMs() - Math.max(this.#votedMs, this.#completeSinceMs ?? 0);
    return first.node === knownNodes.self.node || (this.#openVotes === 0 && quietMs >= this.#precedence.ms);
  }

  /** True while a member that the routes don't name may still greet. Two nodes may be the seeds of a larger cluster. */
  #awaitsMembers(size: number): boolean {
    const { knownNodes, runtime } = this.#options;
    const mayBeSeeds = size === 2 || this.#connected().some(({ expectedNodes }) => expectedNodes < size);
    const waitedMs = runtime.monotonicMs() - this.#completeSinceMs!;
    return (mayBeSeeds || knownNodes.wasGreetedByMember) && waitedMs < MEMBERS_GREET_MS;
  }

  async #attempt({ nodes, size }: Participants): Promise<void> {
    const { keeper, knownNodes, logger } = this.#options;
    const self = knownNodes.self.node;
    const quorum = majorityOf(size);
    const round = Math.max(this.#highestRound, keeper.state.promised?.round ?? 0) + 1;
    const ballot: Ballot = { round, node: self };
    const promises = await this.#ask(nodes, { step: 'prepare', ballot, value: undefined });
    const accepted = highestAccepted(promises.values());
    if (promises.size < (accepted === undefined ? size : quorum) || this.#isDone()) return;
    const value = accepted ?? this.#newGroup(self, [...promises.keys()]);
    // Also nodes whose promise is missing: an earlier value may name them as voters, and only acceptors can open it.
    const acceptances = await this.#ask(nodes, { step: 'accept', ballot, value });
    if (acceptances.size < quorum || this.#isDone()) return;
    logger.info({ metaId: value.id, voters: value.voters, round }, 'meta.agreed');
    await this.#ask(nodes, { step: 'formed', ballot, value });
  }

  /** The proposer is the first voter, which becomes the first leader (see meta-member.ts). */
  #newGroup(self: NodeId, members: readonly NodeId[]): MetaGroup {
    const voters = [self, ...members.filter((node) => node !== self).sort()].slice(0, MAX_META_VOTERS);
    return { id: randomBase62(META_ID_CHARS, this.#options.runtime), voters, learners: [] };
  }

  /**
   * Returns the replies of the nodes that granted the request, in the order asked. From the others, only their promised
   * ballots are used.
   */
  async #ask(nodes: readonly NodeId[], request: FormationRequest): Promise<Map<NodeId, FormationReply>> {
    const { calls, knownNodes, logger, runtime } = this.#options;
    const results = new Map<NodeId, FormationReply | string>();
    const asked = nodes.map(async (node) => {
      results.set(node, await calls.call(node, 'form', request, MAX_FOUNDING_REQUEST_MS).catch(errorText));
    });
    // The disks of the others are likely to be as slow as this node's.
    await asked[nodes.indexOf(knownNodes.self.node)];
    const limitMs = this.#answerLimit.ms;
    await waitAtMost(
      runtime,
      limitMs,
      Promise.all(asked).then(() => undefined),
    );
    const granted = new Map<NodeId, FormationReply>();
    for (const node of nodes) {
      if (!results.has(node)) this.#answerLimit.exceeded(limitMs);
      const reply = results.get(node) ?? `${node} took more than ${limitMs} ms longer than this node to store its vote`;
      if (typeof reply === 'string') {
        if (!this.#done) logger.warn({ step: request.step, reason: reply }, 'meta.foundingDelayed');
        continue;
      }
      this.#highestRound = Math.max(this.#highestRound, reply.promised?.round ?? 0);
      if (reply.granted) granted.set(node, reply);
    }
    return granted;
  }

  async #answer(request: FormationRequest): Promise<FormationReply> {
    const { keeper } = this.#options;
    let granted = false;
    if (request.step === 'formed' && request.value !== undefined) {
      granted = this.#learn(request.value);
    } else if (request.ballot !== undefined && this.#mayVote(request)) {
      granted = await this.#vote(request.ballot, request.step === 'accept' ? request.value : undefined);
    }
    const { promised, acceptedBallot, accepted } = keeper.state;
    return { granted, promised, acceptedBallot, accepted };
  }

  /** The proposer may not have heard yet of a member that is connected to this node. */
  #mayVote({ value }: FormationRequest): boolean {
    return !this.#done && this.#connected().every(({ metaId }) => metaId === '' || metaId === value?.id);
  }

  /** Answers phase 1 (without a value) or phase 2 (with a value). */
  async #vote(ballot: Ballot, value: MetaGroup | undefined): Promise<boolean> {
    const { keeper } = this.#options;
    const order = compareBallots(ballot, keeper.state.promised);
    if (value === undefined ? order <= 0 : order < 0) return false;
    const accepting = value === undefined ? {} : { acceptedBallot: ballot, accepted: value };
    this.#openVotes++;
    await keeper.update({ promised: ballot, ...accepting });
    this.#openVotes--;
    this.#votedMs = this.#options.runtime.monotonicMs();
    // A higher ballot may have been promised during the write. Both promises are valid, because this one came first.
    return true;
  }

  /** Only a node that accepted the value may open the group with it. Others join the group. */
  #learn(value: MetaGroup): boolean {
    if (this.#done || this.#options.keeper.state.accepted?.id !== value.id) return false;
    this.stop();
    this.#options.formed(value);
    return true;
  }
}

function highestAccepted(replies: Iterable<FormationReply>): MetaGroup | undefined {
  let highest: FormationReply | undefined;
  for (const reply of replies) {
    if (reply.accepted !== undefined && compareBallots(reply.acceptedBallot, highest?.acceptedBallot) > 0) {
      highest = reply;
    }
  }
  return highest?.accepted;
}
