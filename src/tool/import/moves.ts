/** Plans an import: finds the streams to copy, the progress of earlier attempts, and conflicts. It changes nothing. */
import type { JetStreamAccountStats, StreamInfo, StreamState } from '@nats-io/jetstream';
import { SubjectOverlap } from '../../base/matching/subject-overlap.ts';
import { noAnswerFrom, type ApiClient } from '../connection/index.ts';
import { apiCode, MESSAGE_NOT_FOUND, ToolError } from '../failure.ts';
import { isClosed } from '../streams/closed-stream.ts';
import { servingStreams, streamInfo } from '../streams/configure.ts';
import type { StreamDocument } from '../streams/stream-config.ts';
import type { MessageGetAnswer } from '../streams/stored-message.ts';
import { isCopied, unfinishedOf } from '../streams/unfinished.ts';
import { formatBytes } from '../units.ts';
import { copyOrigin, finalConfig, isLinkable, mustComeWhole } from './configurations.ts';
import { microseconds } from './single-messages.ts';

/** The source and the target of an import. */
export interface Sides {
  readonly from: ApiClient;
  readonly to: ApiClient;
}

export interface Move {
  readonly name: string;
  /** Final configuration on the target. */
  readonly config: StreamDocument;
  readonly state: StreamState;
  /** Creation time of the stream at the source. */
  readonly created: string;
  /**
   * `copied`: this command copies messages into a mirror. `linked`: the mirror copies them itself over a leaf link.
   * `whole`: the stream is copied in one piece at the end.
   */
  readonly way: 'copied' | 'linked' | 'whole';
  /** API prefix of the mirror's origin. */
  readonly origin: string;
  /** `paused`: the copy is complete and takes publishes, but its consumers still wait. */
  readonly standing: 'new' | 'begun' | 'paused' | 'done';
}

export interface Selection {
  /** Names of the streams; empty for all. */
  readonly streams: readonly string[];
  readonly replicas: number | undefined;
  /** JetStream domain of the source, if the servers have a leaf link. */
  readonly link: string | undefined;
}

/** Lists the target's streams. @throws {ToolError} if one is silent, because it may have a name or subject that is needed */
export async function streamsOf(api: ApiClient): Promise<readonly StreamInfo[]> {
  const { found, silent } = await servingStreams(api);
  if (silent.length > 0)
    throw new ToolError(`the server here has ${noAnswerFrom(silent)}, so conflicts can't be ruled out`);
  return found;
}

/** @throws {ToolError} that names all conflicts, or the chosen streams that did not answer */
export async function planMoves({ from, to }: Sides, selection: Selection): Promise<readonly Move[]> {
  const [there, here] = await Promise.all([servingStreams(from), streamsOf(to)]);
  const silent = there.silent.filter((name) => selection.streams.length === 0 || selection.streams.includes(name));
  if (silent.length > 0) {
    throw new ToolError(`the source has ${noAnswerFrom(silent)}: start their servers, or name the other streams`);
  }
  const chosen = choose(there.found, selection.streams);
  const moves: Move[] = [];
  const problems: string[] = [];
  for (const info of chosen) {
    const existing = here.find(({ config }) => config.name === info.config.name);
    const move = await planMove(to, info, existing, selection);
    if (typeof move === 'string') problems.push(move);
    else moves.push(move);
  }
  const coming = moves.filter(({ standing }) => standing !== 'done');
  problems.push(...overlaps(coming, here), ...(await lackOfRoom(to, coming)));
  if (problems.length > 0) throw new ToolError(problems.join('; '));
  return moves;
}

/**
 * Returns the present state of a stream that is being copied.
 * @throws {ToolError} if it was replaced meanwhile: the copy may then be the only one of the former messages
 */
export async function sourceState(from: ApiClient, { name, created }: Move): Promise<StreamState> {
  const info = await streamInfo(from, name);
  if (info.created === created) return info.state;
  throw new ToolError(`${name} was deleted and created again at the source; the copy of the former stream stays here`);
}

/** @throws {ToolError} if a stream does not exist */
export function choose<S extends { readonly config: StreamDocument }>(
  there: readonly S[],
  names: readonly string[],
): readonly S[] {
  const missing = names.filter((name) => !there.some(({ config }) => config.name === name));
  if (missing.length > 0) throw new ToolError(`the source has no stream ${missing.join(', ')}`);
  return names.length === 0 ? there : there.filter(({ config }) => names.includes(config.name!));
}

