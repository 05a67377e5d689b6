/**
 * Rules that recognise intended differences from the reference server in the positions, counts and deliveries of
 * consumers.
 */
import { errorCodeOf, type Json } from '../program.ts';
import type { ConsumerView } from '../state.ts';
import {
  changedFilterAfterDelivery,
  consumerAt,
  countAfter,
  done,
  filterChanges,
  hasNoMessageBetween,
  isAboutContents,
  isRollup,
  matches,
  puller,
  storedMessages,
} from './facts.ts';
import type { Evidence, KnownDifference } from './rule.ts';

const POSITION = /^(delivered|ack_floor)\.stream_seq$/;
const ACK_FLOOR = /^ack_floor\./;
const ACK_STATE = /^(ack_floor\.|num_ack_pending|num_redelivered)/;

export const CONSUMER_RULES: readonly KnownDifference[] = [
  {
    row: 'A late nak of an earlier attempt',
    diverges: true,
    explains: (mismatch, evidence) => {
      const { step, answer, before } = evidence;
      if (step.kind !== 'ack' || (step.as !== 'later' && step.as !== 'again')) return false;
      const maxDeliver = before.consumers[step.name]?.config['max_deliver'];
      const deliveries = done(evidence, 'pull', 'ack')
        .filter((past) => past.step.name === step.name)
        .flatMap((past) => memberOf(past.answer, 'pulled') ?? past.answer);
      const isLastAttempt = (delivery: unknown): boolean =>
        memberOf(delivery, 'seq') === memberOf(answer, 'acked') &&
        Number(memberOf(delivery, 'attempts')) >= Number(maxDeliver);
      const isAboutAcks = consumerAt(mismatch, evidence, ACK_STATE)?.name === step.name;
      const isLate = Number(memberOf(answer, 'attempts')) < Number(maxDeliver);
      return isAboutAcks && isLate && deliveries.some(isLastAttempt);
    },
  },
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
      if (consumer?.config.deliver_policy !== 'last_per_subject' || gainsPassedMessages(consumer, evidence))
        return false;
      return Number(mismatch.ours) > Number(mismatch.theirs);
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
      if (counted !== undefined) return isExact(counted, evidence) && !gainsPassedMessages(counted, evidence);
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
    row: 'A purge does not count messages that are out of attempts as acknowledged.',
    diverges: true,
    explains: (mismatch, evidence) => {
      const isLimited = Number(consumerAt(mismatch, evidence, ACK_FLOOR)?.config['max_deliver']) > 0;
      return evidence.step.kind === 'purge' && isLimited && Number(mismatch.ours) < Number(mismatch.theirs);
    },
  },
  {
    row: 'A purge leaves the ack floor of a consumer that waits for no ack',
    diverges: true,
    explains: (mismatch, evidence) => {
      const former = evidence.before.consumers[consumerAt(mismatch, evidence, /^ack_floor\.consumer_seq$/)?.name ?? ''];
      if (evidence.step.kind !== 'purge' || former?.num_ack_pending !== 0) return false;
      return mismatch.ours === former.ack_floor.consumer_seq && mismatch.theirs === former.delivered.consumer_seq;
    },
  },
  {
    row: 'With `ack_policy: all`, a late ack of a message that is out of attempts',
    diverges: true,
    explains: (mismatch, evidence) => {
      const { step, answer, after } = evidence;
      if (step.kind !== 'ack' || step.as !== 'ack') return false;
      const consumer = after.consumers[step.name];
      const seq = Number(memberOf(answer, 'acked'));
      if (consumer?.config.ack_policy !== 'all' || consumer.ack_floor.stream_seq < seq) return false;
      const isAboutAck = consumerAt(mismatch, evidence, ACK_STATE) === consumer || isAboutContents(mismatch, evidence);
      return isAboutAck && ranOutOfAttempts(consumer, seq, evidence);
    },
  },
  {
    row: 'When a message that waits for its ack is removed, the ack floor rises',
    diverges: true,
    explains: (mismatch, evidence) => {
      const consumer = consumerAt(mismatch, evidence, ACK_FLOOR);
      if (consumer === undefined || evidence.step.kind === 'ack') return false;
      const { name, delivered, ack_floor: floor, num_ack_pending: pending } = consumer;
      const lostPending = pending < (evidence.before.consumers[name]?.num_ack_pending ?? 0);
      const isBelowPending = floor.consumer_seq + pending <= delivered.consumer_seq;
      return lostPending && isBelowPending && Number(mismatch.ours) > Number(mismatch.theirs);
    },
  },
  {
    row: 'A new filter applies to every message after the last delivery.',
    diverges: true,
    explains: (mismatch, evidence) => {
      const [ours, theirs] = [Number(mismatch.ours), Number(mismatch.theirs)];
      const consumer = consumerAt(mismatch, evidence, ours < theirs ? POSITION : /^num_pending$/);
      return consumer !== undefined && gainsPassedMessages(consumer, evidence);
    },
  },
  {
    row: 'A consumer that starts beyond the end of its stream keeps that start',
    diverges: true,
    explains: (mismatch, evidence) => {
      const name = consumerAt(mismatch, evidence, POSITION)?.name ?? '';
      return done(evidence, 'restart', 'restore').some(
        ({ before }) =>
          before.consumers[name]?.delivered.stream_seq === mismatch.ours &&
          before.stream?.state.last_seq === mismatch.theirs &&
          Number(mismatch.ours) > Number(mismatch.theirs),
      );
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

function isExact(consumer: ConsumerView, evidence: Evidence): boolean {
  return consumer.num_pending === countAfter(consumer, consumer.delivered.stream_seq, evidence);
}

/**
 * True if this step gave the consumer a new filter, which matches a message that the old filter did not, and that a
 * pull request or a purge may have passed.
 */
function gainsPassedMessages(consumer: ConsumerView, evidence: Evidence): boolean {
  const { name, delivered } = consumer;
  if (filterChanges(name, evidence).at(-1)?.step !== evidence.step) return false;
  const former = evidence.before.consumers[name]!;
  const passing = done(evidence, 'pull', 'ack', 'purge', 'publish').findLast(({ step }) =>
    'name' in step ? step.name === name : step.kind === 'purge' || isRollup(step),
  );
  if (passing === undefined) return false;
  const through = passing.step.kind === 'publish' ? Infinity : (passing.before.stream?.state.last_seq ?? 0);
  return storedMessages(evidence).some(
    ({ seq, subject }) =>
      seq > delivered.stream_seq && seq <= through && matches(consumer, subject) && !matches(former, subject),
  );
}

/** True if the consumer limits its attempts, and did not deliver message `seq` again after a negative ack. */
function ranOutOfAttempts({ name, config }: ConsumerView, seq: number, evidence: Evidence): boolean {
  const wasRefused = done(evidence, 'ack').some(
    ({ step, answer }) =>
      step.name === name &&
      step.as === 'again' &&
      memberOf(answer, 'acked') === seq &&
      memberOf(answer, 'pulled.0.seq') !== seq,
  );
  return Number(config['max_deliver']) > 0 && wasRefused;
}

function memberOf(value: unknown, path: string): unknown {
  return path.split('.').reduce((part, name) => (part as Json | undefined)?.[name], value);
}
