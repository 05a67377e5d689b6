/**
 * Keeps the content of a newcomer (newcomers.ts) in the cluster while its backup is restored. The newcomer is sealed, and
 * copied into a *holding stream*: its messages with their sequences, and then one message for each consumer. Only then
 * may it be deleted. The restored stream names its holdings as ancestors, which is the proof that they may go too.
 */
import type { ConsumerConfig, StreamInfo, StreamState } from '@nats-io/jetstream';
import { MQTT_SESSIONS_STREAM } from '../../base/mqtt-session-api.ts';
import { shortHash } from '../../base/short-hash.ts';
import type { ApiClient } from '../connection/index.ts';
import { apiCode, ApiRefusal, NAME_IN_USE, ToolError } from '../failure.ts';
import { NEWCOMER_DRAIN_MS } from '../time-limits.ts';
import {
  archivedMessages,
  doneThrough,
  encodeArchive,
  type ArchiveContent,
  type ArchiveHead,
  type BackupConsumer,
  type Messages,
} from './archives.ts';
import { awaitAcks, formerPauses, holdDeliveries, isClients, withoutPause } from './closed-stream.ts';
import { findStream, streamInfo } from './configure.ts';
import { sendArchive } from './send-archive.ts';
import { openSnapshot } from './snapshot.ts';
import type { StreamDocument } from './stream-config.ts';
import { HOLDING_PREFIX, marked, unfinishedOf, type UnfinishedRestore } from './unfinished.ts';

/** Begins the subject of a holding stream, by which it is found. It is sealed, so no client publishes there. */
const SUBJECTS = '$MILLRACE.MERGING.';
const CONSUMER_SUBJECT = Buffer.from('$MILLRACE.CONSUMER');
/** So much of a stream's name fits into that of its holding stream, whatever its characters. */
const NAME_CHARS = 60;
/** More than a server counts for a message beside its content. */
const MESSAGE_OVERHEAD_BYTES = 128;

type Held = NonNullable<UnfinishedRestore['holds']>;

export interface Holding extends Held {
  readonly name: string;
  readonly restore: UnfinishedRestore;
  /** Only if it has no messages, and the server had no room for it. */
  readonly unsaved?: readonly BackupConsumer[];
}

/** A newcomer, or its copy on a disk. */
export interface Displaced extends ArchiveContent {
  readonly config: StreamDocument;
  readonly created: string;
}

interface ConsumerJson {
  readonly config: ConsumerConfig;
  readonly state: { readonly delivered: { readonly consumer_seq: number } };
}

export function holdingName(stream: string, created: string): string {
  return `${HOLDING_PREFIX}${Array.from(stream).slice(0, NAME_CHARS).join('')}_${shortHash(created)}`;
}

/** The holdings of a stream's unfinished restore, oldest first. */
export async function holdingsOf(api: ApiClient, stream: string): Promise<Holding[]> {
  const filter = { subject: `${SUBJECTS}${shortHash(stream)}.*` };
  const holdings: Holding[] = [];
  for (const name of await api.list<string>('STREAM.NAMES', 'streams', filter)) {
    const restore = unfinishedOf((await findStream(api, name))?.config ?? {});
    if (restore?.work === 'restore' && restore.holds !== undefined) holdings.push({ ...restore.holds, name, restore });
  }
  return oldestFirst(holdings);
}

export function oldestFirst(holdings: readonly Holding[]): Holding[] {
  return holdings.toSorted((a, b) => Date.parse(a.created) - Date.parse(b.created));
}

/** No program can undo this, so the stream acknowledges no message that its holding would miss. */
export async function seal(api: ApiClient, newcomer: StreamInfo, restore: UnfinishedRestore): Promise<void> {
  const { config } = await stillThere(api, newcomer);
  if (unfinishedOf(config)?.work === 'restore' || config.mirror !== undefined) return;
  const pauses = formerPauses(config);
  await api.request(`STREAM.UPDATE.${config.name}`, marked({ ...config, sealed: true }, { ...restore, pauses }));
}

