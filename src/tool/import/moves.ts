/** Plans an import: finds the streams to copy, the progress of earlier attempts, and conflicts. It changes nothing. */
import type { ConsumerInfo, JetStreamAccountStats, StreamInfo, StreamState } from '@nats-io/jetstream';
import { SubjectOverlap } from '../../base/matching/subject-overlap.ts';
import { noAnswerFrom, type ApiClient } from '../connection/index.ts';
import { apiCode, MESSAGE_NOT_FOUND, ToolError } from '../failure.ts';
import { mapConcurrently } from '../map-concurrently.ts';
import { consumersOf, isClosed, isLasting } from '../streams/closed-stream.ts';
import { servingStreams, streamInfo } from '../streams/configure.ts';
import { tryPausing, tryRestoring, tryUpdating } from '../streams/permission-probes.ts';
import type { StreamDocument } from '../streams/stream-config.ts';
import type { MessageGetAnswer } from '../streams/stored-message.ts';
import { isCopied, unfinishedOf } from '../streams/unfinished-work.ts';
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
  problems.push(...overlaps(coming, here), ...(await lackOfCapacity({ from, to }, coming)));
  if (problems.length > 0) throw new ToolError(problems.join('; '));
  await mapConcurrently(coming, (move) => tryFinishing({ from, to }, move));
  return moves;
}

/** Tries the permissions for the last steps, which come after the source was closed. */
async function tryFinishing({ from, to }: Sides, { name, way, state }: Move): Promise<void> {
  if (!to.isOurs) return;
  if (way !== 'linked' || state.consumer_count > 0) await tryRestoring(to, name);
  if (way === 'whole') return;
  await tryUpdating(to, name);
  const consumers = state.consumer_count > 0 ? await movingConsumers(from, name) : [];
  if (consumers.length > 0)
    await tryPausing(
      to,
      name,
      consumers.map((consumer) => consumer.name),
    );
}

/** The consumers that come along. The clients of ordered ones know their position, and create a new one. */
export async function movingConsumers(api: ApiClient, stream: string): Promise<readonly ConsumerInfo[]> {
  return (await consumersOf(api, stream)).filter(isLasting);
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

async function lackOfCapacity({ from, to }: Sides, coming: readonly Move[]): Promise<readonly string[]> {
  const account = await to.request<JetStreamAccountStats>('INFO');
  // An account with tiers has no limits in general.
  if (account.tiers !== undefined) return [];
  const { limits } = account;
  const news = coming.filter(({ standing }) => standing === 'new');
  // A copy has no limits, so the stream reserves its max_bytes only when it is opened.
  const [stored, reserved] = [
    ({ state }: Move) => state.bytes,
    ({ config }: Move) => Math.max(0, config.max_bytes ?? 0),
  ];
  const unopened = coming.filter(({ standing }) => standing !== 'paused');
  const lacks = [
    ['files', limits.max_storage, account.storage, sizeOf(news, 'file', stored)],
    ['memory', limits.max_memory, account.memory, sizeOf(news, 'memory', stored)],
    ['files for max_bytes', limits.max_storage, account.reserved_storage, sizeOf(unopened, 'file', reserved)],
    ['memory for max_bytes', limits.max_memory, account.reserved_memory, sizeOf(unopened, 'memory', reserved)],
  ] as const;
  const problems = lacks.flatMap(([what, limit, used, needed]) => {
    const free = Math.max(0, limit - used);
    return limit < 0 || needed <= free
      ? []
      : `not enough room: ${formatBytes(needed)} of ${what} needed, ${formatBytes(free)} free`;
  });
  if (limits.max_streams > 0 && news.length > 0 && account.streams + news.length > limits.max_streams) {
    problems.push(`the account may have only ${limits.max_streams} streams`);
  }
  for (const { name, config, state } of limits.max_consumers > 0 ? unopened : []) {
    const moving = state.consumer_count > limits.max_consumers ? (await movingConsumers(from, name)).length : 0;
    if (Math.max(moving, config.max_consumers ?? 0) <= limits.max_consumers) continue;
    problems.push(`${name} needs more than the ${limits.max_consumers} consumers that the account allows a stream`);
  }
  return problems;
}

function sizeOf(moves: readonly Move[], storage: string, bytesOf: (move: Move) => number): number {
  const ofKind = moves.filter(({ config }) => config.storage === storage);
  return ofKind.reduce((sum, move) => sum + bytesOf(move) * Math.max(1, move.config.num_replicas ?? 1), 0);
}
