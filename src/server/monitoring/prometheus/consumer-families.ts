/** Owns the metrics of consumers. Only the leader of their stream reports them. */
import { single, type Family } from './family.ts';
import type { SurveyedConsumer } from './survey.ts';

function perConsumer(name: string, help: string, value: (row: SurveyedConsumer) => number): Family {
  return {
    name,
    help,
    type: 'gauge',
    labels: ['account', 'stream', 'consumer'],
    write: ({ survey }, samples) => {
      for (const row of survey.consumers) samples.add(row.labels, value(row));
    },
  };
}

export const CONSUMER_FAMILIES: readonly Family[] = [
  single(
    'gauge',
    'millrace_consumers',
    'Consumers of the streams that this server leads.',
    ({ survey }) => survey.totals.consumers,
  ),
  single(
    'gauge',
    'millrace_consumers_stuck',
    'Consumers with due messages that have made no progress for a minute.',
    ({ survey }) => survey.totals.stuckConsumers,
  ),
  perConsumer('millrace_consumer_pending_messages', 'Messages not delivered yet.', ({ load }) => load.pending),
  perConsumer(
    'millrace_consumer_ack_pending_messages',
    'Messages delivered but not acknowledged.',
    ({ load }) => load.ackPending,
  ),
  perConsumer(
    'millrace_consumer_redelivered_messages',
    'Messages delivered more than once but not acknowledged.',
    ({ load }) => load.redelivered,
  ),
  perConsumer('millrace_consumer_waiting_pulls', 'Pull requests that wait for messages.', ({ load }) => load.waiting),
  perConsumer(
    'millrace_consumer_stuck_seconds',
    'How long messages have been due while workers made no progress; 0 while they wait on purpose.',
    ({ stuckSeconds }) => stuckSeconds,
  ),
  single(
    'gauge',
    'millrace_consumers_without_series',
    'Consumers without series of their own, because there are too many.',
    ({ survey }) => survey.totals.consumersWithoutSeries,
  ),
];
