/**
 * Owns the actions of an operator in a simulation: scaling, moving and cancelled moves of streams, and removing nodes.
 * All requests go to the meta leader, as in the server's API.
 */
import type { NodeId } from '../../../src/base/brand.ts';
import { holdersOf, type StreamAssignment } from '../../../src/cluster/index.ts';
import type { CataloguePart } from './catalogue-part.ts';
import type { EventLog } from './event-log.ts';
import type { Random } from '../random.ts';
import type { SimulatedNode, StreamSpec } from './simulated-node.ts';

const ACCOUNT = 'A';

export interface OperatorOptions {
  readonly nodes: readonly SimulatedNode[];
  readonly streams: readonly StreamSpec[];
  readonly random: Random;
  readonly log: EventLog;
  /**
   * Returns whether the node's disk has lost data recently. Such a node may soon be unusable for a stream that it
   * joins.
   */
  readonly isForgetful: (node: NodeId) => boolean;
}

export class Operator {
  readonly #options: OperatorOptions;
  #removed: NodeId | undefined;
  #isCreating = false;

  constructor(options: OperatorOptions) {
    this.#options = options;
  }

  /** Creates missing streams. Returns true if the meta leader knows all streams. */
  create(): boolean {
    const leader = this.#metaLeader();
    if (leader === undefined) return false;
    const { catalogue, writer } = leader.meta;
    const missing = this.#options.streams.find(({ config }) => catalogue.stream(ACCOUNT, config.name) === undefined);
    if (missing === undefined) return true;
    if (this.#isCreating) return false;
    this.#isCreating = true;
    const { config } = missing;
    writer
      .change({
        kind: 'createStream',
        account: ACCOUNT,
        name: config.name,
        // All streams have the same subjects, because the simulated clients publish to each of them directly.
        config: { ...config, subjects: [] },
        storage: config.storage,
        replicas: config.numReplicas,
      })
      .catch(() => undefined)
      .finally(() => {
        this.#isCreating = false;
      });
    return false;
  }

  /** Called by the meta leader to move a stream from a removed node. */
  readonly rehome = (leader: CataloguePart, assignment: StreamAssignment, node: NodeId): Promise<void> =>
    this.#reassign(leader, assignment, assignment.members.length, [node]);

  act(): void {
    const leader = this.#metaLeader();
    if (leader === undefined) return;
    const { random, streams } = this.#options;
    if (random.chance(0.15)) {
      this.#removeNode(leader);
      return;
    }
    const assignment = leader.meta.catalogue.stream(ACCOUNT, random.pick(streams).config.name);
    if (assignment === undefined) return;
    const { members, reconfiguration } = assignment;
    if (reconfiguration !== undefined && random.chance(0.4)) {
      this.#note(`cancels ${assignment.name}`);
      void this.#change(leader, assignment, reconfiguration.origin.members);
    } else if (random.chance(0.5)) {
      void this.#reassign(leader, assignment, random.pick([1, 3, 3, 5]), []);
    } else {
      void this.#reassign(leader, assignment, members.length, [random.pick(members)]);
    }
  }

  /** Returns the stream's assignment according to the meta leader. */
  assignmentOf({ config }: StreamSpec): StreamAssignment | undefined {
    return this.#metaLeader()?.meta.catalogue.stream(ACCOUNT, config.name);
  }

  /** Returns whether all streams on the node have a majority without it, and none is being moved. */
  mayLose(node: SimulatedNode): boolean {
    return this.#options.streams.every((spec) => {
      const assignment = this.assignmentOf(spec);
      if (assignment === undefined) return false;
      if (!holdersOf(assignment).includes(node.id)) return true;
      return assignment.reconfiguration === undefined && assignment.members.length > 2;
    });
  }

  /** Returns whether each stream is exactly on its assigned nodes. */
  get isConverged(): boolean {
    const { streams, nodes } = this.#options;
    return streams.every((spec) => {
      const assignment = this.assignmentOf(spec);
      if (assignment === undefined || assignment.reconfiguration !== undefined) return false;
      const { members, group } = assignment;
      // If a stream has a replica on every node, no other node can replace a removed one.
      if (members.length < nodes.length && members.some((member) => this.#isRemoved(member))) return false;
      return nodes.every((node) => {
        const handle = node.streams.get(group)?.handle;
        if (!members.includes(node.id)) return handle === undefined && node.host?.isStored(group) !== true;
        return handle !== undefined && sameNodes(handle.status.voters, members) && !handle.status.repairing;
      });
    });
  }

  /** Describes the state of each stream, for analysing a run that does not converge. */
  describe(): string {
    const { streams, nodes } = this.#options;
    const lines = streams.map((spec) => {
      const assignment = this.assignmentOf(spec);
      if (assignment === undefined) return `${spec.config.name}: no meta leader`;
      const { members, reconfiguration, generation, group } = assignment;
      const replicas = nodes.flatMap(({ id, streams: open, host }) => {
        const status = open.get(group)?.handle.status;
        if (status === undefined) return host?.isStored(group) === true ? `${id} stores it` : [];
        const { role, term, leader, voters, learners, repairing, lastApplied } = status;
        return `${id} ${role}@${term} under ${leader} of ${voters.join()}/${learners.join()} at ${lastApplied} ${repairing ? 'repairing' : ''}`;
      });
      const target = `${members.join()} gen ${generation} from ${reconfiguration?.origin.members.join() ?? 'settled'}`;
      return `${spec.config.name} to ${target}: ${replicas.join('; ')}`;
    });
    return `removed ${this.#removed ?? 'nobody'}; ${lines.join(' | ')}`;
  }

  #metaLeader(): CataloguePart | undefined {
    const parts = this.#options.nodes.flatMap(({ catalogue }) => catalogue ?? []);
    return parts.find(({ meta }) => meta.status?.ready === true);
  }

  #isRemoved(node: NodeId): boolean {
    return this.#metaLeader()?.meta.catalogue.wasRemoved(node) === true;
  }

  #removeNode(leader: CataloguePart): void {
    const { nodes, random } = this.#options;
    // Remove one node at a time: the previous one must have joined again, which it does at its next start.
    if (this.#removed !== undefined && leader.meta.catalogue.wasRemoved(this.#removed)) return;
    const node = random.pick(nodes);
    this.#removed = node.id;
    this.#note(`removes ${node.id}`);
    leader.keeper.remove(node.id).catch(() => undefined);
  }

  /** Changes an assignment. Needs a ready leader of the stream, as only it knows which replicas are up to date. */
  async #reassign(
    leader: CataloguePart,
    assignment: StreamAssignment,
    replicas: number,
    without: readonly NodeId[],
  ): Promise<void> {
    const streamLeader = this.#options.nodes.find(
      ({ streams }) => streams.get(assignment.group)?.handle.status.ready === true,
    );
    if (streamLeader === undefined) return;
    const keep = [streamLeader.id, ...assignment.members.filter((member) => member !== streamLeader.id)].filter(
      (member) => assignment.members.includes(member) && !without.includes(member),
    );
    const { nodes, isForgetful } = this.#options;
    const suspects = nodes.map(({ id }) => id).filter((id) => isForgetful(id) && !keep.includes(id));
    const wish = { replicas, storage: assignment.storage, maxBytes: 0, keep, without: [...without, ...suspects] };
    const placed = leader.meta.writer.place(wish);
    if (placed.kind === 'noPeers') return;
    this.#note(`${assignment.name} goes from ${assignment.members.join(' ')} to ${placed.members.join(' ')}`);
    await this.#change(leader, assignment, placed.members);
  }

  async #change(leader: CataloguePart, assignment: StreamAssignment, members: readonly NodeId[]): Promise<void> {
    const { account, name, config, revision: expectedRevision } = assignment;
    const change = { kind: 'updateStream', account, name, config, members, expectedRevision } as const;
    await leader.meta.writer.change(change).catch(() => undefined);
  }

  #note(what: string): void {
    this.#options.log.note(`operator ${what}`);
  }
}

function sameNodes(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((node) => b.includes(node));
}
