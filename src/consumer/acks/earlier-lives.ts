/**
 * Keeps the acks of a consumer's earlier lives from finishing its messages. A life begins when the consumer is created
 * or reset, and has its own id. An ack's subject doesn't name that id, and is the same in each life.
 *
 * So an ack that comes straight from a worker counts if this life has delivered its message, as in the reference
 * server. It never proves a delivery that an earlier life can have made. And one that the cluster has delayed or
 * repeated counts only if this life had delivered the message when the worker sent the ack.
 */
import type { CoreEnvironment } from '../core/environment.ts';
import type { ReplicatedConsumer } from '../state/replicated-state.ts';
import type { SentAfter } from '../types.ts';
import type { AckTokens } from './ack-subject.ts';

/** True if no earlier life can have delivered message `seq`, not even in a deleted stream of the same name. */
export function isNewToLife(seq: number, state: ReplicatedConsumer, { stream }: CoreEnvironment): boolean {
  // A mirror that was created again gets the same messages as before, with their sequences and times.
  return seq > state.earlierLivesThrough && stream.config.mirror === undefined;
}

/** True for an ack that a deposed leader passes on, after it has counted the ack for the life with this id. */
export function isCountedBy(consumerId: number, sentAfter: SentAfter | undefined): boolean {
  return sentAfter?.consumerId === consumerId && sentAfter.consumerSeq === Infinity;
}

/**
 * True for a delayed ack that an earlier life may have asked for. `inheritedSeq`: the consumer sequence up to which
 * earlier leaders have delivered.
 */
export function mayBeOfEarlierLife(tokens: AckTokens, state: ReplicatedConsumer, inheritedSeq: number): boolean {
  const { seq, consumerSeq, sentAfter } = tokens;
  if (sentAfter === undefined || seq > state.earlierLivesThrough) return false;
  const at = state.pending.find(seq);
  const firstDelivery = at < 0 ? consumerSeq : state.pending.firstDeliveryAt(at);
  const knewThisLife = sentAfter.consumerId === state.id;
  if (knewThisLife && firstDelivery <= sentAfter.consumerSeq) return false;
  // A worker whose node has stopped acks through one that doesn't know its delivery. If such an ack has only waited for
  // this leader, it counts as it would have for the previous one.
  const knewNoLife = sentAfter.consumerId === 0 && state.resets.length === 0;
  return !(knewThisLife || knewNoLife) || sentAfter.isRepeat === true || firstDelivery > inheritedSeq;
}
