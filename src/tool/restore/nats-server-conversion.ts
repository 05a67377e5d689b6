/**
 * Fits a backup to a `nats-server`. That has none of Millrace's own features, and an older one lacks some of the later
 * versions'. Each becomes something under which a job may come again but never vanishes, and the user is told. Where
 * there is no such thing, the restore is refused.
 */
import { randomUUID } from 'node:crypto';
import type { ConsumerConfig, StreamInfo } from '@nats-io/jetstream';
import { activeIn, type JobFeature, type StreamFeature } from '../../base/api/setting-keys.ts';
import type { ApiClient } from '../connection/index.ts';
import { AdvisedError, apiCode, STREAM_NOT_FOUND, ToolError } from '../failure.ts';
import { doneThrough, encodeArchive, encodeFileStore, isUnreadable } from '../backup/archive-content.ts';
import type { ArchiveContent, ArchivedProgress, BackupConsumer, Messages } from '../backup/archive-content.ts';
import type { Run } from '../backup/chains.ts';
import { contentOf } from '../backup/chain-content.ts';
import { isClosed, isLasting, openConfig } from '../streams/closed-stream.ts';
import type { StreamDocument } from '../streams/stream-config.ts';

/** The minor versions of `nats-server` 2 that brought metadata, and the archive that Millrace writes. */
const METADATA_SINCE = 10;
const ARCHIVE_SINCE = 15;

/** Describes how `nats-server` behaves without each `millrace.` feature. A newer backup may name others. */
const WITHOUT: Readonly<Record<string, string>> = {
  order_by: 'jobs with one key run at the same time, unless you set max_ack_pending to 1',
  dead_letter: 'a job that fails for the last time, is terminated or expires leaves no dead letter',
  nak_delay: 'a job comes again at once after a plain nak',
  max_delayed: 'delayed jobs count towards max_ack_pending',
  max_per_worker: 'a worker gets as many jobs as it asks for',
  rate: 'jobs are delivered as fast as workers ask',
  release_after_disconnect: 'the jobs of a worker that has left wait for ack_wait',
  results: 'a result no longer finishes its job, so workers must ack, and a result may be stored twice',
  accept_dead_letters: 'its dead letters stay as plain messages, and no new ones arrive',
  follow_new_origin: 'recreate the mirror if its origin is created again',
  reads: 'allow_direct is turned off, so that only the leader answers',
} satisfies Record<JobFeature | StreamFeature, string>;

/** A field, the minor version that brought it, and what an older server does without it. */
type LaterField = readonly [field: string, since: number, loss: 'harmless' | 'noted' | 'refused'];

const LATER_STREAM_FIELDS: readonly LaterField[] = [
  ['metadata', METADATA_SINCE, 'harmless'],
  ['compression', 10, 'harmless'],
  ['first_seq', 10, 'harmless'],
  ['consumer_limits', 10, 'harmless'],
  ['subject_transform', 10, 'refused'],
  ['allow_msg_ttl', 11, 'noted'],
  ['subject_delete_marker_ttl', 11, 'noted'],
  ['persist_mode', 12, 'harmless'],
  ['allow_atomic', 12, 'noted'],
  ['allow_msg_counter', 12, 'refused'],
  ['allow_msg_schedules', 12, 'refused'],
  ['allow_batched', 14, 'noted'],
];
const LATER_SOURCE_FIELDS: readonly LaterField[] = [
  ['subject_transforms', 10, 'refused'],
  ['consumer', 14, 'refused'],
];
const LATER_CONSUMER_FIELDS: readonly LaterField[] = [
  ['metadata', METADATA_SINCE, 'harmless'],
  ['filter_subjects', 10, 'refused'],
  ['pause_until', 11, 'noted'],
  ['priority_groups', 11, 'noted'],
  ['priority_policy', 11, 'harmless'],
  ['priority_timeout', 11, 'harmless'],
];

interface ConsumerJson {
  readonly config: ConsumerConfig;
  readonly state: ArchivedProgress;
}

export class NatsServerConversion {
  /** The stream's configuration on the other server. */
  readonly config: StreamDocument;
  /** Each line tells the user of one change. */
  readonly notes: string[] = [];
  readonly #api: ApiClient;
  readonly #consumers: readonly BackupConsumer[];
  #sent = 0;

  private constructor(api: ApiClient, config: StreamDocument, consumers: readonly BackupConsumer[]) {
    this.#api = api;
    this.config = this.#fitStream(config);
    const isOld = api.isBefore(ARCHIVE_SINCE);
    const kept = consumers.filter(({ json }) => !isOld || isLasting(json as ConsumerJson));
    this.#consumers = kept.map((consumer) => this.#fitConsumer(consumer));
  }

  /**
   * Undefined if the server is Millrace, or an older `nats-server` has written the backup.
   * @throws {ToolError} if the server lacks something that the stream can't do without
   */
  static async plan(
    api: ApiClient,
    config: StreamDocument,
    { directory, backup }: Pick<Run, 'directory' | 'backup'>,
  ): Promise<NatsServerConversion | undefined> {
    if (api.isOurs) return undefined;
    try {
      return new NatsServerConversion(api, config, (await contentOf(directory, backup)).consumers);
    } catch (error) {
      if (isUnreadable(error)) return undefined;
      throw error;
    }
  }

