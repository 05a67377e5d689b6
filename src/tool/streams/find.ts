/** The command `stream find`, which filters streams by configuration and state. */
import type { StreamInfo } from '@nats-io/jetstream';
import { command } from '../command.ts';
import type { Context } from '../context.ts';
import { EXPRESSION, EXPRESSION_HELP, Question } from '../expressions/index.ts';
import { UsageError } from '../failure.ts';
import { count, duration, flag, integer, nonEmpty, text, type Input } from '../parameters/index.ts';
import { LIST_COLUMNS } from './list-and-info.ts';

const CRITERIA = {
  name: nonEmpty(text('Only streams whose name matches this regular expression', { placeholder: 'PATTERN' })),
  subject: nonEmpty(text('Only streams that store this subject', { placeholder: 'SUBJECT' })),
  empty: flag('Only streams without messages'),
  idle: duration('Only streams without a new message for this time'),
  created: duration('Only streams older than this'),
  consumers: integer('Only streams with at most this many consumers'),
  replicas: count('Only streams with this number of replicas', { short: 'r' }),
  leader: nonEmpty(text('Only streams whose leader is this server', { placeholder: 'NAME' })),
  serverName: nonEmpty(text('Only streams with a replica on this server', { placeholder: 'NAME' })),
  cluster: nonEmpty(text('Only streams of this cluster', { placeholder: 'NAME' })),
  sourced: flag('Only streams with sources'),
  mirrored: flag('Only mirrors'),
  sealed: flag('Only sealed streams'),
} as const;

type Criteria = Input<typeof CRITERIA>;

export const FIND = command({
  summary: 'Find streams by configuration and state',
  details: `Finds streams that match all options.\n\n${EXPRESSION_HELP}`,
  parameters: {
    ...CRITERIA,
    expression: EXPRESSION,
    invert: flag('Find the streams that do not match'),
    names: flag('Print only their names', { short: 'n' }),
  },
  examples: [
    'stream find --empty --created 30d',
    'stream find --idle 7d --consumers 0 --names',
    'stream find --leader n1',
    `stream find --expression 'state.messages > 1000 and config.num_replicas < 3'`,
  ],
  run: async (input, context) => {
    const question = input.expression === undefined ? undefined : new Question(input.expression);
    const matches = await matcher(input, context);
    const all = await context.listToShow<StreamInfo>('STREAM.LIST', 'streams');
    const found = all.filter((stream) => {
      const { config, state } = stream;
      const isWanted = matches(stream) && (question?.ask({ config, state, info: stream }) ?? true);
      return isWanted !== input.invert;
    });
    question?.report(context);
    if (input.names) await context.output.names(found.map(({ config }) => config.name));
    else await context.output.document(found, () => context.output.table(LIST_COLUMNS, found, 'No streams.'));
  },
});

type Predicate = (stream: StreamInfo) => boolean;

async function matcher(criteria: Criteria, context: Context): Promise<Predicate> {
  const { empty, idle, created, consumers, replicas, leader, sourced, mirrored, sealed } = criteria;
  const age = (time: string): number => Date.now() - Date.parse(time);
  const predicates: Predicate[] = [await bySubject(criteria.subject, context), byName(criteria.name)];
  if (empty) predicates.push(({ state }) => state.messages === 0);
  if (idle !== undefined) predicates.push(({ state }) => state.last_seq === 0 || age(state.last_ts) >= idle);
  if (created !== undefined) predicates.push((stream) => age(stream.created) >= created);
  if (consumers !== undefined) predicates.push(({ state }) => state.consumer_count <= consumers);
  if (replicas !== undefined) predicates.push(({ config }) => config.num_replicas === replicas);
  if (leader !== undefined) predicates.push(({ cluster }) => cluster?.leader === leader);
  if (criteria.cluster !== undefined) predicates.push(({ cluster }) => cluster?.name === criteria.cluster);
  if (criteria.serverName !== undefined) {
    const { serverName } = criteria;
    const holds = ({ cluster }: StreamInfo): boolean =>
      cluster?.leader === serverName || (cluster?.replicas ?? []).some(({ name }) => name === serverName);
    predicates.push(holds);
  }
  if (sourced) predicates.push(({ config }) => (config.sources?.length ?? 0) > 0);
  if (mirrored) predicates.push(({ config }) => config.mirror !== undefined);
  if (sealed) predicates.push(({ config }) => config.sealed);
  return (stream) => predicates.every((matches) => matches(stream));
}

/** Asks the server, which knows which subjects overlap. */
async function bySubject(subject: string | undefined, context: Context): Promise<Predicate> {
  if (subject === undefined) return () => true;
  const names = new Set(await (await context.api()).list<string>('STREAM.NAMES', 'streams', { subject }));
  return ({ config }) => names.has(config.name);
}

function byName(pattern: string | undefined): Predicate {
  if (pattern === undefined) return () => true;
  let expression: RegExp;
  try {
    expression = new RegExp(pattern);
  } catch (error) {
    throw new UsageError(`--name: "${pattern}" is not a regular expression`, { cause: error });
  }
  return ({ config }) => expression.test(config.name);
}
