/**
 * Tries a merge on the server, while the running stream stays in service. After the user's permissions, the whole
 * result is loaded into a hidden stream, which the server discards. With the notes that a holding has of the consumers,
 * that takes as much space as the merge. It also shows whether the consumers fit together.
 */
import type { ConsumerConfig, StreamInfo } from '@nats-io/jetstream';
import type { ApiClient } from '../../connection/index.ts';
import { apiCode, INVALID_JSON, NAME_IN_USE } from '../../failure.ts';
import {
  encodeArchive,
  type ArchivedProgress,
  type BackupConsumer,
  type Messages,
} from '../../backup/archive-content.ts';
import { consumersOf, isClientOwned, withPause } from '../../streams/closed-stream.ts';
import { holdingConfig, holdingName, notesOf } from '../safety-copies.ts';
import {
  tryCall,
  tryDeleting,
  tryPausing,
  tryReading,
  tryRestoring,
  tryUpdating,
} from '../../streams/permission-probes.ts';
import { sendArchive } from '../send-archive.ts';
import type { StreamDocument } from '../../streams/stream-config.ts';
import { detached } from '../../streams/stream-links.ts';
import type { Merged } from './merged-content.ts';
import { limitOf } from './options.ts';

/** The answer to a restore whose archive was refused. */
const RESTORE_FAILED = 10062;

/**
 * `held`: the consumers that its holding would keep. A merge that is not `isAskedFor` takes no space for its messages.
 * @throws {Error} with the reason if the merge would fail
 */
export async function tryMerge(
  api: ApiClient,
  recreated: StreamInfo,
  merged: Merged,
  held: readonly BackupConsumer[],
  isAskedFor: boolean,
): Promise<void> {
  const { name } = recreated.config;
  const hasMessages = recreated.state.messages > 0;
  await tryReplacing(api, name, merged.config);
  if (hasMessages) await tryHolding(api, recreated);
  const content = await merged.content();
  const consumers = content.consumers.map(idle);
  // An empty stream is put back if its restore fails, which is cheaper than sending each backup twice.
  if (!hasMessages && recreated.state.consumer_count === 0) return;
  const extra = notesOf(hasMessages ? held : [], { created: recreated.created, state: content.state });
  async function* messages(): Messages {
    let timestampUs = 0;
    for await (const some of hasMessages && isAskedFor ? content.messages : []) {
      timestampUs = some.at(-1)?.timestampUs ?? timestampUs;
      yield some;
    }
    yield extra.notes.map((note) => ({ ...note, timestampUs: Math.max(note.timestampUs, timestampUs) }));
  }
  const archive = encodeArchive({ ...content, consumers, messages: messages() });
  const config = trialConfig(recreated, merged.config, extra);
  await sendArchive(api, config.name!, { config, state: content.state, trial: true }, archive).catch(
    (error: unknown) => {
      // nats-server knows no trials, and the name is in use if another run has come further.
      if (apiCode(error) === INVALID_JSON || apiCode(error) === NAME_IN_USE) return;
      // An empty stream needs no holding stream, so only its consumers count.
      if (hasMessages || apiCode(error) === RESTORE_FAILED) throw error;
    },
  );
}

async function tryReplacing(api: ApiClient, name: string, config: StreamDocument): Promise<void> {
  await tryDeleting(api, name);
  await tryUpdating(api, name);
  await tryRestoring(api, name);
  // A server checks the configuration before it looks at the name.
  await api.request(`STREAM.RESTORE.${name}`, { config, state: {} }).catch((error: unknown) => {
    if (apiCode(error) !== NAME_IN_USE) throw error;
  });
}

async function tryHolding(api: ApiClient, { config: { name }, created }: StreamInfo): Promise<void> {
  const holding = holdingName(name, created);
  await tryCall(api, 'STREAM.NAMES', { subject: holding });
  await tryReading(api, holding);
  await tryDeleting(api, holding);
  const consumers = (await consumersOf(api, name)).filter(isClientOwned);
  await tryPausing(
    api,
    name,
    consumers.map((consumer) => consumer.name),
  );
}

/**
 * The trial has the name of the holding stream. Beside the running stream, it reserves as much as the holding stream and
 * the result will together.
 */
function trialConfig(recreated: StreamInfo, config: StreamDocument, extra: ReturnType<typeof notesOf>): StreamDocument {
  const { name, subjects } = holdingConfig(recreated, recreated.config.name, 0);
  const growth = Math.max(0, limitOf(config.max_bytes) - Math.max(0, recreated.config.max_bytes));
  const maxBytes = Math.min(limitOf(config.max_bytes), recreated.state.bytes + growth) + extra.bytes;
  const orNone = (limit: number): number => (limit === Infinity ? -1 : limit);
  return {
    ...detached(config),
    name: name!,
    subjects: subjects!,
    metadata: {},
    max_bytes: orNone(maxBytes),
    max_msgs: orNone(limitOf(config.max_msgs) + extra.notes.length),
    max_msg_size: -1,
  };
}

/** A consumer of the trial neither delivers nor stores dead letters. */
function idle({ name, json }: BackupConsumer): BackupConsumer {
  const { config, state } = json as { readonly config: ConsumerConfig; readonly state: ArchivedProgress };
  const jobs = state._millrace && { ...state._millrace, dead: [] };
  return { name, json: withPause({ config: { ...config, metadata: {} }, state: { ...state, _millrace: jobs } }) };
}
