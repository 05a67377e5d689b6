/** The command `server check` without a subcommand, which tells a human reader what is in trouble. */
import type { ConsumerInfo, JetStreamAccountStats, StreamInfo } from '@nats-io/jetstream';
import { FAILING_CODES } from '../../base/api/conditions.ts';
import { Semaphore } from '../../base/concurrency/semaphore.ts';
import { command } from '../command.ts';
import { conditionsOf } from '../conditions.ts';
import type { ApiClient, PartialList } from '../connection/index.ts';
import { droppedOf } from '../consumers/dropped.ts';
import type { Context } from '../context.ts';
import { describe, isForbidden, ToolError, UsageError } from '../failure.ts';
import type { Column, Output } from '../output/index.ts';
import { flag, integer, nonEmpty, text, withDefault, type Input } from '../parameters/index.ts';
import { streamInfo } from '../streams/configure.ts';
import { formatBytes, formatCount, formatCountOf, formatDuration } from '../units.ts';
import { type ApplyLevel, type Check, checkLevel, clusterChecks } from './cluster-check.ts';

/** Only Millrace reports the level. */
type AccountInfo = JetStreamAccountStats & { readonly apply_level?: ApplyLevel };

const LISTS_AT_ONCE = 16;
const USUAL_MAX_LAG = 1000;

const CHECK_COLUMNS: readonly Column<Check>[] = [
  { title: 'Check', cell: ({ what }) => what },
  { title: '', cell: ({ ok, warning }) => (!ok ? 'FAILED' : warning === undefined ? 'ok' : 'warning') },
  { title: 'Detail', cell: ({ detail, warning }) => joined([detail, warning]) },
];

const LIMITS = {
  stream: nonEmpty(text('Check only this stream', { placeholder: 'STREAM' })),
  maxLag: withDefault(integer('Largest allowed lag of a replica, mirror or source, in messages'), USUAL_MAX_LAG),
  maxPending: integer('Most unprocessed messages of a consumer'),
  maxAckPending: integer('Most outstanding acks of a consumer'),
  strict: flag('Fail for every condition that gets a warning'),
} as const;

type Limits = Input<typeof LIMITS>;

export const CHECK = command({
  summary: 'Show what is in trouble, and what to do about it',
  details:
    'A user of the system account sees all nodes and accounts, and others see their own streams and consumers. The exit code is 1 if a server or stream does not answer, a stream has no leader, a replica or origin is offline, or a consumer has lost unfinished messages in the last 15 minutes. For a user of an account, a lag or backlog above the options fails too. All other conditions get a warning. An unfinished upgrade, earlier losses and a stream with one replica get one too, but never fail.',
  parameters: LIMITS,
  examples: [
    'server check',
    'server check --strict --user admin --password secret',
    'server check --stream ORDERS --max-pending 10000',
    'server check --json',
  ],
  run: async (limits, context) => {
    const checks = (await runChecks(context, limits)).map((check) => judged(check, limits));
    const { output } = context;
    await output.document(checks, () => output.table(CHECK_COLUMNS, checks, '') + adviceText(checks, output));
    const failed = checks.filter(({ ok }) => !ok).length;
    if (failed > 0) throw new ToolError(`${failed} of ${checks.length} checks failed`);
  },
});

/** Puts the conditions into the check's result and texts. */
function judged(check: Check, { strict }: Limits): Check {
  const { ok, conditions = [] } = check;
  // A check that has failed names these causes itself. Several nodes may report the same condition.
  const added = conditions.filter(({ code }) => ok || !FAILING_CODES.has(code));
  const labels = (isNote: boolean) =>
    new Set(added.flatMap((each) => ((each.severity === 'note') === isNote ? each.label : [])));
  const fails = conditions.some(({ code, severity }) => FAILING_CODES.has(code) || (strict && severity !== 'note'));
  const warning = joined([check.warning, ...labels(false)]);
  return {
    ...check,
    ok: ok && !fails,
    detail: joined([check.detail, ...labels(true)]),
    ...(warning !== '' && { warning }),
  };
}

function joined(parts: readonly (string | undefined)[]): string {
  return parts.filter(Boolean).join('; ');
}

function adviceText(checks: readonly Check[], output: Output): string {
  const conditions = checks.flatMap((check) => check.conditions ?? []);
  const facts = [...new Map(conditions.map(({ code, advice }) => [advice, [code, advice] as const])).values()];
  return facts.length === 0 ? '' : `\n${output.facts([{ title: 'What to do', facts }])}`;
}

