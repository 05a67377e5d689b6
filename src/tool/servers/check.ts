/** The command `server check` without a subcommand, which checks the server and its streams for a human reader. */
import type { ConsumerInfo, JetStreamAccountStats, StreamInfo } from '@nats-io/jetstream';
import { command } from '../command.ts';
import type { ApiClient, PartialList } from '../connection/index.ts';
import { droppedOf } from '../consumers/dropped.ts';
import type { Context } from '../context.ts';
import { describe, isForbidden, ToolError } from '../failure.ts';
import type { Column } from '../output/index.ts';
import { integer, nonEmpty, text, withDefault, type Input } from '../parameters/index.ts';
import { streamInfo } from '../streams/configure.ts';
import { formatBytes, formatCount, formatCountOf, formatDuration } from '../units.ts';

interface Check {
  readonly what: string;
  readonly ok: boolean;
  readonly detail: string;
  /** A risk that the user may have chosen, and that fails no check. */
  readonly warning?: string;
}

interface ApplyLevel {
  readonly level: number;
  readonly newest: number;
  readonly holders: readonly { readonly node: string; readonly reason: keyof typeof HOLDS }[];
}

/** Only Millrace reports the level. */
type AccountInfo = JetStreamAccountStats & { readonly apply_level?: ApplyLevel };

const HOLDS = { older: 'runs an older version', setting: 'has hold_apply_level', down: 'is down' };

const CHECK_COLUMNS: readonly Column<Check>[] = [
  { title: 'Check', cell: ({ what }) => what },
  { title: '', cell: ({ ok, warning }) => (!ok ? 'FAILED' : warning === undefined ? 'ok' : 'warning') },
  { title: 'Detail', cell: ({ detail, warning }) => (warning === undefined ? detail : `${detail}; ${warning}`) },
];

const LIMITS = {
  stream: nonEmpty(text('Check only this stream', { placeholder: 'STREAM' })),
  maxLag: withDefault(integer('Largest allowed lag of a replica, mirror or source, in messages'), 1000),
  maxPending: integer('Also check consumers: most unprocessed messages'),
  maxAckPending: integer('Also check consumers: most outstanding acks'),
} as const;

type Limits = Input<typeof LIMITS>;

export const CHECK = command({
  summary: 'Check that the server answers, and that all streams have a leader and current replicas',
  details:
    'The exit code is 1 if a check fails, as it does for 15 minutes after a limit has removed messages that a durable consumer had not finished. Earlier losses get a warning, and so do an unfinished upgrade, and a stream with one replica in a cluster.',
  parameters: LIMITS,
  examples: ['server check', 'server check --stream ORDERS --max-pending 10000', 'server check --json'],
  run: async (limits, context) => {
    const checks = await runChecks(context, limits);
    await context.output.document(checks, () => context.output.table(CHECK_COLUMNS, checks, ''));
    const failed = checks.filter(({ ok }) => !ok).length;
    if (failed > 0) throw new ToolError(`${failed} of ${checks.length} checks failed`);
  },
});

async function runChecks(context: Context, limits: Limits): Promise<readonly Check[]> {
  const connection = await context.connect();
  const begin = performance.now();
  await connection.flush();
  const answer = `answers in ${formatDuration(performance.now() - begin)}`;
  const checks: Check[] = [{ what: `server ${connection.info!.server_name}`, ok: true, detail: answer }];
  try {
    const api = await context.api();
    const { streams, storage, apply_level: level } = await api.request<AccountInfo>('INFO', { with_apply_level: true });
    checks.push({
      what: 'JetStream',
      ok: true,
      detail: `${formatCountOf(streams, 'stream')}, ${formatBytes(storage)}`,
    });
    if (level !== undefined) checks.push(checkLevel(level));
    const { found, silent } = await streamsOf(api, limits);
    checks.push(...silent.map((name) => unanswered(`stream ${name}`)));
    for (const stream of found) {
      checks.push(checkStream(stream, limits));
      const hasLimits = (limits.maxPending ?? limits.maxAckPending) !== undefined;
      checks.push(
        ...(await (hasLimits ? consumerChecks(api, stream.config.name, limits) : dropChecks(context, stream))),
      );
    }
  } catch (error) {
    checks.push({ what: 'JetStream', ok: false, detail: describe(error) });
  }
  return checks;
}

function checkLevel({ level, newest, holders }: ApplyLevel): Check {
  const causes = holders.map(({ node, reason }) => `${node} ${HOLDS[reason]}`);
  const warning = `held below ${newest}, because ${causes.join(', ')}`;
  return { what: 'apply level', ok: true, detail: `${level}`, ...(causes.length > 0 && { warning }) };
}