async function planMove(
  to: ApiClient,
  { config: before, state, created }: StreamInfo,
  existing: StreamInfo | undefined,
  { replicas, link }: Selection,
): Promise<Move | string> {
  const config = finalConfig(before, replicas);
  const { name } = before;
  const copied = copyOrigin(created);
  const isLinked = link !== undefined && isLinkable(config);
  const asked = isLinked ? `$JS.${link}.API` : copied;
  const way = mustComeWhole(config) ? 'whole' : isLinked ? 'linked' : 'copied';
  if (existing === undefined) return { name, config, state, created, way, origin: asked, standing: 'new' };
  const api = existing.config.mirror?.external?.api;
  if (way !== 'whole' && api !== undefined && existing.config.mirror!.name === name) {
    const origin = api;
    if (api === copied) return { name, config, state, created, way: 'copied', origin, standing: 'begun' };
    if (!isCopied(existing.config)) {
      if (isLinkable(config)) return { name, config, state, created, way: 'linked', origin, standing: 'begun' };
      return `${name} is here as a mirror, which may hold messages that are done at the source: delete it, and it is copied without`;
    }
    return `${name} is here as the copy of another stream of this name, which was deleted at the source: delete it first`;
  }
  if (unfinishedOf(existing.config)?.work === 'import')
    return { name, config, state, created, way, origin: asked, standing: 'paused' };
  // Streams without messages are compared by their subjects. A closed source was moved by an earlier import.
  const isEmpty = state.last_seq === 0 && String(existing.config.subjects) === String(config.subjects);
  const hasMoved = isClosed(before) && existing.state.last_seq >= state.last_seq;
  if (isEmpty || hasMoved || (await hasCome(to, name, state)))
    return { name, config, state, created, way, origin: asked, standing: 'done' };
  return `the name ${name} is taken by another stream`;
}

/** True if the stream on the target is a copy: it has the source's first or last message, with the same time. */
export async function hasCome(
  to: ApiClient,
  name: string,
  { first_seq, first_ts, last_seq, last_ts }: StreamState,
): Promise<boolean> {
  for (const [seq, time] of [
    [first_seq, first_ts],
    [last_seq, last_ts],
  ] as const) {
    if (seq > 0 && (await timeOf(to, name, seq)) === microseconds(time)) return true;
  }
  return false;
}

async function timeOf(api: ApiClient, stream: string, seq: number): Promise<number | undefined> {
  try {
    const { message } = await api.request<MessageGetAnswer>(`STREAM.MSG.GET.${stream}`, { seq });
    return microseconds(message.time);
  } catch (error) {
    if (apiCode(error) === MESSAGE_NOT_FOUND) return undefined;
    throw error;
  }
}

/** Returns conflicts between subjects. The server would only report them when a copy becomes a normal stream. */
export function overlaps(
  coming: readonly Pick<Move, 'name' | 'config'>[],
  here: readonly StreamInfo[],
): readonly string[] {
  const others = here.filter(({ config }) => !coming.some(({ name }) => name === config.name));
  // oxlint-disable-next-line typescript/no-useless-default-assignment -- a mirror has no subjects, despite the type
  return others.flatMap(({ config: { name, subjects = [] } }) => {
    const taken = new SubjectOverlap(subjects);
    return coming.flatMap((move) => {
      const subject = (move.config.subjects ?? []).find((wanted) => taken.find(wanted) !== undefined);
      return subject === undefined ? [] : `the subject ${subject} of ${move.name} is taken by ${name}`;
    });
  });
}

async function lackOfRoom(to: ApiClient, coming: readonly Move[]): Promise<readonly string[]> {
  const { limits, storage, memory } = await to.request<JetStreamAccountStats>('INFO');
  const news = coming.filter(({ standing }) => standing === 'new');
  const lacks = [
    ['files', limits.max_storage, storage, sizeOf(news, 'file')],
    ['memory', limits.max_memory, memory, sizeOf(news, 'memory')],
  ] as const;
  return lacks.flatMap(([what, limit, used, needed]) => {
    const free = Math.max(0, limit - used);
    return limit < 0 || needed <= free
      ? []
      : `not enough room: ${formatBytes(needed)} of ${what} needed, ${formatBytes(free)} free`;
  });
}

function sizeOf(moves: readonly Move[], storage: string): number {
  const ofKind = moves.filter(({ config }) => config.storage === storage);
  return ofKind.reduce((sum, { state, config }) => sum + state.bytes * Math.max(1, config.num_replicas ?? 1), 0);
}
