/**
 * The invariants of a stream and its consumers that need a walk over their whole state, and are too costly for
 * production. The simulator and the tests of streams and consumers check them after entries are applied.
 */
import { invariant } from '../../src/base/errors.ts';
import type { AckPending } from '../../src/consumer/acks/ack-pending.ts';
import { ConsumerRegistry } from '../../src/consumer/consumer-registry.ts';
import type { ReplicatedConsumer } from '../../src/consumer/state/replicated-state.ts';
import type { StateMachine } from '../../src/raft/index.ts';
import type { MessageStore } from '../../src/stream/store/message-store.ts';
import { Stream } from '../../src/stream/stream.ts';

/** Items that an audit may visit for each applied entry. A large state is audited less often, at the same cost. */
const ITEMS_PER_ENTRY = 16;
/** The work of an audit of an empty stream, in items. */
const BASE_ITEMS = 32;

export class StreamAudit {
  readonly #machine: StateMachine;
  #credit = 0;

  /** Ignores a machine that is not a stream. */
  constructor(machine: StateMachine) {
    this.#machine = machine;
  }

  /** Call it after `count` entries were applied. It reads no page, so it changes no run. @throws {InvariantError} */
  applied(count: number): void {
    this.#credit += count * ITEMS_PER_ENTRY;
    if (this.#credit < 0 || !(this.#machine instanceof Stream)) return;
    const { store } = this.#machine['replica'].state;
    const { registry } = this.#machine['consumers'];
    const consumerItems = registry instanceof ConsumerRegistry ? auditConsumers(registry) : 0;
    this.#credit = -(BASE_ITEMS + auditBlocks(store) + auditSubjects(store) + consumerItems);
  }
}

/** Like the other audits, returns the number of items that it has visited. */
function auditBlocks({ table: { blocks }, messages, bytes }: MessageStore): number {
  const sum = { live: 0, bytes: 0, slots: 0 };
  for (const [at, block] of blocks.entries()) {
    const before = blocks[at - 1];
    invariant(block.isHeld && block.live > 0, 'every block of the table must have a live message');
    invariant(before === undefined || before.lastSeq < block.firstSeq, 'the sequences of blocks must ascend');
    invariant(before?.isOpen !== true, 'only the last block may be open');
    invariant(block.slots <= block.lastSeq - block.firstSeq + 1, 'every slot must have a sequence of its own');
    let live = 0;
    for (let slot = 0; slot < block.slots; slot++) if (block.isLive(slot)) live++;
    invariant(live === block.live, 'a block must count the slots that were not removed');
    sum.live += live;
    sum.bytes += block.liveBytes;
    sum.slots += block.slots;
  }
  invariant(sum.live === messages, 'a stream must count the messages of its blocks');
  invariant(sum.bytes === bytes, 'a stream must count the bytes of its blocks');
  return blocks.length + sum.slots / 4;
}

function auditSubjects({ subjects, messages }: MessageStore): number {
  const sum = { subjects: 0, messages: 0 };
  for (let id = 0; id < subjects.idLimit; id++) {
    if (!subjects.isLive(id)) continue;
    invariant(subjects.firstBound(id) <= subjects.lastBound(id), "a subject's first message must precede its last");
    sum.subjects++;
    sum.messages += subjects.countOf(id);
  }
  invariant(sum.subjects === subjects.size, 'a stream must count the subjects that have messages');
  invariant(sum.messages === messages, 'every message must count for one subject');
  return subjects.idLimit;
}

function auditConsumers(registry: ConsumerRegistry): number {
  const ids = new Set<number>();
  let hasSourcing = false;
  let items = 0;
  for (const { replicated: state } of registry.registrations()) {
    ids.add(state.id);
    hasSourcing ||= state.config.sourcing;
    invariant(state.floorConsumerSeq <= state.deliveredConsumerSeq, 'the ack floor must not pass the last delivery');
    invariant(state.floorStreamSeq <= state.deliveredStreamSeq, "the ack floor must not pass the consumer's position");
    invariant(state.config.ackPolicy !== 'none' || state.pending.size === 0, 'a consumer without acks awaits none');
    items += 4 + auditPending(state.pending) + auditMessageStates(state);
  }
  invariant(ids.size === registry.size, 'every consumer must have an id of its own');
  invariant(hasSourcing === registry.hasSourcing, 'a stream must know whether a mirror or source reads it');
  return items;
}

function auditPending(pending: AckPending): number {
  const { head, tail } = pending;
  const sum = { size: 0, redelivered: 0 };
  for (let at = head; at < tail; at++) {
    invariant(at === head || pending.seqAt(at - 1) < pending.seqAt(at), 'pending sequences must ascend');
    if (pending.attemptsAt(at) > 0) sum.size++;
    if (pending.attemptsAt(at) > 1) sum.redelivered++;
  }
  invariant(head === tail || pending.attemptsAt(head) > 0, 'the lowest pending message must be at the head');
  invariant(sum.size === pending.size, 'a consumer must count its pending messages');
  invariant(sum.redelivered === pending.redelivered, 'a consumer must count its redelivered messages');
  return tail - head;
}

/** A message is pending, out of attempts, dead or deferred, and never two of these. */
function auditMessageStates(state: ReplicatedConsumer): number {
  const { pending, exhausted, jobs, floorStreamSeq } = state;
  invariant(pending.size === 0 || pending.lowest > floorStreamSeq, 'the ack floor must stay below pending messages');
  for (const [seq] of exhausted) {
    invariant(!pending.has(seq) && jobs?.has(seq) !== true, 'a message out of attempts must have no other state');
  }
  invariant((state.custody?.size ?? 0) <= pending.size, 'only a pending message can be in custody');
  if (jobs === undefined) return exhausted.size;
  for (const { seq } of jobs.dead) invariant(!pending.has(seq), 'a dead message must not be pending');
  for (const seq of jobs.deferred.toArray()) {
    invariant(!pending.has(seq) && !jobs.dead.has(seq), 'a deferred message must have no other state');
    invariant(seq > floorStreamSeq, 'the ack floor must stay below deferred messages');
  }
  for (const seq of jobs.delayed) invariant(pending.has(seq), 'only a pending message can be delayed');
  for (const seq of jobs.workers.keys()) invariant(pending.has(seq), 'only a pending message can have a worker');
  return exhausted.size + jobs.dead.size + jobs.deferred.size + jobs.delayed.size + jobs.workers.size;
}
