/**
 * The command `server rescue`, which makes groups that can't elect a leader continue with their remaining replicas. The
 * user first sees what may be lost.
 */
import { command } from '../../command.ts';
import type { Context } from '../../context.ts';
import { ToolError } from '../../failure.ts';
import type { Column } from '../../output/index.ts';
import { duration, flag, withDefault } from '../../parameters/index.ts';
import { formatCount, formatCountOf } from '../../units.ts';
import { documentOf, connectedServer } from '../all-servers.ts';
import { continueDamagedStreams, findDamagedStreams } from './damaged-streams.ts';
import { formatMicroseconds } from './set-aside.ts';

interface Affected {
  readonly account: string;
  readonly stream: string;
  readonly fate: 'doubtful' | 'lost';
  readonly replicas: number;
  readonly left: readonly string[];
  readonly node?: string;
  readonly discarded?: readonly string[];
  /** These three are only in the result. */
  readonly state?: 'serves' | 'waits' | 'stopped';
  readonly lastSeq?: number;
  readonly lastTimestampUs?: number;
}

interface Side {
  readonly node: string;
  readonly messages: number;
  readonly lastTimestampUs: number;
}

interface Loss extends Side {
  readonly account: string;
  readonly stream: string;
  readonly setAside: number;
  readonly continuing?: Side;
  readonly isCutOff?: boolean;
}

interface Report {
  readonly founds: boolean;
  readonly survivors: readonly string[];
  readonly lost: readonly string[];
  readonly empty: readonly string[];
  readonly clusterHasMajority: boolean;
  readonly streams: readonly Affected[];
  readonly losses: readonly Loss[];
  readonly unknownGroups: readonly { readonly node: string; readonly groups: readonly number[] }[];
}

const COLUMNS: readonly Column<Affected>[] = [
  { title: 'Account', cell: ({ account }) => account },
  { title: 'Stream', cell: ({ stream }) => stream },
  { title: 'Replicas left', cell: ({ left, replicas }) => `${left.length} of ${replicas}` },
  { title: 'Result', cell: resultOf },
];

const END_COLUMNS: readonly Column<Affected>[] = [
  { title: 'Last sequence', cell: ({ lastSeq }) => (lastSeq === undefined ? '' : formatCount(lastSeq)) },
  { title: 'Stored at', cell: ({ lastTimestampUs }) => formatMicroseconds(lastTimestampUs) },
];

const LOSS_COLUMNS: readonly Column<Loss>[] = [
  { title: 'Account', cell: ({ account }) => account || '(unknown)' },
  { title: 'Stream', cell: ({ stream }) => stream },
  { title: 'Continues with', cell: continuationText },
  { title: 'Gives up', cell: sideText },
  { title: 'Set aside', align: 'right', cell: ({ setAside }) => formatCount(setAside) },
];

export const RESCUE = command({
  summary: 'Continue after disks were lost, rolled back or damaged',
  details:
    'For a cluster, or streams, that cannot elect a leader. Each continues from the most complete copy on the servers that answer. Servers that do not answer are removed, so first make sure that their disks are gone: messages that only they had are lost, and should they start again, they are refused and stop. Messages of another history are set aside on their server. If no server has data, it founds a new cluster without the missing ones. A stream whose only replica is damaged continues with what is intact. The command can be repeated, and takes a user of the system account, unless the server has no logins at all.',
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
    const damaged = await findDamagedStreams(context);
    if (damaged.length > 0) {
      await continueDamagedStreams(damaged, { dryRun, wait, force }, context);
      return;
    }
    const server = await connectedServer(context);
    const plan = await documentOf<Report>(context, server, 'MILLRACE.RESCUE', {}, wait);
    const { output } = context;
    if (dryRun) {
      await output.document(plan, () => planText(plan, context));
      return;
    }
    if (!force) context.note(planText(plan, context));
    await context.confirm(questionOf(plan), force);
    const done = await documentOf<Report>(context, server, 'MILLRACE.RESCUE', { confirm: plan.lost }, wait);
    await output.document(done, () => resultText(done, context));
    const failed = done.streams.filter(({ fate, state = 'serves' }) => fate !== 'lost' && state !== 'serves');
    if (failed.length === 0) return;
    const names = failed.map(({ stream }) => stream).join(', ');
    throw new ToolError(`not in service yet: ${names}; run the command again to do what is left`);
  },
});

