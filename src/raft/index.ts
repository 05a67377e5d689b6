/**
 * Public interface of raft/: replicated state machines, with their consensus, checkpoints and repair.
 *
 * Every stream is one Raft group, and so is the catalogue of streams. A user of this module implements `StateMachine`
 * and proposes entries. Once a majority of the group has an entry on disk, every replica applies it, in the same order.
 * The module has three layers: the *core* is the algorithm, without clock, disk or network; a *group* carries out the
 * effects of one core; and the *host* runs all groups of a node, with one timer, shared disk writes, and one frame for
 * each peer in a turn. Read it in this order:
 *
 *     types.ts                what a state machine implements, and what a group and the host offer.
 *     messages.ts             what the members of a group send each other.
 *     core/core.ts            the algorithm, and where it departs from the paper. input.ts and effects.ts are its
 *                             interface; election.ts, leader.ts and follower.ts have the rules of the roles.
 *     group/group.ts          one group on this node. Its parts only read the group's state, and return actions.
 *     host/host.ts            opens and closes the groups of this node, and gives them their ticks.
 *     host/turn-loop.ts       the loop that steps all groups, sends their messages and writes their entries.
 *
 * The rest serves groups that run for a long time, or on faulty machines:
 *
 *     group/checkpoints/      writes the state to disk, and sends it to a follower that is far behind.
 *     group/catch-up/         limits what all groups send to a peer that is behind.
 *     group/upkeep/           truncates the log, and compacts the records that have left it.
 *     fitness/                judges which nodes are fit to lead. host/evacuation.ts acts on that.
 *     host/scrubber.ts        reads all stored data again and again, in search of damage.
 *     group/repair/           rebuilds a replica whose data is lost, damaged or different from the others'.
 *
 * storage/ keeps the data, and cluster/ carries the frames. docs/internals/raft.md has the details.
 */
export { type CheckpointPolicy, DEFAULT_CHECKPOINT_POLICY } from './group/checkpoints/checkpointer.ts';
export { GRADES } from './fitness/fitness.ts';
export { AILMENTS } from './fitness/vitals.ts';
export type * from './frames.ts';
export { createRaftHost } from './host/host.ts';
export type { HostMetrics } from './host-metrics.ts';
export { identityOfGroup, isOtherGroup } from './identity.ts';
export * from './kept-records.ts';
export type * from './messages.ts';
export * from './types.ts';
export { HOPELESS_READS_MS, LEASE_GRANT_MS } from './time-limits.ts';
