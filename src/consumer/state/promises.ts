/**
 * Tells which log entries of consumers have promised something to a client. A history that has only other entries, such
 * as deliveries, can be given up without a loss (raft/group/repair/fork-status.ts).
 */
import { ByteReader } from '../../base/bytes/byte-cursors.ts';
import { consumerConfigsEqual, withPause } from '../config/index.ts';
import type { ConsumerConfig } from '../types.ts';
import type { ConsumerOperation } from './operations.ts';
import { type ProgressSteps, replaySteps, SWEEP_ID } from './progress-log.ts';

/** `body`: that of a progress entry. It doesn't say which acks were confirmed, so all count. */
export function hasAcks(body: Buffer): boolean {
  const taken = new Set<keyof ProgressSteps>();
  const steps = new Proxy({} as ProgressSteps, { get: (_, step: keyof ProgressSteps) => () => taken.add(step) });
  const reader = ByteReader.strict(body);
  // The version, and the clock.
  reader.u8();
  reader.varint();
  while (!reader.isAtEnd) if (reader.varint() !== SWEEP_ID) replaySteps(ByteReader.strict(reader.sizedBytes()), steps);
  return taken.has('finish') || taken.has('finishThrough');
}

/** Readers create and delete ephemeral consumers, and workers declare their durable one at each start. */
export function changesDurable(
  operation: ConsumerOperation,
  configOf: (name: string) => ConsumerConfig | undefined,
): boolean {
  if (operation.op === 'restore' || operation.op === 'redrive') return true;
  if (operation.op === 'create') {
    const { config } = operation;
    const held = configOf(config.name);
    const isRepeated = held !== undefined && consumerConfigsEqual(held, withPause(config, held.pauseUntilUs));
    return config.durableName !== '' && !isRepeated;
  }
  const isForInactivity = operation.op === 'delete' && operation.id !== undefined;
  return !isForInactivity && (configOf(operation.name)?.durableName ?? '') !== '';
}
