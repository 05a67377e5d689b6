/**
 * Judges the mirrors and sources that programs have created again, and that have copied messages since. Such a stream
 * never makes way, and so holds up its whole unit. The advice (advice.ts) depends on what deleting or keeping it costs.
 */
import { isDeepStrictEqual } from 'node:util';
import type { StreamInfo } from '@nats-io/jetstream';
import { originIdentityOf } from '../backup/archive-content.ts';
import type { ApiClient } from '../connection/index.ts';
import { mapConcurrently } from '../map-concurrently.ts';
import { streamInfo } from '../streams/configure.ts';
import type { StreamDocument } from '../streams/stream-config.ts';
import { feedsOf, inOrder, isQueue, originsOf } from '../streams/stream-links.ts';
import { limitOf } from './merge/options.ts';
import type { Member } from './plan.ts';
import { followersOf, historyOf, stemOf } from './recreated-streams.ts';
import { messagesOf } from './safety-copies.ts';

export function usedCopyOf({ occupant }: Member): StreamInfo | undefined {
  return occupant.kind === 'other' ? occupant.usedCopy : undefined;
}

function runningOf(member: Member): StreamInfo | undefined {
  return 'info' in member.occupant ? member.occupant.info : usedCopyOf(member);
}

/** True if the saved or the running stream removes the messages that its mirrors and sources have taken. */
export function isAnyQueue(member: Member): boolean {
  return isQueue(member.config) || isQueue(runningOf(member)?.config ?? {});
}

/** Returns the chosen members, and all that copy from those, in their order. */
export function withFollowers<M extends Member>(members: readonly M[], isChosen: (member: M) => boolean): M[] {
  const followers = ({ name }: M): M[] => members.filter(({ origins }) => origins.includes(name));
  const reached = inOrder(members.filter(isChosen), followers);
  return members.filter((member) => reached.has(member));
}

/** True for a source in which old messages would neither evict newer ones, nor run as jobs. */
export function keepsAllItGets({ config }: StreamInfo): boolean {
  const limits = [config.max_msgs, config.max_bytes, config.max_msgs_per_subject];
  return config.mirror === undefined && !isQueue(config) && limits.every((limit) => limitOf(limit) === Infinity);
}

/**
 * True if the unit's used copies can be deleted without loss: each message came from an origin in the unit that still has
 * it, and the restored stream copies it again. No other of the account's `streams` may depend on them.
 */
export async function areCopiedAgain(
  api: ApiClient,
  members: readonly Member[],
  streams: readonly StreamInfo[],
): Promise<boolean> {
  const outside = streams.filter(({ config }) => !members.some(({ name }) => name === config.name));
  for (const member of members) {
    const copy = usedCopyOf(member);
    if (copy === undefined) continue;
    const { subjects = [] } = copy.config as StreamDocument;
    const isFollowed = outside.some(({ config }) => originsOf(config, api.externalPrefix).includes(member.name));
    const origins = members.filter(({ name }) => member.origins.includes(name));
    if (subjects.length > 0 || isFollowed || origins.some(isAnyQueue)) return false;
    if (!isDeepStrictEqual(sortedFeeds(copy.config), sortedFeeds(member.config))) return false;
    const running = await asTheyAre(
      api,
      origins.flatMap((origin) => runningOf(origin) ?? []),
    );
    if (!(await hasOnlyMessagesOf(api, copy, running.filter(hasRemovedNothing)))) return false;
  }
  return true;
}

/** Reads the streams again, since the restore of other units may have taken long. @throws if one was replaced */
export function asTheyAre(api: ApiClient, streams: readonly StreamInfo[]): Promise<readonly StreamInfo[]> {
  return mapConcurrently(streams, ({ config, created }) => streamInfo(api.onlyIf({ created }), config.name));
}

function sortedFeeds(config: StreamDocument): object[] {
  return feedsOf(config).toSorted((a, b) => a.name.localeCompare(b.name));
}

function hasRemovedNothing({ state }: StreamInfo): boolean {
  return state.messages === state.last_seq;
}

async function hasOnlyMessagesOf(api: ApiClient, copy: StreamInfo, origins: readonly StreamInfo[]): Promise<boolean> {
  if (copy.config.mirror !== undefined)
    return origins[0] !== undefined && (await followersOf(api, origins[0], [copy])).length > 0;
  const identities: string[] = [];
  for (const origin of origins) identities.push(...(await historyOf(api, origin)));
  for await (const some of messagesOf(api, copy.config.name))
    if (!some.every((message) => identities.includes(stemOf(originIdentityOf(message) ?? '')))) return false;
  return true;
}
