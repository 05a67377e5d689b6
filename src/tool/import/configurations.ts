/** Builds the configuration that an imported stream has during the copy, and the one that it has afterwards. */
import { activeIn, isSettingKey, SETTING_PREFIX } from '../../base/api/setting-keys.ts';
import { shortHash } from '../../base/text/short-hash.ts';
import { openConfig } from '../streams/closed-stream.ts';
import type { StreamDocument } from '../streams/stream-config.ts';
import { IMPORT_PREFIX } from '../streams/unfinished-work.ts';

/** Identifies the source stream by its creation time, because a stream can be deleted and created again. */
export function copyOrigin(created: string): string {
  return IMPORT_PREFIX + shortHash(created);
}

/**
 * Configuration of the mirror that later becomes the stream. It has no limits: the mirror may still hold messages that
 * the source has removed, and limits would then remove other messages, which the source still has.
 */
export function mirrorConfig(final: StreamDocument, api: string): StreamDocument {
  const { name, storage, num_replicas, retention, compression, allow_msg_ttl, persist_mode } = final;
  // With a duplicate window the mirror remembers message ids, so publishers may retry on either server.
  const { duplicate_window } = final;
  return {
    name: name!,
    mirror: { name: name!, external: { api, deliver: '' } },
    retention: retention === 'workqueue' ? retention : 'limits',
    ...defined({ storage, num_replicas, compression, allow_msg_ttl, persist_mode, duplicate_window }),
  };
}

function defined(fields: object): object {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

/** Final configuration: that of the source before it was closed, without fields that refer to its cluster. */
export function finalConfig(config: StreamDocument, replicas: number | undefined): StreamDocument {
  const { metadata, ...others } = openConfig(config);
  const own = Object.entries(metadata ?? {}).filter(([key]) => !key.startsWith('_nats.'));
  const kept = Object.entries(others).filter(([key]) => key !== 'placement' && key !== 'first_seq');
  return {
    ...(Object.fromEntries(kept) as StreamDocument),
    ...(replicas !== undefined && { num_replicas: replicas }),
    ...(own.length > 0 && { metadata: Object.fromEntries(own) }),
  };
}

/** True if the stream can't be created as a mirror. It is then copied in one piece at the end. */
export function mustComeWhole({ mirror, ...config }: StreamDocument): boolean {
  const hasOwnWrites = config.allow_msg_counter === true || config.allow_msg_schedules === true;
  return mirror !== undefined || hasOwnWrites || hasDormantSettings(config);
}

/** A restore keeps `millrace.` keys that have no effect at the source as they are. An update would check them. */
function hasDormantSettings({ metadata = {} }: StreamDocument): boolean {
  const active = activeIn(metadata).map((name) => SETTING_PREFIX + name);
  return Object.keys(metadata).some((key) => isSettingKey(key) && !active.includes(key));
}

/**
 * False if the source removes messages when its consumers are done. It would keep them until the mirror has confirmed
 * them, which may take long while new ones arrive: the mirror would hold, and later deliver, what was done before.
 */
export function isLinkable({ retention = 'limits' }: StreamDocument): boolean {
  return retention === 'limits';
}

/** True if the stream copies messages of other streams. It is completed before them, and opened after them. */
export function takesFromOthers({ mirror, sources = [] }: StreamDocument): boolean {
  return mirror !== undefined || sources.length > 0;
}
