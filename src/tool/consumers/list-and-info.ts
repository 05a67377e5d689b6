/** The commands that list consumers and show their configuration and state. */
import type { ConsumerInfo } from '@nats-io/jetstream';
import { command } from '../command.ts';
import type { Column } from '../output/index.ts';
import { flag } from '../parameters/index.ts';
import { leadersTable } from '../streams/list-and-info.ts';
import { formatCount, formatTime } from '../units.ts';
import { consumerInfo, NAME, STREAM } from './configure.ts';
import { consumerText, stateText } from './info-text.ts';
import { infoWithJobs, jobsText } from './open-jobs.ts';

const JOBS_IN_INFO = 5;

export const INFO = command({
  summary: 'Show the configuration, state and conditions of a consumer',
  parameters: { stream: STREAM, consumer: NAME },
  examples: ['consumer info ORDERS worker'],
  run: async ({ stream, consumer }, context) => {
    const { output } = context;
    const { info, jobs = [] } = await infoWithJobs(context, `${stream}.${consumer}`, output.json ? 0 : JOBS_IN_INFO);
    await output.document(
      info,
      () => consumerText(info, output) + (jobs.length > 0 ? `\n${jobsText(info, jobs, output)}` : ''),
    );
  },
});

const NAME_COLUMN: Column<ConsumerInfo> = { title: 'Consumer', cell: ({ name }) => name };

const LIST_COLUMNS: readonly Column<ConsumerInfo>[] = [
  NAME_COLUMN,
  { title: 'Mode', cell: ({ config }) => (config.deliver_subject === undefined ? 'pull' : 'push') },
  { title: 'Acknowledgement', cell: ({ config }) => config.ack_policy },
  { title: 'Filter', cell: ({ config }) => config.filter_subject ?? config.filter_subjects?.join(', ') ?? '' },
  { title: 'Created', cell: ({ created }) => formatTime(created) },
];

export const LS = command({
  summary: 'List the consumers of a stream',
  parameters: {
    stream: STREAM,
    names: flag('Print only their names', { short: 'n' }),
    all: flag('No effect: all consumers are always listed', { short: 'a' }),
  },
  examples: ['consumer ls ORDERS'],
  run: async ({ stream, names }, context) => {
    const api = await context.api();
    if (names) {
      const found = await api.list<string>(`CONSUMER.NAMES.${stream}`, 'consumers');
      await context.output.names(found);
      return;
    }
    const consumers = await context.listToShow<ConsumerInfo>(`CONSUMER.LIST.${stream}`, 'consumers');
    await context.output.document(consumers, () => context.output.table(LIST_COLUMNS, consumers, 'No consumers.'));
  },
});

export const REPORT_COLUMNS: readonly Column<ConsumerInfo>[] = [
  NAME_COLUMN,
  { title: 'Mode', cell: ({ config }) => (config.deliver_subject === undefined ? 'pull' : 'push') },
  { title: 'Delivered', align: 'right', cell: ({ delivered }) => formatCount(delivered.stream_seq) },
  { title: 'Acknowledged', align: 'right', cell: ({ ack_floor: floor }) => formatCount(floor.stream_seq) },
  { title: 'Outstanding acks', align: 'right', cell: ({ num_ack_pending: pending }) => formatCount(pending) },
  { title: 'Redelivered', align: 'right', cell: ({ num_redelivered: again }) => formatCount(again) },
  { title: 'Waiting pulls', align: 'right', cell: ({ num_waiting: waiting }) => formatCount(waiting) },
  { title: 'Unprocessed', align: 'right', cell: ({ num_pending: pending }) => formatCount(pending) },
  { title: 'Leader', cell: ({ cluster }) => cluster?.leader ?? '' },
];

export const REPORT = command({
  summary: 'Compare the state of all consumers of a stream',
  parameters: {
    stream: STREAM,
    leaders: flag('Also print the number of leaders on each server', { short: 'l' }),
  },
  examples: ['consumer report ORDERS'],
  run: async ({ stream, leaders }, context) => {
    const consumers = await context.listToShow<ConsumerInfo>(`CONSUMER.LIST.${stream}`, 'consumers');
    const { output } = context;
    await output.document(consumers, () => {
      const table = output.table(REPORT_COLUMNS, consumers, 'No consumers.');
      return leaders ? `${table}\n${leadersTable(consumers, output)}` : table;
    });
  },
});

export const STATE = command({
  summary: 'Show the state of a consumer without its configuration',
  parameters: { stream: STREAM, consumer: NAME },
  examples: ['consumer state ORDERS worker'],
  run: async ({ stream, consumer }, context) => {
    const info: Partial<ConsumerInfo> = await consumerInfo(await context.api(), stream, consumer);
    delete info.config;
    const state = info as Omit<ConsumerInfo, 'config'>;
    await context.output.document(state, () => stateText(state, context.output));
  },
});
