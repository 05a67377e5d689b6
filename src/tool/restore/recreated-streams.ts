/**
 * Tells whether the stream that a restore finds under its name is *recreated*: programs or the MQTT broker have
 * created it again, before its backup was restored. Only such a stream makes way, and only on the proof of its
 * identity.
 */
import type { StreamInfo, StreamState } from '@nats-io/jetstream';
import { MQTT_STREAM_PREFIX } from '../../base/api/mqtt-session-api.ts';
import { shortHash } from '../../base/text/short-hash.ts';
import type { ApiClient } from '../connection/index.ts';
import { archivedMessages, type ArchiveHead } from '../backup/archive-content.ts';
import type { Backup } from '../backup/chain-files.ts';
import { consumersOf } from '../streams/closed-stream.ts';
import { findStream } from '../streams/configure.ts';
import { openSnapshot } from '../backup/snapshot.ts';
import type { StreamDocument } from '../streams/stream-config.ts';
import { feedsOf, originsOf } from '../streams/stream-links.ts';
import { HOLDING_PREFIX, unfinishedOf } from '../streams/unfinished-work.ts';

/** An identity, and the last sequence that a stream has from it (stream/lineage.ts). */
export type Ancestor = readonly [identity: string, lastSeq: number];

export interface Lineage {
  readonly earlier?: readonly Ancestor[];
  readonly ancestors?: readonly Ancestor[];
  readonly sources?: readonly (readonly [source: string, seq: number, identity: string])[];
}

/** A mirror or source, and the last sequence that it has copied from a stream. */
export interface Follower {
  readonly info: StreamInfo;
  readonly seq: number;
}

export const MAKING_WAY =
  'Only a stream that was created anew after the backup, and has nothing from other streams, makes way.';

/** The kind of stream that a restore finds under its name. */
export type Occupant =
  | { readonly kind: 'none' }
  /** `holdings`: the names of those whose content it has, because a restore that failed has put it back. */
  | { readonly kind: 'recreated'; readonly info: StreamInfo; readonly holdings: readonly string[] }
  /** A recreated stream with messages, which needs `--merge`. */
  | { readonly kind: 'written'; readonly info: StreamInfo }
  /** It has the backup's history already. `isWhole`: it has all messages and subjects of this run, and as many consumers. */
  | {
      readonly kind: 'restored';
      readonly info: StreamInfo;
      readonly ancestors: readonly Ancestor[];
      readonly isWhole: boolean;
    }
  /** The stream that the backup was made of. */
  | { readonly kind: 'original' }
  /** `usedCopy`: it was created again as a mirror or source, and has stored messages since. */
  | { readonly kind: 'other'; readonly usedCopy?: StreamInfo };

interface Wish {
  readonly backup: Backup;
  /** The user allows a recreated stream with messages. The broker's streams may always have some. */
  readonly merges: boolean;
}

export async function occupantOf(api: ApiClient, wanted: StreamDocument, wish: Wish): Promise<Occupant> {
  const info = await findStream(api, wanted.name!);
  if (info === undefined) return { kind: 'none' };
  return (await unlessGone(api, info, classify(api, info, wanted, wish))) ?? occupantOf(api, wanted, wish);
}

/**
 * Resolves with undefined if `work` has failed, and its stream was deleted or replaced. That can happen between any two
 * requests: a program may do it, or the last request of a restore that was killed.
 */
export function unlessGone<T>(api: ApiClient, stream: StreamInfo, work: Promise<T>): Promise<T | undefined> {
  return work.catch(async (error: unknown) => {
    const now = await findStream(api, stream.config.name).catch(() => stream);
    if (now?.created === stream.created) throw error;
    return undefined;
  });
}