  /** A server checks the configuration in an update before it looks for the stream. @throws {ApiRefusal} */
  async askServer(): Promise<void> {
    const name = `DRY_RUN_${randomUUID()}`;
    const { subjects = [] } = this.config;
    const config = { ...this.config, name, ...(subjects.length > 0 && { subjects: [name] }) };
    await this.#api.request(`STREAM.UPDATE.${name}`, config).catch((error: unknown) => {
      if (apiCode(error) !== STREAM_NOT_FOUND) throw error;
    });
  }

  /** `convert` may change the content after its consumers were fitted. */
  encode(saved: ArchiveContent, convert: (content: ArchiveContent) => ArchiveContent): AsyncIterable<Buffer> {
    const content = convert({ ...saved, consumers: this.#consumers, messages: this.#counted(saved.messages) });
    return this.#api.isBefore(ARCHIVE_SINCE) ? encodeFileStore(this.config, content) : encodeArchive(content);
  }

  /** @throws {ToolError} if the restored stream lacks messages that no limit can have removed */
  checkArrival({ state }: StreamInfo): void {
    const sent = this.#sent;
    const { name, max_age: maxAge = 0, allow_msg_ttl: hasTtl = false, retention } = this.config;
    const { max_msgs: count = 0, max_bytes: bytes = 0 } = this.config;
    // Workers may have begun on a server that can't pause them.
    const mayShrink = maxAge > 0 || hasTtl || bytes > 0 || (count > 0 && count < sent) || retention !== 'limits';
    if (!mayShrink && state.messages < sent)
      throw new ToolError(`${name} has only ${state.messages} of ${sent} messages there`);
  }

  async *#counted(messages: Messages): Messages {
    this.#sent = 0;
    for await (const some of messages) {
      this.#sent += some.length;
      yield some;
    }
  }

  #fitStream(wanted: StreamDocument): StreamDocument {
    const name = wanted.name!;
    // Such a server also requires that the filters of consumers match the stream's subjects.
    const opens = isClosed(wanted) && this.#api.isBefore(METADATA_SINCE);
    const config = { ...(opens ? openConfig(wanted) : wanted) };
    if (opens) this.notes.push(`${name}: this server can't restore a closed stream, so it is open at once.`);
    if (this.#noteFeatures(name, config.metadata).includes('reads')) config.allow_direct = false;
    if (config.storage === 'memory' && this.#api.isBefore(ARCHIVE_SINCE)) {
      this.notes.push(`${name}: this server can't restore into memory, so the stream is stored in files.`);
      config.storage = 'file';
    }
    const { mirror, sources = [] } = openConfig(config);
    for (const origin of [mirror ?? {}, ...sources]) this.#withoutLater(name, origin, LATER_SOURCE_FIELDS);
    return this.#withoutLater(name, config, LATER_STREAM_FIELDS);
  }

  #fitConsumer({ name, json }: BackupConsumer): BackupConsumer {
    const { config: saved, state } = json as ConsumerJson;
    const path = `${this.config.name!} > ${name}`;
    if (state._millrace?.dead?.some(({ reason }) => reason === 'expired') === true) {
      throw new AdvisedError(
        new ToolError(`${path} has expired jobs without a dead letter yet, which this server would drop`),
        'Reopen the stream that takes its dead letters, or make room there. Then make another backup.',
      );
    }
    const { filter_subjects: filters = [], ...others } = saved;
    const single = filters.length === 1 ? { ...others, filter_subject: filters[0]! } : saved;
    const config = this.#withoutLater(path, this.#api.isBefore(10) ? single : saved, LATER_CONSUMER_FIELDS);
    const hasFeatures = this.#noteFeatures(path, saved.metadata).length > 0 || state._millrace !== undefined;
    if (!hasFeatures && !this.#api.isBefore(ARCHIVE_SINCE)) return { name, json: { config, state } };
    // The server knows no jobs that wait for their key or for a dead letter, and would count a delivery for each.
    const position = { consumer_seq: state.delivered.consumer_seq, stream_seq: doneThrough(json) };
    if (position.stream_seq < state.delivered.stream_seq) {
      this.notes.push(
        `${path}: deliveries begin again at its first unacknowledged message, ${position.stream_seq + 1}, without delays or counts of attempts.`,
      );
    }
    return { name, json: { config, state: { delivered: position, ack_floor: position } } };
  }

  #noteFeatures(path: string, metadata: StreamDocument['metadata']): readonly string[] {
    // Plain gets are all that `nats-server` has.
    const features = activeIn(metadata).filter((name) => name !== 'reads' || metadata?.['millrace.reads'] !== 'plain');
    for (const feature of features)
      this.notes.push(`${path}: this server has no millrace.${feature}: ${WITHOUT[feature] ?? 'it has no effect'}.`);
    return features;
  }

  #withoutLater<C extends object>(path: string, config: C, fields: readonly LaterField[]): C {
    const unknown = fields.filter(([, since]) => this.#api.isBefore(since));
    for (const [field, since, loss] of unknown) {
      const isSet = Boolean((config as Readonly<Record<string, unknown>>)[field]);
      if (isSet && loss === 'refused')
        throw new ToolError(`${path} has ${field}, which needs nats-server 2.${since} or later`);
      if (isSet && loss === 'noted') this.notes.push(`${path}: this server has no ${field}, so that is left out.`);
    }
    return Object.fromEntries(Object.entries(config).filter(([key]) => !unknown.some(([field]) => field === key))) as C;
  }
}