/** @throws {ToolError} if a program or another restore has replaced the stream */
async function stillThere(api: ApiClient, { config, created }: StreamInfo): Promise<StreamInfo> {
  const info = await findStream(api, config.name);
  if (info?.created === created) return info;
  throw new ToolError(`${config.name} was deleted or replaced meanwhile`);
}

/** Seals a newcomer, and copies it. Undefined: it has nothing to keep. */
export async function holdNewcomer(
  api: ApiClient,
  newcomer: StreamInfo,
  restore: UnfinishedRestore,
): Promise<Holding | undefined> {
  const { stream } = restore;
  await seal(api, newcomer, restore);
  const { config, state: before, created } = await stillThere(api, newcomer);
  const hasOwn = config.mirror === undefined && before.messages > 0;
  // A job that is done after it was copied would come again.
  if (hasOwn) await holdDeliveries(api, stream).then(() => awaitAcks(api, stream, NEWCOMER_DRAIN_MS));
  const head: ArchiveHead = { consumers: [] };
  const { snapshot, chunks } = await openSnapshot(api, stream, { consumers: true, startSeq: before.last_seq + 1 });
  for await (const _ of archivedMessages(chunks, `the snapshot of ${stream}`, head));
  const pauses = formerPauses(snapshot.config);
  const consumers = head.consumers.map(({ name, json }) => ({ name, json: withoutPause(json, pauses[name]) }));
  const state =
    config.mirror === undefined ? snapshot.state : { ...snapshot.state, messages: 0, bytes: 0, last_seq: 0 };
  async function* messages(): Messages {
    if (hasOwn) yield* allMessagesOf(api, stream);
    await stillThere(api, newcomer);
  }
  return hold(api, { config, created, state, consumers, messages: messages() }, restore);
}

/** Copies the content of a newcomer into a holding stream. Undefined: it has nothing to keep. */
export async function hold(
  api: ApiClient,
  displaced: Displaced,
  restore: UnfinishedRestore,
): Promise<Holding | undefined> {
  const { created, state } = displaced;
  const consumers = displaced.consumers.filter(({ json }) => isLasting(json as ConsumerJson));
  if (state.messages + consumers.length === 0) return undefined;
  const holds = { created, lastSeq: state.last_seq, messages: state.messages };
  const holding: Holding = { ...holds, name: holdingName(restore.stream, created), restore };
  const timestampUs = Math.max(Date.parse(created), Date.parse(state.last_ts)) * 1000 + 1000;
  const notes = consumers.map((consumer, at) => {
    const parts = {
      subject: CONSUMER_SUBJECT,
      headers: Buffer.alloc(0),
      payload: Buffer.from(JSON.stringify(consumer)),
    };
    return { ...parts, seq: state.last_seq + 1 + at, timestampUs };
  });
  const bytes = notes.reduce((sum, { payload }) => sum + payload.length + MESSAGE_OVERHEAD_BYTES, state.bytes);
  const config = marked(holdingConfig(displaced, restore.stream, bytes), { ...restore, holds });
  async function* messages(): Messages {
    yield* displaced.messages;
    yield notes;
  }
  try {
    const archive = encodeArchive({ state, consumers: [], messages: messages() });
    await sendArchive(api, holding.name, { config, state }, archive);
    return holding;
  } catch (error) {
    // The run before this one was killed while it waited for the last answer.
    const earlier = apiCode(error) === NAME_IN_USE ? await holdingsOf(api, restore.stream) : [];
    const same = earlier.find(({ name }) => name === holding.name);
    if (same !== undefined) return same;
    // An account at its limits must not keep a restore from replacing an empty stream.
    if (state.messages > 0 || !(error instanceof ApiRefusal)) throw error;
    return { ...holding, unsaved: consumers };
  }
}

/** It has no limit that could remove a message. Some accounts require one for the size. */
export function holdingConfig(
  { config, created }: { readonly config: StreamDocument; readonly created: string },
  stream: string,
  bytes: number,
): StreamDocument {
  const { storage = 'file', num_replicas: replicas = 1, max_bytes: maxBytes = 0, placement } = config;
  return {
    name: holdingName(stream, created),
    subjects: [`${SUBJECTS}${shortHash(stream)}.${shortHash(created)}`],
    ...{ sealed: true, storage, num_replicas: replicas, max_bytes: maxBytes > 0 ? bytes : -1 },
    ...(placement !== undefined && { placement }),
  };
}

