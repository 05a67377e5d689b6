/** Owns `server rescue`: the remaining servers continue without the lost ones. The user first sees what may be lost. */
import { command } from '../../command.ts';
import type { Context } from '../../context.ts';
import type { Column } from '../../output/index.ts';
import { duration, flag, withDefault } from '../../parameters/index.ts';
import { formatCountOf } from '../../units.ts';
import { documentOf, type AnsweringServer } from '../all-servers.ts';

interface Affected {
  readonly account: string;
  readonly stream: string;
  readonly fate: 'doubtful' | 'lost';
  readonly replicas: number;
  readonly left: readonly string[];
}

interface Report {
  readonly survivors: readonly string[];
  readonly lost: readonly string[];
  readonly clusterHasMajority: boolean;
  readonly streams: readonly Affected[];
}

const COLUMNS: readonly Column<Affected>[] = [
  { title: 'Account', cell: ({ account }) => account },
  { title: 'Stream', cell: ({ stream }) => stream },
  { title: 'Replicas left', cell: ({ left, replicas }) => `${left.length} of ${replicas}` },
  {
    title: 'Result',
    cell: ({ fate, left }) =>
      fate === 'lost'
        ? 'LOST: restore it from a backup'
        : `continues on ${left.join(', ')}, may lack the last messages`,
  },
];

export const RESCUE = command({
  summary: 'Continue without servers that are lost permanently',
  details:
    'For a cluster, or streams, that lost the majority of their servers. First make sure that the missing servers are down, and will not come back with their data: messages that only they had are lost, and should they start again, they are refused and stop. It takes a user of the system account, and a server that is left.',
  parameters: {
    dryRun: flag('Only print what would be lost'),
    wait: withDefault(duration('How long to wait for the result'), 10 * 60_000, '10m'),
    force: flag('Skip the confirmation', { short: 'f' }),
  },
  examples: [
    'server rescue --dry-run --user admin --password secret',
    'server rescue --force --user admin --password secret',
  ],
  run: async ({ dryRun, wait, force }, context) => {
    const server = await connectedServer(context);
    const plan = await documentOf<Report>(context, server, 'MILLRACE.RESCUE');
    const { output } = context;
    if (dryRun) {
      await output.document(plan, () => planText(plan, context));
      return;
    }
    if (!force) context.note(planText(plan, context));
    await context.confirm(`Continue without ${plan.lost.join(', ')} permanently?`, force);
    const done = await documentOf<Report>(context, server, 'MILLRACE.RESCUE', { confirm: plan.lost }, wait);
    await output.document(done, () =>
      [
        `The cluster continues with ${done.survivors.join(', ')}.\n`,
        done.streams.length === 0 ? '' : output.table(COLUMNS, done.streams, ''),
        'To replace the lost servers, start new ones, or the same ones with empty stores.\n',
        'Then restore the number of replicas: millrace stream cluster scale STREAM 3\n',
      ].join(''),
    );
  },
});

function planText({ survivors, lost, clusterHasMajority, streams }: Report, { output }: Context): string {
  const doubtful = streams.filter(({ fate }) => fate === 'doubtful').length;
  const gone = streams.length - doubtful;
  return [
    `Answer:        ${survivors.join(', ')}\n`,
    `Do not answer: ${lost.join(', ')}\n`,
    clusterHasMajority
      ? 'The cluster itself has a majority. Only streams without one are changed.\n'
      : 'The cluster has no majority: nothing can be created or changed, and the latest changes may be lost.\n',
    `${formatCountOf(doubtful, 'stream')} may lack the last messages, ${formatCountOf(gone, 'stream')} would be lost.\n`,
    streams.length === 0 ? '' : `\n${output.table(COLUMNS, streams, '')}`,
  ].join('');
}

/** Asks the connected server: other servers may be among the lost ones. */
async function connectedServer(context: Context): Promise<AnsweringServer> {
  context.preferSystemLogin();
  const { server_id: id, server_name: name, host, version: ver } = (await context.connect()).info!;
  return { id, name, host, ver };
}
