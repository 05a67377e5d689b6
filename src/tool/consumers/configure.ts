/** The commands that create, change and delete consumers. */
import type { ConsumerInfo } from '@nats-io/jetstream';
import { overriddenAckWait } from '../../base/config/edit-effects.ts';
import type { ConsumerFacts } from '../../base/config/edit-facts.ts';
import { command } from '../command.ts';
import { differences, differencesText, writeConfigFile } from '../config-file.ts';
import type { ApiClient } from '../connection/index.ts';
import type { Context } from '../context.ts';
import { askIfAllowed, sayWhatStays, withConsent } from '../edit-consent.ts';
import { flag, nameArgument, optional, text } from '../parameters/index.ts';
import { FORCE, NAME as STREAM } from '../streams/configure.ts';
import { checkSwitchedOff } from '../streams/settings.ts';
import { changedConfig, type ConsumerDocument } from './consumer-config.ts';
import { CONSUMER_CONFIG_OPTIONS, type ConsumerConfigInput } from './consumer-options.ts';
import { consumerText } from './info-text.ts';
import { jobSettings } from './job-options.ts';
import { warnAboutJobs } from './job-warnings.ts';

export { FORCE, STREAM };
export const NAME = nameArgument('CONSUMER', 'Name of the consumer');

export async function consumerInfo(api: ApiClient, stream: string, consumer: string): Promise<ConsumerInfo> {
  return api.request<ConsumerInfo>(`CONSUMER.INFO.${stream}.${consumer}`);
}

/** A user may reset or delete a consumer without the permission to see it. It then counts as having finished nothing. */
export async function consumerFacts(context: Context, stream: string, consumer: string): Promise<ConsumerFacts> {
  const unseen = { name: consumer, config: {}, ack_floor: { stream_seq: 0 }, num_redelivered: 0 };
  return (await askIfAllowed<ConsumerInfo>(context, `CONSUMER.INFO.${stream}.${consumer}`)) ?? unseen;
}

export const ADD = command({
  summary: 'Create a consumer',
  details:
    'With --target the server pushes messages, otherwise clients pull them. Without --ephemeral the consumer is durable.',
  parameters: {
    stream: STREAM,
    consumer: optional(
      nameArgument('CONSUMER', 'Name of the consumer; without one, the consumer is ephemeral and gets a random name'),
    ),
    ...CONSUMER_CONFIG_OPTIONS,
    ephemeral: flag('Delete the consumer when it is no longer used'),
    output: text('Write the configuration to this file instead of creating the consumer', { placeholder: 'FILE' }),
  },
  examples: [
    'consumer add ORDERS worker',
    'consumer add ORDERS eu --filter "orders.eu.>" --deliver new --ack-wait 1m --max-deliver 5',
    'consumer add JOBS mailer --max-per-worker 1 --max-deliver 5 --dead-letter failed',
    'consumer add ORDERS mail --target orders.mail --target-group mailers --heartbeat 30s',
  ],
  run: async (input, context) => {
    const config = await changedConfig({}, input);
    const name = input.consumer ?? config.durable_name ?? config.name;
    const whole = named(config, name, input.ephemeral);
    if (input.output === undefined) await create(context, input.stream, whole, input);
    else await writeConfigFile(input.output, whole, context);
  },
});

/** A consumer without a name is always ephemeral. */
function named(config: ConsumerDocument, name: string | undefined, ephemeral: boolean): ConsumerDocument {
  const rest = { ...config };
  delete rest.durable_name;
  const identity = name === undefined ? {} : { name, ...(!ephemeral && { durable_name: name }) };
  return { ack_policy: 'explicit', ...rest, ...identity };
}

