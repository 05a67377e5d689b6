/**
 * Recognises the ordered consumers of client libraries: ephemeral ones without acks, whose only reader checks the
 * consumer sequences. No field says so, and libraries differ, so this asks for the settings that all of them send.
 * Users can choose the same. So the answer may at worst cause a repeat, and callers look for a fact where there is one.
 */
import type { ConsumerConfig } from '../types.ts';

/** Undefined if no library would create an ordered consumer with this configuration. */
export function orderedKind(config: ConsumerConfig): 'pull' | 'push' | undefined {
  const { ackPolicy, durableName, direct, numReplicas, deliverSubject } = config;
  if (ackPolicy !== 'none' || durableName !== '' || direct || numReplicas !== 1) return undefined;
  if (deliverSubject === '') return config.memStorage ? 'pull' : undefined;
  // JavaScript sets no `mem_storage` here. All set `max_deliver`, but a user's reader without it would lose the repeat
  // that fills its gap after a reconnect.
  return config.flowControl && config.deliverGroup === '' ? 'push' : undefined;
}
