/** Owns the settings of a stream in its metadata: `millrace.reads` and `millrace.accept_dead_letters`. */
import { invalidStreamConfig } from '../../base/api-errors.ts';
import { SettingKeys, type Features, type HeldSettings } from '../../base/setting-keys.ts';
import type { StreamConfig } from '../types.ts';
import type { StreamConfigResult } from './config.ts';

const READS = 'reads';
const ACCEPT_DEAD_LETTERS = 'accept_dead_letters';
const FEATURES: Features = [[ACCEPT_DEAD_LETTERS], [READS]];

/** Adds the settings that the metadata of a normalised configuration asks for, or refuses them. */
export function withStreamSettings(
  config: StreamConfig,
  held: HeldSettings,
  rulesAreKnown: () => boolean,
): StreamConfigResult {
  const keys = new SettingKeys(config.metadata, FEATURES, held, rulesAreKnown);
  const linearizable = keys.read(READS, 'linearizable', (text) => text === 'linearizable' || undefined) ?? false;
  const accepts = keys.read(ACCEPT_DEAD_LETTERS, 'true or false', parseBoolean) ?? false;
  if (linearizable && config.mirror !== undefined) {
    keys.refuse(READS, 'is not allowed on a mirror, which lags behind its origin');
  }
  if (accepts && config.subjects.length === 0) keys.refuse(ACCEPT_DEAD_LETTERS, 'requires a stream with subjects');
  if (accepts && config.allowMsgCounter) keys.refuse(ACCEPT_DEAD_LETTERS, 'is not allowed on a counter stream');
  if (accepts && config.duplicateWindowMs === 0) keys.refuse(ACCEPT_DEAD_LETTERS, 'requires a duplicate window');
  if (keys.problem !== undefined) return { ok: false, error: invalidStreamConfig(keys.problem) };
  return {
    ok: true,
    config: {
      ...config,
      ...(linearizable && { linearizableReads: true }),
      ...(accepts && { acceptsDeadLetters: true }),
    },
  };
}

function parseBoolean(text: string): boolean | undefined {
  return text === 'true' || text === 'false' ? text === 'true' : undefined;
}

/** The stream's metadata and the features in force. */
export function streamSettingsOf({ metadata, acceptsDeadLetters, linearizableReads }: StreamConfig): HeldSettings {
  const active: string[] = [];
  if (acceptsDeadLetters === true) active.push(ACCEPT_DEAD_LETTERS);
  if (linearizableReads === true) active.push(READS);
  return { metadata, active };
}
