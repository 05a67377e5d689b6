/** Owns the rules for intended differences in the positions, counts and deliveries of consumers. */
import { errorCodeOf, type Json } from '../program.ts';
import type { ConsumerView } from '../state.ts';
import {
  changedFilterAfterDelivery,
  consumerAt,
  countAfter,
  done,
  hasNoMessageBetween,
  isAboutContents,
  isRollup,
  puller,
  storedMessages,
} from './facts.ts';
import type { KnownDifference } from './rule.ts';

const POSITION = /^(delivered|ack_floor)\.stream_seq$/;
const ACK_STATE = /^(ack_floor\.|num_ack_pending|num_redelivered)/;

export const CONSUMER_RULES: readonly KnownDifference[] = [
  {
    row: 'The stream sequences in `delivered` and `ack_floor`',
    diverges: false,
    explains: (mismatch, evidence) => {
      const [ours, theirs] = [Number(mismatch.ours), Number(mismatch.theirs)];
      const { step, before } = evidence;
      if (step.kind === 'reset' && mismatch.path === 'reset_seq') {
        return hasNoMessageBetween(before.consumers[step.name]!, ours - 1, theirs - 1, evidence);
      }
      const consumer = consumerAt(mismatch, evidence, POSITION);
      return consumer !== undefined && hasNoMessageBetween(consumer, ours, theirs, evidence);
    },
  },
  {
    row: 'The answer to an update of a consumer shows its new configuration.',
    diverges: false,
    explains: (_, evidence) => {
      const { of, step, before, answer, theirAnswer } = evidence;
      const isUpdate = of === 'answer' && step.kind === 'consumer' && step.name in before.consumers;
      const isAccepted = errorCodeOf(answer) === undefined && errorCodeOf(theirAnswer) === undefined;
      return isUpdate && isAccepted && done(evidence, 'restart', 'restore').length > 0;
    },
  },
  {
    row: '`num_pending` of a consumer with `last_per_subject`',
    diverges: false,
    explains: (mismatch, evidence) => {
      const consumer = mismatch.path.endsWith('.pending')
        ? puller(evidence)
        : consumerAt(mismatch, evidence, /^num_pending$/);
      return consumer?.config.deliver_policy === 'last_per_subject' && Number(mismatch.ours) > Number(mismatch.theirs);
    },
  },
  {
    row: 'A message that was delivered before the filter of its consumer changed',
    diverges: true,
    explains: (mismatch, evidence) =>
      changedFilterAfterDelivery(consumerAt(mismatch, evidence, ACK_STATE)?.name ?? '', evidence),
  },
  {
    row: '`num_pending` is the exact number of messages',
    diverges: false,
    explains: (mismatch, evidence) => {
      const counted = consumerAt(mismatch, evidence, /^num_pending$/);
      if (counted !== undefined) return mismatch.ours === countAfter(counted, counted.delivered.stream_seq, evidence);
      const consumer = puller(evidence);
      if (consumer === undefined || !mismatch.path.endsWith('.pending')) return false;
      const seq = Number(memberOf(evidence.answer, mismatch.path.replace(/pending$/, 'seq')));
      return mismatch.ours === countAfter(consumer, Math.max(seq, consumer.delivered.stream_seq), evidence);
    },
  },
  {
    row: 'A purge with a filter, or a rollup, ends the wait for the acks',
    diverges: true,
    explains: (mismatch, evidence) => {
      const { step } = evidence;
      const isPartial = isRollup(step) || (step.kind === 'purge' && 'filter' in step.request);
      return isPartial && (consumerAt(mismatch, evidence, ACK_STATE)?.delivered.consumer_seq ?? 0) > 0;
    },
  },
  {
    row: 'Deleting a message that waits for its ack does not acknowledge the messages before it.',
    diverges: true,
    explains: (mismatch, evidence) => {
      const { before, after } = evidence;
      const lostPending = ({ name, config, num_ack_pending: pending }: ConsumerView): boolean =>
        config.ack_policy === 'all' && pending > 0 && pending < (before.consumers[name]?.num_ack_pending ?? 0);
      if (evidence.step.kind === 'ack') return false;
      const consumer = consumerAt(mismatch, evidence, ACK_STATE);
      if (consumer !== undefined) return lostPending(consumer);
      return (
        after.stream?.config.retention !== 'limits' &&
        isAboutContents(mismatch, evidence) &&
        Object.values(after.consumers).some(lostPending)
      );
    },
  },
  {
    row: 'A purge of messages that are out of attempts leaves',
    diverges: true,
    explains: (mismatch, evidence) => {
      const consumer = consumerAt(mismatch, evidence, /^ack_floor\.consumer_seq$/);
      return evidence.step.kind === 'purge' && Number(consumer?.config['max_deliver']) > 0;
    },
  },
  {
    row: 'A consumer with `last_per_subject` continues after a subject that was purged.',
    diverges: true,
    explains: (_, evidence) => {
      const endsEarly = JSON.stringify(evidence.theirAnswer).includes('404 No Messages');
      return puller(evidence)?.config.deliver_policy === 'last_per_subject' && endsEarly;
    },
  },
  {
    row: 'A backup has all deliveries and acks that came before it.',
    diverges: true,
    explains: (mismatch, evidence) => {
      const consumer = consumerAt(mismatch, evidence, /^(delivered|ack_floor|num_)/);
      if (evidence.step.kind !== 'restore' || consumer === undefined) return false;
      const member = mismatch.path.split('.').slice(2).join('.');
      return mismatch.ours === memberOf(evidence.before.consumers[consumer.name], member);
    },
  },
  {
    row: 'A consumer with `deliver_policy: last` starts at the last message that still exists.',
    diverges: true,
    explains: (mismatch, evidence) => {
      const consumer = consumerAt(mismatch, evidence, /stream_seq$|^num_pending$/);
      if (consumer?.config.deliver_policy !== 'last' || consumer.name in evidence.before.consumers) return false;
      return storedMessages(evidence).at(-1)?.seq !== evidence.after.stream?.state.last_seq;
    },
  },
];

function memberOf(value: unknown, path: string): unknown {
  return path.split('.').reduce((part, name) => (part as Json | undefined)?.[name], value);
}