async function classify(
  api: ApiClient,
  info: StreamInfo,
  wanted: StreamDocument,
  { backup, merges }: Wish,
): Promise<Occupant> {
  if (info.created === backup.created) return { kind: 'original' };
  if (!api.isOurs) return { kind: 'other' };
  const all = await ancestorsOf(api, info);
  if (wasRestored(info, all, backup))
    return {
      kind: 'restored',
      info,
      ancestors: all,
      isWhole: hasAllOf(backup, info, all) && hasSubjectsOf(wanted, info.config),
    };
  const holdings = all.map(([identity]) => identity).filter((identity) => identity.startsWith(HOLDING_PREFIX));
  const ancestors = all.filter(([identity]) => !holdings.includes(identity));
  if (!isRecreated(info, ancestors, backup)) return { kind: 'other' };
  const { config, state } = info as { readonly config: StreamDocument; readonly state: StreamState };
  // A mirror also skips sequences, and those hold nothing to keep.
  const isUsed = (config.mirror === undefined ? state.last_seq : state.messages) > 0;
  const isBegun = unfinishedOf(config)?.work === 'restore';
  // Copies of other streams would be taken a second time, and a mirror has no sequences of its own.
  if (isUsed && !isBegun && feedsOf(config).length > 0) return { kind: 'other', usedCopy: info };
  if (isUsed && !isBegun && feedsOf(wanted).length > 0) return { kind: 'other' };
  if (await isOwedMessages(api, config)) return { kind: 'other' };
  if (merges || isBegun || wanted.name!.startsWith(MQTT_STREAM_PREFIX)) return { kind: 'recreated', info, holdings };
  const subjectsOf = ({ subjects = [] }: StreamDocument): string => subjects.toSorted().join(' ');
  // It has been in use long enough to be rescued, or is meant for something else.
  if (!hasOneIdentity(config, ancestors) || subjectsOf(config) !== subjectsOf(wanted)) return { kind: 'other' };
  return isUsed ? { kind: 'written', info } : { kind: 'recreated', info, holdings };
}

/**
 * A stream's first identity derives from its creation time, so one that was restored or imported begins with another.
 * And the original is older than the backup's last message, even if the backup doesn't say when it was created.
 */
function isRecreated({ created, config, state }: StreamInfo, ancestors: readonly Ancestor[], backup: Backup): boolean {
  if (hasOneIdentity(config, ancestors) && state.last_seq === 0) return true;
  const beganEmpty = hasOneIdentity(config, ancestors) || ancestors[0]![0] === shortHash(created);
  return beganEmpty && isAfter(backup, created) && (state.messages === 0 || isAfter(backup, state.first_ts));
}

/** A mirror names its origin as well. */
function hasOneIdentity({ mirror }: StreamDocument, ancestors: readonly Ancestor[]): boolean {
  return ancestors.length <= (mirror === undefined ? 1 : 2);
}

/** True if an interest stream keeps messages for this mirror or source, and would drop them if that made way. */
async function isOwedMessages(api: ApiClient, config: StreamDocument): Promise<boolean> {
  for (const name of originsOf(config, api.externalPrefix)) {
    const origin = await findStream(api, name);
    if (origin?.config.retention !== 'interest' || origin.state.messages === 0) continue;
    for (const consumer of (await unlessGone(api, origin, consumersOf(api, name))) ?? []) {
      const { metadata = {} } = consumer.config;
      const owner = metadata['_nats.mirror.stream'] ?? metadata['_nats.src.stream'];
      if (owner === config.name && consumer.num_pending + consumer.num_ack_pending > 0) return true;
    }
  }
  return false;
}

/** Finds the mirrors and sources among `streams` whose position is in the history of `origin`. */
export async function followersOf(
  api: ApiClient,
  origin: StreamInfo,
  streams: readonly StreamInfo[],
): Promise<Follower[]> {
  const linked = streams.filter(({ config }) => originsOf(config, api.externalPrefix).includes(origin.config.name));
  if (linked.length === 0 || origin.state.last_seq === 0) return [];
  const history = await historyOf(api, origin);
  const followers: Follower[] = [];
  for (const { config } of linked) {
    const info = await findStream(api, config.name);
    if (info === undefined) continue;
    const { ancestors = [], sources = [] } = (await unlessGone(api, info, lineageOf(api, info))) ?? {};
    const positions = [...ancestors, ...sources.map(([, seq, identity]): Ancestor => [identity, seq])];
    const seq = Math.max(
      ...positions.filter(([identity]) => history.includes(stemOf(identity))).map(([, last]) => last),
    );
    if (seq > 0) followers.push({ info, seq });
  }
  return followers;
}

