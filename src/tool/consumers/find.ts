/** The command `consumer find`, which filters consumers by configuration and state. */
import type { ConsumerInfo } from '@nats-io/jetstream';
import { command } from '../command.ts';
import { EXPRESSION, EXPRESSION_HELP, Question } from '../expressions/index.ts';
import {
  count,
  duration,
  flag,
  integer,
  nameArgument,
  nonEmpty,
  optional,
  text,
  type Input,
} from '../parameters/index.ts';
import { isPinned, lastActive } from './activity.ts';
import { REPORT_COLUMNS } from './list-and-info.ts';
import type { Context } from '../context.ts';
import { servingStreams } from '../streams/configure.ts';

const CRITERIA = {
  pull: flag('Only pull consumers'),
  push: flag('Only push consumers'),
  bound: flag('Only consumers in use: with a subscriber or a waiting pull request'),
  waiting: integer('Only consumers with at most this many waiting pulls'),
  ackPending: integer('Only consumers with at most this many outstanding acks'),
  pending: integer('Only consumers with at most this many unprocessed messages'),
  idle: duration('Only consumers without a delivery for this time'),
  created: duration('Only consumers older than this'),
  replicas: count('Only consumers with at most this many replicas', { short: 'r' }),
  leader: nonEmpty(text('Only consumers whose leader is this server', { placeholder: 'NAME' })),
  pinned: flag('Only consumers with a pinned client in each priority group'),
} as const;

type Criteria = Input<typeof CRITERIA>;
type Predicate = (consumer: ConsumerInfo) => boolean;

export const FIND = command({
  summary: 'Find consumers by configuration and state',
  details: `Finds consumers that match all options, without STREAM in all streams.

${EXPRESSION_HELP}`,
  parameters: {
    stream: optional(nameArgument('STREAM', 'Only consumers of this stream')),
    ...CRITERIA,
    expression: EXPRESSION,
    invert: flag('Find the consumers that do not match'),
    names: flag('Print only the names of stream and consumer', { short: 'n' }),
  },
  examples: ['consumer find ORDERS --idle 1h', 'consumer find --bound --invert --names'],
  run: async (input, context) => {
    const streams = input.stream === undefined ? await ledStreams(context) : [input.stream];
    const question = input.expression === undefined ? undefined : new Question(input.expression);
    const matches = matcher(input);
    const isWanted = (consumer: ConsumerInfo): boolean =>
      matches(consumer) && (question?.ask({ config: consumer.config, state: consumer, info: consumer }) ?? true);
    const found: ConsumerInfo[] = [];
    for (const stream of streams) {
      const consumers = await context.listToShow<ConsumerInfo>(`CONSUMER.LIST.${stream}`, 'consumers');
      found.push(...consumers.filter((consumer) => isWanted(consumer) !== input.invert));
    }
    question?.report(context);
    if (input.names) {
      await context.output.names(found.map(({ stream_name: stream, name }) => `${stream} ${name}`));
      return;
    }
    const columns = [{ title: 'Stream', cell: (row: ConsumerInfo) => row.stream_name }, ...REPORT_COLUMNS];
    await context.output.document(found, () => context.output.table(columns, found, 'No consumers.'));
  },
});

/** Exported for its tests. */
export function matcher(criteria: Criteria, now = Date.now()): Predicate {
  const { waiting, ackPending, pending, idle, created, replicas, leader } = criteria;
  const isPush = ({ config }: ConsumerInfo): boolean => config.deliver_subject !== undefined;
  const age = (time: string | undefined): number => (time === undefined ? Infinity : now - Date.parse(time));
  const predicates: Predicate[] = [];
  if (criteria.pull) predicates.push((consumer) => !isPush(consumer));
  if (criteria.push) predicates.push(isPush);
  if (criteria.bound) predicates.push((one) => (isPush(one) ? one.push_bound : one.num_waiting > 0));
  if (waiting !== undefined) predicates.push((one) => one.num_waiting <= waiting);
  if (ackPending !== undefined) predicates.push((one) => one.num_ack_pending <= ackPending);
  if (pending !== undefined) predicates.push((one) => one.num_pending <= pending);
  if (idle !== undefined) predicates.push((one) => age(lastActive(one.delivered)) >= idle);
  if (created !== undefined) predicates.push((one) => age(one.created) >= created);
  if (replicas !== undefined) predicates.push((one) => 1 + (one.cluster?.replicas?.length ?? 0) <= replicas);
  if (leader !== undefined) predicates.push((one) => one.cluster?.leader === leader);
  if (criteria.pinned) predicates.push(isPinned);
  return (consumer) => predicates.every((matches) => matches(consumer));
}

/** Returns the streams that can be asked for their consumers, and names the others to the user. */
async function ledStreams(context: Context): Promise<readonly string[]> {
  const { found, silent } = await servingStreams(await context.api());
  context.noteSilent(silent);
  return found.map(({ config }) => config.name);
}
