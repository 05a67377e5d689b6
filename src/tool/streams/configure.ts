/** The commands that create and change streams. */
import type { StreamInfo } from '@nats-io/jetstream';
import { command } from '../command.ts';
import { differences, differencesText, writeConfigFile } from '../config-file.ts';
import type { ApiClient, PartialList } from '../connection/index.ts';
import { fullQueueWarning } from '../consumers/dropped.ts';
import type { Context } from '../context.ts';
import { sayWhatStays, withConsent } from '../edit-consent.ts';
import { apiCode, STREAM_NOT_FOUND, UsageError } from '../failure.ts';
import { flag, nameArgument, numberArgument, optional, text } from '../parameters/index.ts';
import { checkSwitchedOff } from './settings.ts';
import { changedConfig, settingsOf, type StreamDocument } from './stream-config.ts';
import { STREAM_CONFIG_OPTIONS, type StreamConfigInput } from './config-options.ts';
import { streamText } from './info-text.ts';

export const NAME = nameArgument('STREAM', 'Name of the stream');
export const FORCE = flag('Skip the confirmation', { short: 'f' });

export async function streamInfo(api: ApiClient, name: string): Promise<StreamInfo> {
  return api.request<StreamInfo>(`STREAM.INFO.${name}`);
}

/** Undefined if there is no such stream. */
export function findStream(api: ApiClient, name: string): Promise<StreamInfo | undefined> {
  return streamInfo(api, name).catch((error: unknown) => {
    if (apiCode(error) !== STREAM_NOT_FOUND) throw error;
    return undefined;
  });
}

export const ADD = command({
  summary: 'Create a stream',
  details: 'By default a stream has no limits, file storage and one replica.',
  parameters: {
    stream: optional(nameArgument('STREAM', 'Name of the stream, if not in --config')),
    ...STREAM_CONFIG_OPTIONS,
    output: text('Write the configuration to this file instead of creating the stream', { placeholder: 'FILE' }),
  },
  examples: [
    'stream add ORDERS --subjects "orders.>"',
    'stream add EVENTS --subjects "events.*,audit.>" --max-age 30d --max-bytes 10GiB',
    'stream add JOBS --subjects "jobs.>" --retention workqueue --discard new --max-msgs 100000',
    'stream add BACKUP --mirror ORDERS',
  ],
  run: async (input, context) => {
    const config = await changedConfig({}, input);
    const name = input.stream ?? config.name;
    if (name === undefined) throw new UsageError('STREAM is missing');
    if (input.output !== undefined) {
      await writeConfigFile(input.output, { ...config, name }, context);
      return;
    }
    await create(context, { ...config, name }, input);
  },
});

async function create(
  context: Context,
  config: StreamDocument & { readonly name: string },
  input: StreamConfigInput,
): Promise<void> {
  const api = await context.api();
  const info = await api.request<StreamInfo>(`STREAM.CREATE.${config.name}`, {
    ...config,
    ...(input.pedantic && { pedantic: true }),
  });
  checkSwitchedOff(config.name, info.config.metadata, settingsOf(input));
  await context.output.document(info, () => `Created.\n\n${streamText(info, context.output)}`);
  warnIfItDrops(context, info);
}

export const EDIT = command({
  summary: 'Change a stream',
  details: 'Options that are not given keep their values. Asks for confirmation if the change may remove messages.',
  parameters: {
    stream: NAME,
    ...STREAM_CONFIG_OPTIONS,
    noMirror: flag('Stop mirroring, and keep the copied messages'),
    noTransform: flag('Remove the subject transform'),
    noRepublish: flag('Stop republishing'),
    force: FORCE,
    dryRun: flag('Only print the changes'),
  },
  examples: [
    'stream edit ORDERS --description "All orders" --max-msg-size 1MiB',
    'stream edit ORDERS --max-age 30d --force',
  ],
  run: async (input, context) => {
    const api = await context.api();
    const before = await streamInfo(api, input.stream);
    const after = { ...(await changedConfig(before.config, input, before.config.metadata)), name: input.stream };
    if (input.noMirror) delete after.mirror;
    if (input.noTransform) delete after.subject_transform;
    if (input.noRepublish) delete after.republish;
    await editStream(context, before, after, { ...input, text: (info) => streamText(info, context.output) });
  },
});

/** From this minor version on at the latest, `nats-server` 2 leaves a stream with `discard: new` above a lower limit. */
const KEEPS_EXCESS_SINCE = 15;

