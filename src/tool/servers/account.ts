/** The `account` commands, and `account info`, which shows the usage and limits of the user's account. */
import type { AccountLimits, JetStreamAccountStats } from '@nats-io/jetstream';
import { command, group } from '../command.ts';
import type { Fact } from '../output/index.ts';
import { formatBytes, formatCount } from '../units.ts';
import { ACCOUNT_BACKUP } from '../backup/index.ts';
import { ACCOUNT_RESTORE } from '../restore/index.ts';
import { CONNECTIONS } from './connections.ts';

const INFO = command({
  summary: 'Show usage and limits of the account',
  parameters: {},
  examples: ['account info', 'account info --json'],
  run: async (_, context) => {
    const info = await (await context.api()).request<JetStreamAccountStats>('INFO');
    await context.output.document(info, () => {
      return context.output.facts([
        { title: 'Account', facts: usage(info) },
        ...limitSections(info),
        { title: 'API', facts: api(info) },
      ]);
    });
  },
});

function usage(info: JetStreamAccountStats): readonly Fact[] {
  return [
    ['Domain', info.domain],
    ['Files', formatBytes(info.storage)],
    ['Memory', formatBytes(info.memory)],
    ['Files reserved', formatBytes(info.reserved_storage)],
    ['Memory reserved', formatBytes(info.reserved_memory)],
    ['Streams', formatCount(info.streams)],
    ['Consumers', formatCount(info.consumers)],
  ];
}

/** An account with tiers has limits for each number of replicas, and none in general. */
function limitSections(info: JetStreamAccountStats): { readonly title: string; readonly facts: readonly Fact[] }[] {
  if (info.tiers === undefined) return [{ title: 'Limits', facts: limits(info.limits) }];
  return Object.entries(info.tiers).flatMap(([name, tier]) =>
    tier === undefined ? [] : { title: `Limits of ${name}`, facts: limits(tier.limits) },
  );
}

/** Formats a limit of an account, in which only -1 means unlimited. */
function limits(limits: AccountLimits): readonly Fact[] {
  const limit = (value: number, format = formatCount): string => (value < 0 ? 'unlimited' : format(value));
  return [
    ['Files', limit(limits.max_storage, formatBytes)],
    ['Memory', limit(limits.max_memory, formatBytes)],
    ['Streams', limit(limits.max_streams)],
    ['Consumers of a stream', limit(limits.max_consumers)],
    ['Outstanding acks', limit(limits.max_ack_pending)],
  ];
}

function api({ api: stats }: JetStreamAccountStats): readonly Fact[] {
  return [
    ['Level', stats.level === undefined ? undefined : String(stats.level)],
    ['Requests', formatCount(stats.total)],
    ['Errors', formatCount(stats.errors)],
  ];
}

const REPORT = group({
  summary: 'Compare the clients of the account',
  commands: {
    connections: { ...CONNECTIONS, examples: ['account report connections'] },
  },
  aliases: { conn: 'connections', connz: 'connections', conns: 'connections' },
  alone: { ...CONNECTIONS, examples: ['account report'] },
  examples: ['account report connections'],
});

export const ACCOUNT = group({
  summary: 'Show usage and limits of the account',
  commands: { info: INFO, connections: CONNECTIONS, report: REPORT, backup: ACCOUNT_BACKUP, restore: ACCOUNT_RESTORE },
  examples: ['account info', 'account backup ./backup'],
});