async function runChecks(context: Context, limits: Limits): Promise<readonly Check[]> {
  const connection = await context.connect();
  const begin = performance.now();
  await connection.flush();
  const answer = `answers in ${formatDuration(performance.now() - begin)}`;
  const api = (await context.api()).withConditions();
  if (api.isOurs && (connection.info as { readonly acc_is_sys?: boolean }).acc_is_sys === true) {
    if (hasBounds(limits) || limits.maxLag !== USUAL_MAX_LAG)
      throw new UsageError('--max-lag, --max-pending and --max-ack-pending need a user of the account to check');
    return clusterChecks(context, limits.stream);
  }
  const checks: Check[] = [{ what: `server ${connection.info!.server_name}`, ok: true, detail: answer }];
  try {
    const info = await api.request<AccountInfo>('INFO', { with_apply_level: true });
    const detail = `${formatCountOf(info.streams, 'stream')}, ${formatBytes(info.storage)}`;
    checks.push({ what: 'JetStream', ok: true, detail, conditions: conditionsOf(info) });
    if (info.apply_level !== undefined) checks.push(checkLevel(info.apply_level));
    const { found, silent } = await streamsOf(api, limits);
    checks.push(...silent.map((name) => unanswered(`stream ${name}`)));
    // The user has not asked for consumers, and may not be allowed to.
    if (!hasBounds(limits)) context.ignoreComplaints('CONSUMER.LIST.');
    const lists = new Semaphore(LISTS_AT_ONCE);
    const ofConsumers = await Promise.all(found.map((stream) => lists.run(() => consumerChecks(api, stream, limits))));
    return [
      ...checks,
      ...found.flatMap((stream, at) => [checkStream(stream, limits, api.isOurs), ...ofConsumers[at]!]),
    ];
  } catch (error) {
    return [...checks, { what: 'JetStream', ok: false, detail: describe(error) }];
  }
}

function hasBounds({ maxPending, maxAckPending }: Limits): boolean {
  return (maxPending ?? maxAckPending) !== undefined;
}

function unanswered(what: string): Check {
  return { what, ok: false, detail: 'does not answer' };
}

async function streamsOf(api: ApiClient, { stream }: Limits): Promise<PartialList<StreamInfo>> {
  if (stream === undefined) return api.partialList<StreamInfo>('STREAM.LIST', 'streams');
  return { found: [await streamInfo(api, stream)], silent: [] };
}

/** Without bounds, it lists only the consumers that have something to report. */
async function consumerChecks(api: ApiClient, stream: StreamInfo, limits: Limits): Promise<readonly Check[]> {
  const { config, state, cluster } = stream;
  const isLed = cluster === undefined || cluster.leader !== undefined;
  const mayReport = api.isOurs && isLed && state.consumer_count > 0 && !config.name.startsWith('$MQTT_');
  const listsAll = hasBounds(limits);
  if (!listsAll && !mayReport) return [];
  const what = `consumers of ${config.name}`;
  try {
    const { found, silent } = await api.partialList<ConsumerInfo>(`CONSUMER.LIST.${config.name}`, 'consumers');
    const checks = found.map((info) => checkConsumer(info, limits));
    if (listsAll) return [...checks, ...silent.map((name) => unanswered(`consumer ${config.name} ${name}`))];
    return checks.filter(({ warning, conditions = [] }) => warning !== undefined || conditions.length > 0);
  } catch (error) {
    if (listsAll || limits.strict) return [{ what, ok: false, detail: describe(error) }];
    return isForbidden(error) ? [] : [{ what, ok: true, detail: 'not checked', warning: describe(error) }];
  }
}

function checkConsumer(info: ConsumerInfo, limits: Limits): Check {
  const { maxPending = Infinity, maxAckPending = Infinity } = limits;
  const { name, stream_name: stream, num_pending: pending, num_ack_pending: unacknowledged, cluster } = info;
  const acks = hasBounds(limits) ? `, ${formatCount(unacknowledged)} outstanding acks` : '';
  const leads = cluster === undefined || cluster.leader !== undefined;
  // A leader of 0.12.0 counts drops, but has no conditions.
  const dropped = stream.startsWith('$MQTT_') ? undefined : droppedOf(info);
  return {
    what: `consumer ${stream} ${name}`,
    ok: leads && pending <= maxPending && unacknowledged <= maxAckPending && dropped?.isRecent !== true,
    detail: leads ? `${formatCount(pending)} unprocessed${acks}` : 'no leader',
    ...(dropped && { warning: `dropped unfinished: ${dropped.text}` }),
    conditions: conditionsOf(info),
  };
}

/** Applies the user's bounds, and finds what can be seen without conditions, which `nats-server` lacks. */
function checkStream(info: StreamInfo, { maxLag }: Limits, isOurs: boolean): Check {
  const { config, cluster, state, mirror, sources } = info;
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
  const conditions = conditionsOf(info);
  const found = problems.length === 0 ? formatCountOf(state.messages, 'message') : problems.join(', ');
  const detail = isOurs && conditions === undefined ? `${found}; conditions not checked` : found;
  const isUnreplicated = cluster?.name !== undefined && config.num_replicas === 1;
  const warning = `its only replica is on ${cluster?.leader ?? 'one node'}`;
  return {
    what: `stream ${config.name}`,
    ok: problems.length === 0,
    detail,
    ...(isUnreplicated && { warning }),
    conditions,
  };
}
