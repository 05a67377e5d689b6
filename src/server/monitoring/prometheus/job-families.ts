/** Owns the metrics of job queues. A consumer only has the series of the features that it uses. */
import { WITHHELD } from '../../../base/withheld.ts';
import type { JobLoad } from '../loads.ts';
import type { Family } from './family.ts';

const CONSUMER_LABELS = ['account', 'stream', 'consumer'];

/** A metric with one value per consumer. Undefined: the consumer has no such value. */
function perQueue(
  type: 'counter' | 'gauge',
  name: string,
  help: string,
  value: (jobs: JobLoad) => number | undefined,
): Family {
  return {
    name,
    help,
    type,
    labels: CONSUMER_LABELS,
    write: ({ survey }, samples) => {
      for (const { labels, load } of survey.consumers) {
        const now = load.jobs && value(load.jobs);
        if (now !== undefined) samples.add(labels, now);
      }
    },
  };
}

const fullestKey: Family = {
  name: 'millrace_consumer_fullest_key_messages',
  help: 'Passed-over messages of the key that has most; only while the order window is at least half full. The key itself is withheld.',
  type: 'gauge',
  labels: [...CONSUMER_LABELS, 'key'],
  write: ({ survey }, samples) => {
    for (const { labels, load } of survey.consumers) {
      const fullest = load.jobs?.order?.fullestKeyMessages;
      if (fullest !== undefined) samples.add(`${labels},${samples.labels([['key', WITHHELD]])}`, fullest);
    }
  },
};

export const JOB_FAMILIES: readonly Family[] = [
  perQueue(
    'gauge',
    'millrace_consumer_delayed_messages',
    'Messages that wait after a nak with a delay; only for consumers with job settings.',
    ({ delayed }) => delayed,
  ),
  perQueue(
    'gauge',
    'millrace_consumer_passed_over_messages',
    'Messages that wait for an earlier one with the same key.',
    ({ order }) => order?.passedOver,
  ),
  perQueue(
    'gauge',
    'millrace_consumer_blocked_keys',
    'Keys for which messages wait.',
    ({ order }) => order?.blockedKeys,
  ),
  perQueue(
    'gauge',
    'millrace_consumer_order_window_ratio',
    'Share of the order window that passed-over messages take. At 1, later messages of all keys wait.',
    ({ order }) => order?.windowShare,
  ),
  fullestKey,
  perQueue(
    'gauge',
    'millrace_consumer_dead_messages',
    'Dead messages whose copy is not stored yet.',
    ({ deadLetters }) => deadLetters?.waiting,
  ),
  perQueue(
    'gauge',
    'millrace_consumer_dead_letters_failing',
    '1 while no stream stores the dead letters of the consumer.',
    ({ deadLetters }) => deadLetters && Number(deadLetters.isFailing),
  ),
  perQueue(
    'counter',
    'millrace_consumer_dead_letters_total',
    'Dead letters that were stored since this server leads the consumer.',
    ({ deadLetters }) => deadLetters?.sent,
  ),
  perQueue(
    'counter',
    'millrace_consumer_dead_letter_failures_total',
    'Failed attempts to store a dead letter since this server leads the consumer.',
    ({ deadLetters }) => deadLetters?.failed,
  ),
];
