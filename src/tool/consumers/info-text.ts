/** Formats the output of `consumer info`. */
import type { ConsumerConfig, ConsumerInfo } from '@nats-io/jetstream';
import { conditionFacts } from '../conditions.ts';
import type { Fact, Output } from '../output/index.ts';
import { clusterFacts, metadataFacts } from '../streams/info-text.ts';
import { formatAge, formatBytes, formatCount, formatDuration, formatLimit, formatTime, fromNanos } from '../units.ts';
import { lastActive } from './activity.ts';
import { droppedOf } from './dropped.ts';
import { jobFacts, jobStateFacts } from './job-options.ts';

export function consumerText(info: ConsumerInfo, output: Output): string {
  const { config } = info;
  return output.facts([
    { title: `Consumer ${info.name} of ${info.stream_name}`, facts: identity(info) },
    { title: 'Delivery', facts: delivery(config) },
    { title: config.deliver_subject === undefined ? 'Pull' : 'Push', facts: mode(info) },
    { title: 'Job queue', facts: jobFacts(config) },
    { title: 'Cluster', facts: clusterFacts(info.cluster) },
    { title: 'State', facts: state(info) },
    { title: 'Metadata', facts: metadataFacts(config.metadata) },
    { title: 'Conditions', facts: conditionFacts(info) },
  ]);
}

/** The state without the configuration. */
export function stateText(info: Omit<ConsumerInfo, 'config'>, output: Output): string {
  return output.facts([
    { title: `State of ${info.name} of ${info.stream_name}`, facts: state(info) },
    { title: 'Cluster', facts: clusterFacts(info.cluster) },
  ]);
}

const duration = (nanos: number | undefined): string | undefined =>
  nanos === undefined || nanos === 0 ? undefined : formatDuration(fromNanos(nanos));

const count = (value: number | undefined): string | undefined => (value === undefined ? undefined : formatLimit(value));

function identity({ config, created }: ConsumerInfo): readonly Fact[] {
  return [
    ['Description', config.description],
    ['Durable', config.durable_name === undefined ? 'no' : 'yes'],
    [
      'Replicas',
      config.num_replicas === undefined || config.num_replicas === 0 ? undefined : String(config.num_replicas),
    ],
    ['State kept', config.mem_storage === true ? 'in memory' : undefined],
    ['Deleted after inactivity', duration(config.inactive_threshold)],
    ['Created', formatTime(created)],
  ];
}

function delivery(config: ConsumerConfig): readonly Fact[] {
  return [
    ['Begins', startText(config)],
    ['Filter', config.filter_subject ?? config.filter_subjects?.join(', ')],
    ['Acknowledgement', config.ack_policy],
    ['Acknowledged within', duration(config.ack_wait)],
    ['Max deliveries', count(config.max_deliver)],
    ['Backoff', config.backoff?.map((nanos) => formatDuration(fromNanos(nanos))).join(', ')],
    ['Max outstanding acks', count(config.max_ack_pending)],
    ['Replay', config.replay_policy],
    ['Content', config.headers_only === true ? 'left out' : undefined],
    ['Sampling', config.sample_freq],
  ];
}

function startText(config: ConsumerConfig): string {
  switch (config.deliver_policy) {
    case 'by_start_sequence':
      return `at sequence ${formatCount(config.opt_start_seq ?? 0)}`;
    case 'by_start_time':
      return `at ${formatTime(config.opt_start_time)}`;
    case 'all':
    case 'last':
    case 'new':
    case 'last_per_subject':
      return config.deliver_policy.replaceAll('_', ' ');
  }
}

function mode({ config, push_bound: bound }: ConsumerInfo): readonly Fact[] {
  return [
    ['Target', config.deliver_subject],
    ['Group', config.deliver_group],
    [
      'Has subscribers',
      config.deliver_subject === undefined ? undefined : (bound as boolean | undefined) === true ? 'yes' : 'no',
    ],
    ['Flow control', config.flow_control === true ? 'yes' : undefined],
    ['Heartbeat', duration(config.idle_heartbeat)],
    ['Rate limit', config.rate_limit_bps === undefined ? undefined : `${formatCount(config.rate_limit_bps)} bit/s`],
    ['Max waiting pulls', count(config.max_waiting)],
    ['Batch', count(config.max_batch)],
    ['Batch bytes', config.max_bytes === undefined ? undefined : formatBytes(config.max_bytes)],
    ['Request expires within', duration(config.max_expires)],
    ['Priority', config.priority_policy === 'none' ? undefined : config.priority_policy],
    ['Priority groups', config.priority_groups?.join(', ')],
    ['Pinned for', duration(config.priority_timeout)],
  ];
}

function state(info: Omit<ConsumerInfo, 'config'>): readonly Fact[] {
  const { delivered, ack_floor: floor } = info;
  const position = (pair: ConsumerInfo['delivered']): string => {
    const last = lastActive(pair);
    const age = last === undefined ? '' : `, ${formatAge(Date.now() - Date.parse(last))} ago`;
    return `sequence ${formatCount(pair.stream_seq)}, delivery ${formatCount(pair.consumer_seq)}${age}`;
  };
  return [
    ['Delivered', position(delivered)],
    ['Acknowledged', position(floor)],
    ['Outstanding acks', formatCount(info.num_ack_pending)],
    ['Redelivered', formatCount(info.num_redelivered)],
    ['Waiting pulls', formatCount(info.num_waiting)],
    ['Unprocessed', formatCount(info.num_pending)],
    ['Dropped unfinished', droppedOf(info)?.text],
    ...jobStateFacts(info),
    ['Paused', info.paused === true ? `for another ${formatDuration(fromNanos(info.pause_remaining))}` : undefined],
  ];
}