async function create(
  context: Context,
  stream: string,
  config: ConsumerDocument,
  input: ConsumerConfigInput,
): Promise<void> {
  const { name } = config;
  const call = name === undefined ? `CONSUMER.CREATE.${stream}` : `CONSUMER.CREATE.${stream}.${name}`;
  const body = { stream_name: stream, config, action: 'create', ...(input.pedantic && { pedantic: true }) };
  const info = await (await context.api()).request<ConsumerInfo>(call, body);
  checkSwitchedOff(info.name, info.config.metadata, jobSettings(input));
  await context.output.document(info, () => `Created.\n\n${consumerText(info, context.output)}`);
  if (input.ackWait !== undefined) warnAboutAckWait(context, {}, config);
  await warnAboutJobs(context, info);
}

function warnAboutAckWait(context: Context, before: ConsumerDocument, after: ConsumerDocument): void {
  const warning = overriddenAckWait(before, after);
  if (warning !== undefined) context.note(`Warning: ${warning}`);
}

export const COPY = command({
  summary: 'Create a consumer with the configuration of another',
  details: 'The position is not copied: the new consumer starts where --deliver says.',
  parameters: {
    stream: STREAM,
    consumer: nameArgument('CONSUMER', 'Consumer to copy'),
    name: nameArgument('NEW', 'Name of the new consumer'),
    ...CONSUMER_CONFIG_OPTIONS,
  },
  examples: ['consumer copy ORDERS worker auditor --deliver all'],
  run: async (input, context) => {
    const { config } = await consumerInfo(await context.api(), input.stream, input.consumer);
    const changed = await changedConfig(config, input);
    const ephemeral = config.durable_name === undefined;
    await create(context, input.stream, named(changed, input.name, ephemeral), input);
  },
});

export const EDIT = command({
  summary: 'Change a consumer',
  details: 'Options that are not given keep their values. Asks for confirmation if the change may remove messages.',
  parameters: {
    stream: STREAM,
    consumer: NAME,
    ...CONSUMER_CONFIG_OPTIONS,
    force: FORCE,
    dryRun: flag('Only print the changes'),
  },
  examples: ['consumer edit ORDERS worker --ack-wait 2m --max-ack-pending 5000'],
  run: async (input, context) => {
    const { stream, consumer } = input;
    const api = await context.api();
    const present = await consumerInfo(api, stream, consumer);
    const before = present.config;
    const config = await changedConfig(before, input, before.metadata);
    const firstBackoff = config.backoff?.[0];
    const changes = differences(before, firstBackoff === undefined ? config : { ...config, ack_wait: firstBackoff });
    await context.output.say(changes.length === 0 ? 'Nothing changes.\n' : differencesText(changes));
    warnAboutAckWait(context, before, config);
    const plan = { stream, edit: { kind: 'consumer', consumer: present, config }, force: input.force } as const;
    if (input.dryRun) {
      await sayWhatStays(context, plan);
      if (context.output.json) await context.output.document(config, String);
      return;
    }
    const body = { stream_name: stream, config, action: 'update', ...(input.pedantic && { pedantic: true }) };
    await withConsent(context, plan, async () => {
      const info = await api.request<ConsumerInfo>(`CONSUMER.CREATE.${stream}.${consumer}`, body);
      await context.output.document(info, () => consumerText(info, context.output));
      await warnAboutJobs(context, info);
    });
  },
});

export const RM = command({
  summary: 'Delete a consumer',
  parameters: { stream: STREAM, consumer: NAME, force: FORCE },
  examples: ['consumer rm ORDERS worker --force'],
  run: async ({ stream, consumer, force }, context) => {
    const api = await context.api();
    const present = await consumerFacts(context, stream, consumer);
    const edit = { kind: 'deletion', consumer: present } as const;
    const question = `Delete ${consumer} of ${stream} and its position?`;
    await withConsent(context, { stream, edit, force, question }, async () => {
      const answer = await api.request<object>(`CONSUMER.DELETE.${stream}.${consumer}`);
      await context.output.document(answer, () => `Deleted ${consumer} of ${stream}.\n`);
    });
  },
});
