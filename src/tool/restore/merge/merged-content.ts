/**
 * Defines a merge. Its result is the backup, followed by the newer messages as they were published, under limits that
 * drop none of them that the running stream would keep. This file reads both, and refuses where that can't be had. It
 * changes nothing.
 */
import { MQTT_MESSAGES_STREAM, MQTT_SESSIONS_STREAM, MQTT_STREAM_PREFIX } from '../../../base/api/mqtt-session-api.ts';
import type { ArchiveContent, BackupConsumer, Messages } from '../../backup/archive-content.ts';
import { formerPauses, withoutPause } from '../../streams/closed-stream.ts';
import type { StreamDocument } from '../../streams/stream-config.ts';
import { isQueue } from '../../streams/stream-links.ts';
import { MergedConsumer, placedAfter } from './merged-consumer.ts';
import { NewerSubjects, type Size } from './newer-subjects.ts';
import { type Configs, InexactMerge, limitOf, mergedConfig } from './options.ts';

/** The content of a stream that was created after the backup. */
export interface Newer {
  readonly created: string;
  /** Undefined if it is no longer known. The backup's then stays. */
  readonly config?: StreamDocument | undefined;
  readonly lastSeq: number;
  readonly messages: number;
  readonly consumers: readonly BackupConsumer[];
  read(): Messages;
}

export interface Merged {
  readonly config: StreamDocument;
  /** The merged size, before the stream's overall limits apply. Undefined: the merge adds only consumers. */
  readonly size: Size | undefined;
  content(): Promise<ArchiveContent>;
}

/** `newers`: oldest first. @throws {InexactMerge} */
export async function merge(
  configs: Configs,
  backup: () => Promise<ArchiveContent>,
  newers: readonly Newer[],
): Promise<Merged> {
  let merged: Merged = { config: configs.wanted, size: undefined, content: backup };
  for (const newer of newers) {
    merged = newer.lastSeq === 0 ? withConsumers(merged, newer) : await withMessages(configs, merged, newer);
  }
  return merged;
}

/**
 * A stream that has never had a message gives way to the backup, and so does each consumer whose name is in the backup.
 */
function withConsumers(older: Merged, { consumers }: Newer): Merged {
  async function content(): Promise<ArchiveContent> {
    const before = await older.content();
    const added = consumers.filter(({ name }) => !before.consumers.some((each) => each.name === name));
    const placed = added.map((consumer) => placedAfter(consumer, before.state.last_seq));
    return { ...before, consumers: [...before.consumers, ...placed] };
  }
  return { ...older, content };
}

async function withMessages(configs: Configs, older: Merged, given: Newer): Promise<Merged> {
  const isBrokers = older.config.name!.startsWith(MQTT_STREAM_PREFIX);
  const newer = older.config.name === MQTT_SESSIONS_STREAM ? await withoutSessionsOf(older, given) : given;
  const combine = isBrokers ? withWiderLimits : mergedConfig.bind(undefined, configs);
  const config = newer.config === undefined ? older.config : combine(older.config, newer.config);
  const before = await older.content();
  const pauses = formerPauses(older.config);
  const opened = ({ name, json }: BackupConsumer): BackupConsumer => ({ name, json: withoutPause(json, pauses[name]) });
  const saved = new Map(
    (config === older.config || isBrokers ? before.consumers : before.consumers.map(opened)).map((each) => [
      each.name,
      each,
    ]),
  );
  const joining = newer.consumers.map((each) => new MergedConsumer(each, saved.get(each.name), isBrokers));

  const subjects = new NewerSubjects(config);
  const lastGap = await survey(newer, subjects);
  // A standard archive of a busy bucket goes on after the sequence that its state names.
  let offset = before.state.last_seq;
  for await (const some of before.messages) {
    for (const message of some) {
      offset = Math.max(offset, message.seq);
      subjects.seeOlder(message);
      if (subjects.keeps(message)) for (const consumer of joining) consumer.seeOlder(message);
    }
  }
  checkSubjects(config, subjects);
  checkLimits(config, subjects);
  checkGaps(newer, subjects, lastGap);
  for await (const some of joining.length > 0 ? newer.read() : []) {
    for (const message of some) for (const consumer of joining) consumer.seeNewer(message, offset);
  }
  for (const consumer of joining.map((each) => each.result(offset))) saved.set(consumer.name, consumer);

  async function* messages(): Messages {
    for await (const some of (await older.content()).messages) yield some.filter((message) => subjects.keeps(message));
    for await (const some of newer.read()) yield some.map((message) => ({ ...message, seq: offset + message.seq }));
  }
  const head = {
    ...before,
    state: { ...before.state, last_seq: offset + newer.lastSeq },
    consumers: [...saved.values()],
  };
  return { config, size: totalOf(subjects), content: () => Promise.resolve({ ...head, messages: messages() }) };
}

