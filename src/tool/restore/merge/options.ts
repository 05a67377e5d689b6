/**
 * Lists the options of streams and consumers for which a merge is exact, and says what the result gets for each. An
 * option that is in use and not listed here refuses the merge, and so does every option that is added later.
 */
import { activeIn } from '../../../base/api/setting-keys.ts';
import { ToolError } from '../../failure.ts';
import { isClosed, openConfig } from '../../streams/closed-stream.ts';
import type { StreamDocument } from '../../streams/stream-config.ts';

/** The merge could not be exact. Nothing was changed by finding that out. */
export class InexactMerge extends ToolError {}

/**
 * `running`: the value of the stream or consumer that is in service, since its programs rely on it. `wider`: the higher
 * of two limits. `larger`: the value that asks for more. `same`: both must agree. `backup`: it describes the beginning.
 */
type Rule = 'running' | 'wider' | 'larger' | 'same' | 'backup';
type Rules = Readonly<Record<string, Rule>>;
type Options = Readonly<Record<string, unknown>>;

function all(rule: Rule, names: string): Rules {
  return Object.fromEntries(names.split(' ').map((name) => [name, rule]));
}

/** Not listed: `mirror` and `sources`, whose messages would be copied a second time. */
export const STREAM_RULES: Rules = {
  ...all('wider', 'max_msgs max_bytes max_age max_msgs_per_subject max_consumers'),
  ...all('larger', 'num_replicas storage allow_msg_ttl allow_msg_schedules'),
  ...all('same', 'retention allow_msg_counter'),
  ...all('backup', 'name first_seq'),
  ...all('running', 'description subjects metadata placement compression persist_mode consumer_limits'),
  ...all('running', 'discard discard_new_per_subject max_msg_size duplicate_window subject_delete_marker_ttl no_ack'),
  ...all('running', 'subject_transform republish allow_direct mirror_direct allow_atomic allow_batched'),
  ...all('running', 'sealed deny_delete deny_purge allow_rollup_hdrs'),
};

/** Not listed: `direct` and `sourcing`, because the position of a copying stream is in that stream. */
export const CONSUMER_RULES: Rules = {
  ...all('same', 'ack_policy'),
  ...all('running', 'name durable_name description metadata num_replicas mem_storage inactive_threshold pause_until'),
  ...all('running', 'deliver_policy opt_start_seq opt_start_time filter_subject filter_subjects headers_only'),
  ...all('running', 'ack_wait max_deliver backoff max_ack_pending replay_policy rate_limit_bps sample_freq'),
  ...all('running', 'max_waiting max_batch max_expires max_bytes priority_groups priority_policy priority_timeout'),
  ...all('running', 'deliver_subject deliver_group flow_control idle_heartbeat'),
};

/** The `millrace.` settings of streams and consumers. They go with the metadata. */
const FEATURES: ReadonlySet<string> = new Set([
  ...['accept_dead_letters', 'reads'],
  ...['dead_letter', 'max_delayed', 'max_per_worker', 'nak_delay', 'order_by', 'rate', 'release_after_disconnect'],
  'results',
]);

export interface Configs {
  /** The backup's configuration, before and after the command's options were applied. */
  readonly saved: StreamDocument;
  readonly wanted: StreamDocument;
}

/** `older`: the backup's, or the result of an earlier merge with it. @throws {InexactMerge} */
export function mergedConfig(
  { saved, wanted }: Configs,
  older: StreamDocument,
  running: StreamDocument,
): StreamDocument {
  if (isClosed(running)) throw new InexactMerge('it is closed, and "stream reopen" opens it');
  const sides = [openConfig(older), running] as readonly Options[] as readonly [Options, Options];
  const result = combined(STREAM_RULES, 'the stream', ...sides);
  for (const [option, rule] of Object.entries(STREAM_RULES)) {
    const chosen = (wanted as Options)[option];
    if (isEqual(chosen, (saved as Options)[option])) continue;
    if (rule === 'wider' && limitOf(chosen) < limitOf(sides[1][option])) {
      throw new InexactMerge(`the chosen ${option} is lower than that of the running stream`);
    }
    result[option] = chosen;
  }
  return result;
}

/** `older`: undefined for a consumer that only the running stream has. @throws {InexactMerge} */
export function mergedConsumerConfig<C extends object>(name: string, older: C | undefined, running: C): C {
  if ((running as Options)['ack_policy'] === 'flow_control') {
    throw new InexactMerge(`the consumer ${name} feeds another stream`);
  }
  return combined(CONSUMER_RULES, `the consumer ${name}`, (older ?? running) as Options, running as Options) as C;
}

/** The options in which a merged stream differs from its backup. */
export function changedOptions(saved: StreamDocument, merged: StreamDocument): string[] {
  const [before, now] = [withoutServersKeys(saved), withoutServersKeys(merged)];
  return Object.keys(STREAM_RULES).filter((option) => !isEqual(before[option], now[option]));
}

function withoutServersKeys({ metadata = {}, ...others }: StreamDocument): Options {
  return { ...others, metadata: Object.entries(metadata).filter(([key]) => !key.startsWith('_nats.')) };
}

function combined(rules: Rules, owner: string, older: Options, running: Options): Record<string, unknown> {
  for (const side of [older, running]) {
    const option = Object.keys(side).find((name) => !Object.hasOwn(rules, name) && isSet(side[name]));
    const feature = activeIn(side['metadata'] as StreamDocument['metadata']).find((name) => !FEATURES.has(name));
    const unknown = option ?? (feature && `millrace.${feature}`);
    if (unknown !== undefined) throw new InexactMerge(`${owner} has ${unknown}`);
  }
  const result: Record<string, unknown> = {};
  for (const [option, rule] of Object.entries(rules)) {
    const [before, now] = [older[option], running[option]];
    if (rule === 'same' && !isEqual(before, now)) {
      throw new InexactMerge(`${owner} has another ${option} than in the backup`);
    }
    const value = keepsOlder(rule, before, now) ? before : now;
    if (value !== undefined) result[option] = value;
  }
  return result;
}

function keepsOlder(rule: Rule, before: unknown, now: unknown): boolean {
  if (rule === 'wider') return limitOf(before) > limitOf(now);
  return rule === 'backup' || (rule === 'larger' && demandOf(before) > demandOf(now));
}

/** Zero, and any negative number, stand for no limit. */
export function limitOf(value: unknown): number {
  return typeof value === 'number' && value > 0 ? value : Infinity;
}

function demandOf(value: unknown): number {
  return typeof value === 'string' ? Number(value === 'file') : Number(value ?? 0);
}

export function isSet(value: unknown): boolean {
  return typeof value === 'object' && value !== null ? Object.keys(value).length > 0 : Boolean(value);
}

function isEqual(one: unknown, other: unknown): boolean {
  return isSet(one) || isSet(other) ? JSON.stringify(one) === JSON.stringify(other) : true;
}