async function* messagesOf(api: ApiClient, stream: string, startSeq = 0): Messages {
  const { chunks } = await openSnapshot(api, stream, { consumers: false, startSeq });
  yield* archivedMessages(chunks, `the snapshot of ${stream}`);
}

/** Reads a sealed stream, which is deleted afterwards. @throws {ToolError} if it has a message that was not read */
async function* allMessagesOf(api: ApiClient, stream: string): Messages {
  let count = 0;
  for await (const some of messagesOf(api, stream)) {
    count += some.length;
    yield some;
  }
  const { messages } = (await streamInfo(api, stream)).state;
  if (count < messages) throw new ToolError(`only ${count} of the ${messages} messages of ${stream} could be read`);
}

/** Adds a holding to the content of a backup. Of two consumers or MQTT sessions with one name, the backup's stays. */
export async function merged(api: ApiClient, content: ArchiveContent, holding: Holding): Promise<ArchiveContent> {
  const offset = content.state.last_seq;
  const consumers = [...(holding.unsaved ?? [])];
  if (holding.unsaved === undefined) {
    for await (const some of messagesOf(api, holding.name, holding.lastSeq + 1))
      for (const { payload } of some) consumers.push(JSON.parse(payload.toString()) as BackupConsumer);
  }
  const taken = new Set(content.consumers.map(({ name }) => name));
  const added = consumers.filter(({ name }) => !taken.has(name));
  const kept = content.consumers.map(({ name, json }) => {
    const namesake = consumers.find((each) => each.name === name);
    return { name, json: namesake === undefined ? json : continued(json, namesake.json, offset) };
  });
  async function* messages(): Messages {
    const sessions = holding.restore.stream === MQTT_SESSIONS_STREAM ? new Set<string>() : undefined;
    for await (const some of content.messages) {
      if (sessions !== undefined) for (const { subject } of some) sessions.add(subject.toString('latin1'));
      yield some;
    }
    if (holding.messages === 0) return;
    for await (const some of allMessagesOf(api, holding.name)) {
      const own = some.filter(({ seq }) => seq <= holding.lastSeq);
      const news = own.filter(({ subject }) => sessions?.has(subject.toString('latin1')) !== true);
      yield news.map((message) => ({ ...message, seq: offset + message.seq }));
    }
  }
  const state: StreamState = { ...content.state, last_seq: offset + holding.lastSeq };
  return {
    ...content,
    state,
    consumers: [...kept, ...added.map(({ name, json }) => ({ name, json: moved(json, offset) }))],
    messages: messages(),
  };
}

/** False for ordered consumers and those of mirrors, which their owners create again. */
export function isLasting(consumer: Pick<ConsumerJson, 'config'>): boolean {
  const { ack_policy: policy, durable_name: durable = '' } = consumer.config;
  return isClients(consumer) && ((policy as string) !== 'none' || durable !== '');
}

/** A consumer that has done all of the backup skips what its namesake has done, if both want the same messages. */
function continued(json: object, namesake: object, offset: number): object {
  const [own, other] = [json as ConsumerJson, namesake as ConsumerJson];
  const filterOf = ({ config }: ConsumerJson): string => String(config.filter_subjects ?? config.filter_subject);
  const isAlike = filterOf(own) === filterOf(other) && (other.config.deliver_policy as string) === 'all';
  if (!isAlike || doneThrough(own) < offset) return json;
  const position = { consumer_seq: own.state.delivered.consumer_seq, stream_seq: offset + doneThrough(other) };
  return { config: own.config, state: { delivered: position, ack_floor: position } };
}

/** A consumer of all messages starts with the backup's. Any other continues at its first unacknowledged one. */
function moved(json: object, offset: number): object {
  const { config, state } = json as ConsumerJson;
  const position =
    (config.deliver_policy as string) === 'all'
      ? { consumer_seq: 0, stream_seq: 0 }
      : { consumer_seq: state.delivered.consumer_seq, stream_seq: offset + doneThrough(json) };
  return { config, state: { delivered: position, ack_floor: position } };
}