/** The broker's streams keep the configuration of their backup. A user can still raise a limit that refuses the merge. */
function withWiderLimits(older: StreamDocument, running: StreamDocument): StreamDocument {
  const wider = (['max_msgs', 'max_bytes'] as const).filter((limit) => limitOf(running[limit]) > limitOf(older[limit]));
  return { ...older, ...Object.fromEntries(wider.map((limit) => [limit, running[limit]])) };
}

/** If two MQTT sessions have the same name, the merge keeps the one from the backup (mqtt-queues.ts). */
async function withoutSessionsOf(older: Merged, newer: Newer): Promise<Newer> {
  const sessions = new Set<string>();
  for await (const some of (await older.content()).messages) {
    for (const { subject } of some) sessions.add(subject.toString('latin1'));
  }
  async function* read(): Messages {
    for await (const some of newer.read())
      yield some.filter(({ subject }) => !sessions.has(subject.toString('latin1')));
  }
  return { ...newer, read };
}

/** Shows `subjects` the newer messages. Resolves with the highest sequence that has none; 0 if there is no gap. */
async function survey(newer: Newer, subjects: NewerSubjects): Promise<number> {
  let [lastGap, next] = [0, Math.max(1, newer.config?.first_seq ?? 0)];
  // Where the oldest messages expire, those of the backup go first.
  const expires = limitOf(newer.config?.max_age) < Infinity;
  for await (const some of newer.read()) {
    for (const message of some) {
      if (message.seq > next && !(expires && subjects.newer.messages === 0)) lastGap = message.seq - 1;
      next = message.seq + 1;
      subjects.seeNewer(message);
    }
  }
  return newer.lastSeq >= next && !(expires && subjects.newer.messages === 0) ? newer.lastSeq : lastGap;
}

function totalOf({ older, newer }: NewerSubjects): Size {
  return { messages: older.messages + newer.messages, bytes: older.bytes + newer.bytes };
}

/** Every message of a queue is unfinished. In the broker's other queues, a newer record stands for the older one. */
function holdsJobs(config: StreamDocument): boolean {
  return isQueue(config) && (config.name === MQTT_MESSAGES_STREAM || !config.name!.startsWith(MQTT_STREAM_PREFIX));
}

function checkSubjects(config: StreamDocument, { shared, overfull, maxCount }: NewerSubjects): void {
  if (config.allow_msg_counter === true && shared !== undefined) {
    throw new InexactMerge(`the counter ${shared} has begun again, and would lose its value from the backup`);
  }
  if ((config.discard_new_per_subject === true || holdsJobs(config)) && overfull !== undefined) {
    throw new InexactMerge(`together they have more messages on ${overfull} than its max_msgs_per_subject`);
  }
  if (maxCount > limitOf(config.max_msgs_per_subject)) {
    throw new InexactMerge('its max_msgs_per_subject would drop newer messages');
  }
}

/** A stream that refuses messages when it is full has promised to drop none. Any other without jobs may drop the backup's. */
function checkLimits(config: StreamDocument, subjects: NewerSubjects): void {
  const keepsAll = config.discard === 'new' || holdsJobs(config);
  const [kept, whose] = keepsAll ? [totalOf(subjects), 'both'] : [subjects.newer, 'the newer ones'];
  const exceeded = exceededLimit(config, kept);
  if (exceeded === undefined) return;
  const needed = exceeded === 'max_msgs' ? kept.messages : kept.bytes;
  throw new InexactMerge(`its ${exceeded} is ${config[exceeded]!}, and ${whose} need ${needed}; raise it first`);
}

export function exceededLimit(config: StreamDocument, { messages, bytes }: Size): 'max_msgs' | 'max_bytes' | undefined {
  if (messages > limitOf(config.max_msgs)) return 'max_msgs';
  return bytes > limitOf(config.max_bytes) ? 'max_bytes' : undefined;
}

/** A key that was removed together with its marker has left no trace but a gap, and its old value would return. */
function checkGaps({ config, messages }: Newer, subjects: NewerSubjects, lastGap: number): void {
  // A bucket that has changed while it was read has gaps of its own.
  if (config?.name?.startsWith('KV_') !== true || subjects.newer.messages !== messages) return;
  if (subjects.older.messages === 0 || lastGap <= subjects.lastReplacing(limitOf(config.max_msgs_per_subject))) return;
  throw new InexactMerge(
    'keys have expired or were compacted since it was created again, and could get old values back',
  );
}