/** The stems of the stream's identities. There are none if it is gone. */
async function historyOf(api: ApiClient, stream: StreamInfo): Promise<string[]> {
  const ancestors = (await unlessGone(api, stream, ancestorsOf(api, stream))) ?? [];
  return ancestors.map(([identity]) => stemOf(identity));
}

/** The identity of a fork has further parts, which an ancestor lacks. */
function stemOf(identity: string): string {
  return identity.split('.')[0]!;
}

/** True if the lineage of a mirror or source names the stream with this identity. */
export function hasCopied({ ancestors = [], sources = [] }: Lineage, identity: string | undefined): boolean {
  const copied = [...ancestors.map(([each]) => each), ...sources.map(([, , each]) => each)];
  return identity !== undefined && copied.some((each) => stemOf(each) === stemOf(identity));
}

/** True if `time` is later than the backup's last message, or than the backup if it never had one. */
export function isAfter({ parts }: Backup, time: string): boolean {
  const { state, time: saved } = parts.at(-1)!;
  const lastMs = Date.parse(state.last_ts);
  return Date.parse(time) > (lastMs > 0 ? lastMs : Date.parse(saved));
}

/** Returns the identity of the backup's stream. It makes one up for backups of other servers and of set-aside copies. */
export function identityOf({ parts }: Backup): string {
  const { identity, config, state } = parts.at(-1)!;
  return identity ?? shortHash([config.name, state.messages, state.last_seq, state.last_ts].join());
}

/** A restored stream has the backup as an ancestor. If another tool has restored it, its first message may still tell. */
export function wasRestored({ state, created }: StreamInfo, ancestors: readonly Ancestor[], backup: Backup): boolean {
  const { first_ts: first, last_seq: lastSeq } = backup.parts.at(-1)!.state;
  if (ancestors.some(([identity, sharedSeq]) => identity === identityOf(backup) && sharedSeq >= lastSeq)) return true;
  const hasFirst = state.messages > 0 && Date.parse(state.first_ts) === Date.parse(first);
  const isAnonymous = backup.parts.at(-1)!.identity === undefined;
  return isAnonymous && hasFirst && state.last_seq >= lastSeq && Date.parse(first) < Date.parse(created);
}

/**
 * A sequence that is gone never returns, so a stream that lacks no more sequences than its backup has lost none. But the
 * ancestor alone doesn't prove a restore: a mirror names its origin too, and two runs can end at the same sequence,
 * but differ in their consumers.
 */
function hasAllOf(backup: Backup, { config, state, mirror }: StreamInfo, ancestors: readonly Ancestor[]): boolean {
  if (mirror?.error !== undefined) return false;
  const { config: savedConfig, state: saved } = backup.parts.at(-1)!;
  if (config.mirror !== undefined && savedConfig.mirror === undefined) return false;
  if (saved.messages > 0 && state.first_seq !== saved.first_seq) return false;
  if (state.consumer_count < saved.consumer_count) return false;
  const isSameRun = ancestors.some(([identity, seq]) => identity === identityOf(backup) && seq === saved.last_seq);
  return isSameRun && state.last_seq - state.messages === saved.last_seq - saved.messages;
}

function hasSubjectsOf(wanted: StreamDocument, { subjects = [] }: StreamDocument): boolean {
  return new Set(wanted.subjects).isSubsetOf(new Set(subjects));
}

/** The identities that the stream had before a restore or rescue, oldest first, and then its present one. */
export async function ancestorsOf(api: ApiClient, info: StreamInfo): Promise<readonly Ancestor[]> {
  const { earlier = [], ancestors = [] } = await lineageOf(api, info);
  return [...earlier, ...ancestors];
}

export async function lineageOf(api: ApiClient, { config, state, created }: StreamInfo): Promise<Lineage> {
  const head: ArchiveHead = { consumers: [] };
  const same = api.onlyIf({ created });
  const { chunks } = await openSnapshot(same, config.name, { consumers: false, startSeq: state.last_seq + 1 });
  const messages = archivedMessages(chunks, `the snapshot of ${config.name}`, head);
  while ((await messages.next()).done !== true);
  return head.lineage ?? {};
}
