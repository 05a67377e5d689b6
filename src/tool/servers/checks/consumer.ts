/**
 * The command `server check consumer`, which checks the backlog, the acknowledgements and the time of the last
 * delivery.
 */
import type { ConsumerInfo } from '@nats-io/jetstream';
import { isPinned, lastActive } from '../../consumers/activity.ts';
import { consumerInfo } from '../../consumers/configure.ts';
import { droppedOf } from '../../consumers/dropped.ts';
import { duration, flag, integer, nameArgument, optional, text } from '../../parameters/index.ts';
import { formatAge, formatCount } from '../../units.ts';
import { checkCommand } from './check-command.ts';
import { chosenName } from './chosen-name.ts';
import { boundsOf } from './metadata-bounds.ts';
import { checkReplicas } from './stream.ts';

const PARAMETERS = {
  streamName: optional(nameArgument('STREAM', 'Stream of the consumer')),
  consumerName: optional(nameArgument('CONSUMER', 'Consumer to check')),
  stream: text('The same', { placeholder: 'STREAM' }),
  consumer: text('The same', { placeholder: 'CONSUMER' }),
  outstandingAckCritical: integer('Critical at this number of outstanding acks'),
  waitingCritical: integer('Critical at this number of waiting pulls'),
  unprocessedCritical: integer('Critical at this number of unprocessed messages'),
  lastDeliveryCritical: duration('Critical if the last delivery is older than this'),
  lastAckCritical: duration('Critical if the last acknowledgement is older than this'),
  redeliveryCritical: integer('Critical at this number of redelivered messages'),
  pinned: flag('Critical unless a client is pinned in each priority group'),
} as const;

export const CONSUMER = checkCommand({
  check: 'consumer',
  summary: 'Check the backlog and the acknowledgements of a consumer',
  details: 'Limits can also be set in the metadata of the consumer, such as io.nats.monitor.waiting-critical: 20.',
  parameters: PARAMETERS,
  examples: ['server check consumer ORDERS worker --unprocessed-critical 10000 --last-ack-critical 5m'],
  item: (input) => {
    const stream = chosenName(input.streamName, input.stream, 'STREAM');
    return `${stream}_${chosenName(input.consumerName, input.consumer, 'CONSUMER')}`;
  },
  look: async (input, findings, context) => {
    const stream = chosenName(input.streamName, input.stream, 'STREAM');
    const consumer = chosenName(input.consumerName, input.consumer, 'CONSUMER');
    const info = await consumerInfo(await context.api(), stream, consumer);
    const bounds = boundsOf(input, PARAMETERS, info.config.metadata);
    const none = { peerExpect: undefined, peerLagCritical: undefined, peerSeenCritical: undefined };
    checkReplicas({ cluster: info.cluster } as Parameters<typeof checkReplicas>[0], none, findings);
    const counts = [
      ['ack_pending', 'Outstanding acks', info.num_ack_pending, bounds.outstandingAckCritical, 'outstanding acks'],
      ['waiting', 'Waiting pulls', info.num_waiting, bounds.waitingCritical, 'waiting pulls'],
      ['unprocessed', 'Unprocessed messages', info.num_pending, bounds.unprocessedCritical, 'unprocessed'],
      ['redelivered', 'Redelivered messages', info.num_redelivered, bounds.redeliveryCritical, 'redelivered'],
    ] as const;
    for (const [name, help, value, critical, words] of counts)
      findings.atMost({ name, help, value, critical }, () => `${formatCount(value)} ${words}`);
    const times = [
      ['last_delivery', 'Seconds since the last delivery', info.delivered, bounds.lastDeliveryCritical, 'delivery'],
      ['last_ack', 'Seconds since the last acknowledgement', info.ack_floor, bounds.lastAckCritical, 'acknowledgement'],
    ] as const;
    for (const [name, help, position, criticalMs, words] of times) {
      const silentMs = silence(position);
      if (silentMs === undefined) {
        if (criticalMs !== undefined) findings.criticals.push(`no ${words} yet`);
        continue;
      }
      const critical = criticalMs === undefined ? undefined : criticalMs / 1000;
      findings.atMost(
        { name, help, value: silentMs / 1000, unit: 's', critical },
        () => `last ${words} ${formatAge(silentMs)} ago`,
      );
    }
    const dropped = droppedOf(info);
    if (dropped?.isRecent === true) findings.criticals.push(`dropped unfinished: ${dropped.text}`);
    if (bounds.pinned && !isPinned(info)) findings.criticals.push('no client is pinned in one of its groups');
  },
});

/** Undefined: no delivery yet. */
function silence(pair: ConsumerInfo['delivered']): number | undefined {
  const last = lastActive(pair);
  return last === undefined ? undefined : Math.max(0, Date.now() - Date.parse(last));
}