interface EditOptions {
  readonly dryRun: boolean;
  readonly force: boolean;
  readonly pedantic?: boolean;
  readonly text: (info: StreamInfo) => string;
}

/** Prints the changes, asks for confirmation if they may remove messages, and updates the stream. Also for buckets. */
export async function editStream(
  context: Context,
  info: StreamInfo,
  after: StreamDocument,
  { dryRun, force, pedantic = false, text }: EditOptions,
): Promise<void> {
  const before = info.config;
  const changes = differences(before, after);
  await context.output.say(changes.length === 0 ? 'Nothing changes.\n' : differencesText(changes));
  // Older versions of nats-server trim a stream to a lower limit whatever its discard policy.
  const mayTrim = after.discard === 'new' && (await context.api()).isBefore(KEEPS_EXCESS_SINCE);
  const policy = mayTrim ? { discard: 'old' } : {};
  const edit = { kind: 'stream', config: { ...after, ...policy } } as const;
  const plan = { stream: before.name, edit, info: { ...info, config: { ...before, ...policy } }, force };
  if (dryRun) {
    await sayWhatStays(context, plan);
    if (context.output.json) await context.output.document(after, String);
    return;
  }
  await withConsent(context, plan, async () => {
    const saved = await update(context, after, pedantic);
    await context.output.document(saved, () => text(saved));
    if (fullQueueWarning(before) === undefined) warnIfItDrops(context, saved);
  });
}

function warnIfItDrops(context: Context, { config }: StreamInfo): void {
  const warning = fullQueueWarning(config);
  if (warning !== undefined) context.note(`Warning: ${warning}`);
}

async function update(context: Context, config: StreamDocument, pedantic = false): Promise<StreamInfo> {
  const api = await context.api();
  return api.request<StreamInfo>(`STREAM.UPDATE.${config.name!}`, { ...config, ...(pedantic && { pedantic }) });
}

async function updateAndShow(context: Context, config: StreamDocument): Promise<void> {
  const info = await update(context, config);
  await context.output.document(info, () => streamText(info, context.output));
}

export const SCALE = command({
  summary: 'Change the number of replicas',
  parameters: { stream: NAME, replicas: numberArgument('REPLICAS', 'How many servers keep a copy') },
  examples: ['stream cluster scale ORDERS 3'],
  run: async ({ stream, replicas }, context) => {
    const api = await context.api();
    const { config } = await streamInfo(api, stream);
    await updateAndShow(context, { ...config, num_replicas: replicas });
  },
});

export const COPY = command({
  summary: 'Create a stream with the configuration of another',
  details:
    'Does not copy messages; --source does. Two streams can not store the same subjects, so give other --subjects.',
  parameters: {
    stream: nameArgument('STREAM', 'Stream to copy'),
    name: nameArgument('NEW', 'Name of the new stream'),
    ...STREAM_CONFIG_OPTIONS,
  },
  examples: ['stream copy ORDERS OLD_ORDERS --subjects "old.orders.>"'],
  run: async (input, context) => {
    const { config } = await streamInfo(await context.api(), input.stream);
    // A copy of a sealed stream is not sealed: the server can not create sealed streams.
    const copied = { ...(await changedConfig(config, input)), name: input.name, sealed: false };
    await create(context, copied, input);
  },
});

export const SEAL = command({
  summary: 'Seal a stream: it can not be changed again',
  parameters: { stream: NAME, force: FORCE },
  examples: ['stream seal ORDERS --force'],
  run: async ({ stream, force }, context) => {
    const api = await context.api();
    const { config } = await streamInfo(api, stream);
    await context.confirm(`Sealing can not be undone. Seal ${stream}?`, force);
    await updateAndShow(context, { ...config, sealed: true });
  },
});

/** Lists all streams. One without a leader counts as silent: the replica that reports on it may lack messages. */
export async function servingStreams(api: ApiClient): Promise<PartialList<StreamInfo>> {
  const { found, silent } = await api.partialList<StreamInfo>('STREAM.LIST', 'streams');
  const isLed = ({ cluster }: StreamInfo): boolean => cluster === undefined || cluster.leader !== undefined;
  const leaderless = found.filter((info) => !isLed(info)).map(({ config }) => config.name);
  return { found: found.filter(isLed), silent: [...silent, ...leaderless] };
}
