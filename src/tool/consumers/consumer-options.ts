/** The command-line options that configure a consumer. */
import { UNASKED } from '../streams/config-options.ts';
import {
  bytes,
  choice,
  count,
  duration,
  flag,
  integer,
  limit,
  list,
  nonEmpty,
  pairs,
  text,
  toggle,
  type Input,
} from '../parameters/index.ts';
import { JOB_OPTIONS } from './job-options.ts';

export const CONSUMER_CONFIG_OPTIONS = {
  config: text('Read the configuration from this JSON file; other options take precedence', { placeholder: 'FILE' }),
  description: text('Description'),
  deliver: text('First message: all, last, new, last-per-subject, a sequence, a time, or an age such as 1h', {
    placeholder: 'START',
  }),
  filter: nonEmpty(list('Only messages of these subjects', { placeholder: 'SUBJECT' })),
  ack: choice('Acknowledgements (default: explicit)', ['explicit', 'all', 'none', 'flow_control']),
  ackWait: duration('Redeliver a message that is not acknowledged within this time', { also: ['wait'] }),
  maxDeliver: limit('Most deliveries of a message; -1 for no limit'),
  backoff: list('Delays before redeliveries, such as 1s,10s,1m; or "linear" with --backoff-steps, -min and -max', {
    placeholder: 'DURATION',
  }),
  backoffSteps: count('Number of delays of --backoff linear (default: 10)'),
  backoffMin: duration('First delay of --backoff linear (default: 1m)'),
  backoffMax: duration('Last delay of --backoff linear (default: 20m)'),
  maxAckPending: limit('Most outstanding acks; -1 for no limit', { also: ['max-pending', 'max-outstanding'] }),
  replay: choice('Deliver at once, or with the original intervals', ['instant', 'original']),
  headersOnly: toggle('Deliver headers without content'),
  sample: text('Percentage of acknowledgements to publish as metrics, such as 30%', { placeholder: 'PERCENT' }),
  maxWaiting: limit('Most waiting pulls'),
  maxBatch: limit('Most messages of a pull request', { also: ['max-pull-batch'] }),
  maxExpires: duration('Longest expiry of a pull request', { also: ['max-pull-expire'] }),
  maxBytes: bytes('Most bytes of a pull request', { also: ['max-pull-bytes'] }),
  target: text('Push messages to this subject', { placeholder: 'SUBJECT' }),
  targetGroup: text('Queue group of the subscribers of --target', { placeholder: 'GROUP', also: ['deliver-group'] }),
  flowControl: toggle('Flow control for a push consumer'),
  heartbeat: duration('Send a heartbeat to --target after this time without a message'),
  rateLimit: count('Most bits per second to push', { also: ['bps'] }),
  inactiveThreshold: duration('Delete the consumer after this time without use'),
  replicas: integer('Replicas of the state; 0: as many as the stream has', { short: 'r' }),
  memory: toggle('Store the state in memory'),
  pauseUntil: text('Pause deliveries until this time, or for this long', {
    placeholder: 'TIME',
    also: ['pause'],
  }),
  priorityGroups: list('Groups of pulling clients', { placeholder: 'GROUP' }),
  priorityPolicy: choice('How messages are divided within a group', [
    'none',
    'overflow',
    'pinned_client',
    'prioritized',
  ]),
  priorityTimeout: duration('Pin another client after this time without a pull request', { also: ['pinned-ttl'] }),
  pinnedGroups: list('Short for --priority-groups with --priority-policy pinned_client', { placeholder: 'GROUP' }),
  overflowGroups: list('Short for --priority-groups with --priority-policy overflow', { placeholder: 'GROUP' }),
  ...JOB_OPTIONS,
  metadata: pairs('Metadata to store with it', '='),
  pedantic: flag('Refuse values that the server would otherwise adjust'),
  pull: flag('No effect: consumers without --target are pull consumers'),
  defaults: UNASKED,
} as const;

export type ConsumerConfigInput = Input<typeof CONSUMER_CONFIG_OPTIONS>;