function resultOf({ fate, left, node, state, discarded = [] }: Affected): string {
  if (fate === 'lost') return 'LOST: restore it from a backup';
  if (state === 'stopped') return 'STOPPED: it has no leader';
  if (state === 'waits') return `WAITS: ${node ?? 'its leader'} is copying it to the other servers`;
  const loss =
    discarded.length > 0 ? `REPLACES other messages on ${discarded.join(', ')}` : 'may lack the last messages';
  return `continues on ${node ?? left.join(' or ')}, ${loss}`;
}

function continuationText({ continuing, isCutOff = false }: Loss): string {
  if (isCutOff) return 'the longest readable log';
  return continuing ? sideText(continuing) : 'nothing of this copy';
}

function sideText({ node, messages, lastTimestampUs }: Side): string {
  const last = lastTimestampUs === 0 ? '' : `, the last at ${formatMicroseconds(lastTimestampUs)}`;
  return `${node}: ${formatCountOf(messages, 'message')}${last}`;
}

/** The plan and the result both end with what may come back, what is set aside, and data that no stream has. */
function lossesText({ streams, losses, unknownGroups }: Report, { output }: Context): string {
  const undone = 'In streams that continue, purged or deleted messages may come back: check, and remove them again.\n';
  const advice = 'What is set aside stays on its server until you delete it: see "millrace server set-aside".\n';
  return [
    streams.some(({ fate }) => fate === 'doubtful') ? undone : '',
    losses.length === 0 ? '' : `\n${output.table(LOSS_COLUMNS, losses, '')}${advice}`,
    ...unknownGroups.map(
      ({ node, groups }) => `${node} keeps data of no known stream, in groups ${groups.join(', ')}.\n`,
    ),
  ].join('');
}

function questionOf({ founds, lost }: Report): string {
  if (founds) return `Found a new, empty cluster without ${lost.join(', ')}?`;
  return lost.length > 0
    ? `Continue without ${lost.join(', ')} permanently?`
    : 'Continue with these disks permanently?';
}

function planText(report: Report, context: Context): string {
  const { founds, survivors, lost, empty, clusterHasMajority, streams } = report;
  const servers = [
    `Answer:        ${survivors.join(', ')}\n`,
    lost.length === 0 ? '' : `Do not answer: ${lost.join(', ')}\n`,
    empty.length === 0 ? '' : `Empty stores:  ${empty.join(', ')}\n`,
  ].join('');
  if (founds) return `${servers}No server that answers has data. If a missing one has, start that one instead.\n`;
  const doubtful = streams.filter(({ fate }) => fate === 'doubtful').length;
  const gone = streams.length - doubtful;
  return [
    servers,
    clusterHasMajority
      ? 'The cluster itself has a majority. Only streams without one are changed.\n'
      : 'The cluster has no majority: nothing can be created or changed, and the latest changes may be lost.\n',
    `${formatCountOf(doubtful, 'stream')} may lack the last messages, ${formatCountOf(gone, 'stream')} would be lost.\n`,
    streams.length === 0 ? '' : `\n${context.output.table(COLUMNS, streams, '')}`,
    lossesText(report, context),
  ].join('');
}

function resultText(report: Report, context: Context): string {
  const { founds, survivors, lost, streams } = report;
  if (founds) return `The cluster was founded by ${survivors.join(', ')}. Other servers join it with empty stores.\n`;
  return [
    `The cluster continues with ${survivors.join(', ')}.\n`,
    streams.length === 0 ? '' : context.output.table([...COLUMNS, ...END_COLUMNS], streams, ''),
    lossesText(report, context),
    lost.length === 0
      ? ''
      : 'To replace the lost servers, start new ones, or the same ones with empty stores.\n' +
        'Then restore the number of replicas: millrace stream cluster scale STREAM 3\n',
  ].join('');
}