function unanswered(what: string): Check {
  return { what, ok: false, detail: 'does not answer' };
}

async function streamsOf(api: ApiClient, { stream }: Limits): Promise<PartialList<StreamInfo>> {
  if (stream === undefined) return api.partialList<StreamInfo>('STREAM.LIST', 'streams');
  return { found: [await streamInfo(api, stream)], silent: [] };
}

async function consumerChecks(api: ApiClient, stream: string, limits: Limits): Promise<readonly Check[]> {
  const { maxPending = Infinity, maxAckPending = Infinity } = limits;
  try {
    const { found, silent } = await api.partialList<ConsumerInfo>(`CONSUMER.LIST.${stream}`, 'consumers');
    const answered = found.map((info) => {
      const { name, num_pending: pending, num_ack_pending: unacknowledged, cluster } = info;
      const detail = `${formatCount(pending)} unprocessed, ${formatCount(unacknowledged)} outstanding acks`;
      const leads = cluster === undefined || cluster.leader !== undefined;
      const ok = leads && pending <= maxPending && unacknowledged <= maxAckPending;
      return withDrops({ what: `consumer ${stream} ${name}`, ok, detail: leads ? detail : 'no leader' }, info);
    });
    return [...answered, ...silent.map((name) => unanswered(`consumer ${stream} ${name}`))];
  } catch (error) {
    return [{ what: `consumers of ${stream}`, ok: false, detail: describe(error) }];
  }
}

/** Lists only the consumers with dropped messages. The user has not asked for consumers, and may not be allowed to. */
async function dropChecks(context: Context, { config, state, cluster }: StreamInfo): Promise<readonly Check[]> {
  const api = await context.api();
  const isLed = cluster === undefined || cluster.leader !== undefined;
  if (!api.isOurs || !isLed || state.consumer_count === 0 || config.name.startsWith('$MQTT_')) return [];
  const call = `CONSUMER.LIST.${config.name}`;
  context.ignoreComplaints(call);
  try {
    const { found } = await api.partialList<ConsumerInfo>(call, 'consumers');
    const checkOf = (info: ConsumerInfo): Check => {
      const detail = `${formatCount(info.num_pending)} unprocessed`;
      return withDrops({ what: `consumer ${config.name} ${info.name}`, ok: true, detail }, info);
    };
    return found.filter((info) => droppedOf(info) !== undefined).map(checkOf);
  } catch (error) {
    const warning = describe(error);
    return isForbidden(error)
      ? []
      : [{ what: `consumers of ${config.name}`, ok: true, detail: 'not checked', warning }];
  }
}

function withDrops(check: Check, info: ConsumerInfo): Check {
  const dropped = droppedOf(info);
  if (dropped === undefined || info.stream_name.startsWith('$MQTT_')) return check;
  return { ...check, ok: check.ok && !dropped.isRecent, warning: `dropped unfinished: ${dropped.text}` };
}

function checkStream({ config, cluster, state, mirror, sources }: StreamInfo, { maxLag }: Limits): Check {
  const problems: string[] = [];
  if (cluster !== undefined && cluster.leader === undefined) problems.push('no leader');
  for (const { name, offline, current, ...replica } of cluster?.replicas ?? []) {
    const lag = (replica.lag as number | undefined) ?? 0;
    if (offline) problems.push(`${name} is offline`);
    else if (!current && lag > maxLag) problems.push(`${name} is ${formatCount(lag)} behind`);
  }
  for (const { name, lag, error } of [...(mirror === undefined ? [] : [mirror]), ...(sources ?? [])]) {
    if (error !== undefined) problems.push(`${name}: ${error.description}`);
    else if (lag > maxLag) problems.push(`${formatCount(lag)} behind ${name}`);
  }
  const lost = (state.lost as { readonly msgs: readonly number[] | null } | undefined)?.msgs?.length ?? 0;
  if (lost > 0) problems.push(`${formatCountOf(lost, 'message')} lost`);
  const detail = problems.length === 0 ? formatCountOf(state.messages, 'message') : problems.join(', ');
  const isUnreplicated = cluster?.name !== undefined && config.num_replicas === 1;
  const warning = `its only replica is on ${cluster?.leader ?? 'one node'}`;
  return { what: `stream ${config.name}`, ok: problems.length === 0, detail, ...(isUnreplicated && { warning }) };
}
