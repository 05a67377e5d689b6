/**
 * Judges the mirrors and sources that programs have created again, and that have copied messages since. Such a stream
 * never makes way, and so holds up its whole unit. The advice (advice.ts) depends on what keeping it costs.
 */
import type { StreamInfo } from '@nats-io/jetstream';
import { activeIn } from '../../base/api/setting-keys.ts';
import type { ApiClient } from '../connection/index.ts';
import { feedsOf, inOrder, isQueue } from '../streams/stream-links.ts';
import { isSet } from './merge/options.ts';
import type { Member } from './plan.ts';

/** With these options, a source that stores old messages neither removes others, nor sends them anywhere. */
const HARMLESS_OPTIONS: ReadonlySet<string> = new Set([
  ...['name', 'description', 'subjects', 'sources', 'metadata', 'first_seq', 'retention', 'discard', 'no_ack'],
  ...['storage', 'num_replicas', 'placement', 'compression', 'persist_mode', 'max_consumers', 'consumer_limits'],
  ...['duplicate_window', 'allow_direct', 'allow_atomic', 'allow_batched', 'deny_delete', 'deny_purge'],
]);

export function usedCopyOf({ occupant }: Member): StreamInfo | undefined {
  return occupant.kind === 'other' ? occupant.usedCopy : undefined;
}

/** True if the saved or the running stream removes the messages that its consumers have acknowledged. */
export function isAnyQueue(member: Member): boolean {
  const running = 'info' in member.occupant ? member.occupant.info : usedCopyOf(member);
  return isQueue(member.config) || isQueue(running?.config ?? {});
}

/** Returns the chosen members, and all that copy from those, in their order. */
export function withFollowers<M extends Member>(members: readonly M[], isChosen: (member: M) => boolean): M[] {
  const followers = ({ name }: M): M[] => members.filter(({ origins }) => origins.includes(name));
  const reached = inOrder(members.filter(isChosen), followers);
  return members.filter((member) => reached.has(member));
}

/** True if each running stream that would copy the restored `origins` only stores their messages, and has no follower. */
export async function areHarmlessToCopy(api: ApiClient, origins: readonly Member[]): Promise<boolean> {
  const { found, silent } = await api.partialList<StreamInfo>('STREAM.LIST', 'streams');
  const staying = found.filter(({ config }) => !origins.some(({ name }) => name === config.name));
  const isHarmless = (copy: StreamInfo): boolean =>
    onlyStores(copy) && copiesOf(copy.config.name, staying).length === 0;
  return silent.length === 0 && origins.every(({ name }) => copiesOf(name, staying).every(isHarmless));
}

/** Names the other `streams` that copy from these, directly or not. */
export function downstreamOf(names: readonly string[], streams: readonly StreamInfo[]): string[] {
  const reached = inOrder(names, (name) => copiesOf(name, streams).map(({ config }) => config.name));
  return [...reached].filter((name) => !names.includes(name));
}

/** An external origin counts too, since it may be in this account by way of imports. */
function copiesOf(origin: string, streams: readonly StreamInfo[]): StreamInfo[] {
  return streams.filter(({ config }) => feedsOf(config).some(({ name }) => name === origin));
}

/** An option that is in use and not listed counts as harmful, and so does each `millrace.` setting. -1 is no limit. */
function onlyStores({ config }: StreamInfo): boolean {
  const used = Object.entries(config).filter(([, value]) => isSet(value) && value !== -1);
  const hasSettings = activeIn(config.metadata).length > 0;
  return config.retention === 'limits' && !hasSettings && used.every(([option]) => HARMLESS_OPTIONS.has(option));
}
