/** Compares a merged stream with its inputs, before these are removed. The stream is in service, and changes meanwhile. */
import type { StreamInfo } from '@nats-io/jetstream';
import type { ArchivedMessage } from '../../../archive/index.ts';
import { MQTT_STREAM_PREFIX } from '../../../base/api/mqtt-session-api.ts';
import { parseTimeUs } from '../../../base/time/go-time.ts';
import type { ApiClient } from '../../connection/index.ts';
import type { Messages } from '../../backup/archive-content.ts';
import { consumersOf } from '../../streams/closed-stream.ts';
import { streamInfo } from '../../streams/configure.ts';
import { messagesOf } from '../safety-copies.ts';
import { exceededLimit, type Merged, type Newer } from './merged-content.ts';
import { limitOf } from './options.ts';

/** The number of messages that the stream lacked when it was made visible, although nothing can have removed them. */
export function lackingAtFirst({ config, state }: StreamInfo, { size }: Merged, lastSeq: number): number {
  const mayShrink = config.retention !== 'limits' || expires(config) || state.last_seq > lastSeq;
  if (size === undefined || mayShrink || exceededLimit(config, size) !== undefined) return 0;
  return Math.max(0, size.messages - state.messages);
}

/**
 * Resolves with the number of newer messages that the stream lacks, although its configuration can't have removed them.
 * They are known by their times and contents. `afterSeq`: the backup's last sequence.
 */
export async function lackingNewer(api: ApiClient, stream: string, newer: Newer, afterSeq: number): Promise<number> {
  const stored = singly(messagesOf(api, stream, afterSeq + 1));
  let [lacking, lastUs] = [0, 0];
  try {
    let next = (await stored.next()).value;
    for await (const message of singly(newer.read())) {
      lastUs = message.timestampUs;
      while (next !== undefined && next.timestampUs < lastUs) next = (await stored.next()).value;
      if (next !== undefined && isSame(next, message)) next = (await stored.next()).value;
      else lacking++;
    }
  } finally {
    await stored.return(undefined);
  }
  return lacking === 0 || (await mayHaveRemoved(api, stream, { afterSeq, lastUs })) ? 0 : lacking;
}

async function mayHaveRemoved(
  api: ApiClient,
  stream: string,
  { afterSeq, lastUs }: Record<'afterSeq' | 'lastUs', number>,
): Promise<boolean> {
  const { config, state } = await streamInfo(api, stream);
  // The broker's sessions give way to those of the backup.
  if (expires(config) || stream.startsWith(MQTT_STREAM_PREFIX)) return true;
  const isLimited = [config.max_msgs, config.max_bytes, config.max_msgs_per_subject].some((each) => each > 0);
  const hasLater = parseTimeUs(state.last_ts)! > lastUs;
  if (hasLater && (isLimited || config.allow_rollup_hdrs)) return true;
  if (config.retention === 'limits') return false;
  return (await consumersOf(api, stream)).some(({ delivered }) => delivered.stream_seq > afterSeq);
}

function expires(config: StreamInfo['config']): boolean {
  return limitOf(config.max_age) < Infinity || config.allow_msg_ttl === true || config.allow_msg_schedules === true;
}

async function* singly(messages: Messages): AsyncGenerator<ArchivedMessage, undefined> {
  for await (const some of messages) yield* some;
  return undefined;
}

function isSame(one: ArchivedMessage, other: ArchivedMessage): boolean {
  const parts = ['subject', 'headers', 'payload'] as const;
  return one.timestampUs === other.timestampUs && parts.every((part) => one[part].equals(other[part]));
}
