/**
 * Prometheus metrics for consumers. Only the leader of their stream reports them, and a job queue only has the series
 * of the features that it uses.
 */
import { WITHHELD } from '../../base/text/withheld.ts';
import { type Family, perRow, perServer, type Scrape } from './family.ts';
import type { Survey } from './survey.ts';

const LABELS = ['account', 'stream', 'consumer'];

export const CONSUMER_FAMILIES: readonly Family[] = [
  ...perServer({
    millrace_consumers: ['Consumers of the streams that this server leads.', ({ survey }) => survey.totals.consumers],
    millrace_consumers_stuck: [
      'Consumers with due messages that have made no progress for a minute.',
      ({ survey }) => survey.totals.stuckConsumers,
    ],
    millrace_consumers_without_series: [
      'Consumers without series of their own, because there are too many.',
      ({ survey }) => survey.totals.consumersWithoutSeries,
    ],
  }),
  ...perRow(LABELS, ({ survey }) => survey.consumers, {
    millrace_consumer_pending_messages: ['Messages not delivered yet.', ({ load }) => load.pending],
    millrace_consumer_ack_pending_messages: ['Messages delivered but not acknowledged.', ({ load }) => load.ackPending],
    millrace_consumer_redelivered_messages: [
      'Messages delivered more than once but not acknowledged.',
      ({ load }) => load.redelivered,
    ],
    millrace_consumer_waiting_pulls: ['Pull requests that wait for messages.', ({ load }) => load.waiting],
    millrace_consumer_stuck_seconds: [
      'How long messages have been due while workers made no progress; 0 while they wait on purpose.',
      ({ stuckSeconds }) => stuckSeconds,
    ],
    millrace_consumer_oldest_open_seconds: [
      'Age of the oldest message that waits for an ack; only while there is one.',
      ({ load }) => load.oldestOpenSeconds,
    ],
    millrace_consumer_oldest_undelivered_seconds: [
      'Age of the oldest message that was never delivered; only while there is one.',
      ({ load }) => load.oldestUndeliveredSeconds,
    ],
    millrace_consumer_held_seconds: [
      'Longest time for which a worker has had a message in its present attempt; only while a worker has one.',
      ({ load }) => load.heldSeconds,
    ],
    millrace_consumer_dropped_messages_total: [
      'Messages that a limit or an age removed before the durable consumer had finished them; only if there are any.',
      ({ load }) => load.dropped?.count,
    ],
    millrace_consumer_since_drop_seconds: [
      'Time since the latest of those messages was removed.',
      ({ load }) => load.dropped?.secondsAgo,
    ],
    millrace_consumer_unreadable_sequence: [
      'The message that the consumer waits for, because no replica can read it now; only while there is one.',
      ({ load }) => load.unreadableSeq,
    ],
    millrace_consumer_delayed_messages: [
      'Messages that wait after a nak with a delay; only for consumers with job settings.',
      ({ load }) => load.jobs?.delayed,
    ],
    millrace_consumer_passed_over_messages: [
      'Messages that wait for an earlier one with the same key.',
      ({ load }) => load.jobs?.order?.passedOver,
    ],
    millrace_consumer_blocked_keys: ['Keys for which messages wait.', ({ load }) => load.jobs?.order?.blockedKeys],
    millrace_consumer_order_window_ratio: [
      'Share of the order window that passed-over messages take. At 1, later messages of all keys wait.',
      ({ load }) => load.jobs?.order?.windowShare,
    ],
    millrace_consumer_dead_messages: [
      'Dead messages whose copy is not stored yet.',
      ({ load }) => load.jobs?.deadLetters?.waiting,
    ],
    millrace_consumer_dead_letters_failing: [
      '1 while no stream stores the dead letters of the consumer.',
      ({ load }) => load.jobs?.deadLetters?.isFailing,
    ],
    millrace_consumer_dead_letters_total: [
      'Dead letters that were stored since this server leads the consumer.',
      ({ load }) => load.jobs?.deadLetters?.sent,
    ],
    millrace_consumer_dead_letter_failures_total: [
      'Failed attempts to store a dead letter since this server leads the consumer.',
      ({ load }) => load.jobs?.deadLetters?.failed,
    ],
  }),
  ...perRow([...LABELS, 'key'], withKey, {
    millrace_consumer_fullest_key_messages: [
      'Passed-over messages of the key that has most; only while the order window is at least half full. The key itself is withheld.',
      ({ load }) => load.jobs?.order?.fullestKeyMessages,
    ],
  }),
];

function withKey({ survey }: Scrape): Survey['consumers'] {
  return survey.consumers.map(([labels, consumer]) => [{ ...labels, key: WITHHELD }, consumer]);
}
