/** Owns the words for how close a node is to its memory limit. */

/**
 * `high`: the node refuses new subjects, message ids, consumers and streams, messages for streams in memory, and long
 * listings. `critical`: it also refuses every other message by which a stream would grow. In ascending order; other nodes
 * are told the position in this list.
 */
export const MEMORY_PRESSURES = ['normal', 'high', 'critical'] as const;
export type MemoryPressure = (typeof MEMORY_PRESSURES)[number];

export function higherPressure(a: MemoryPressure, b: MemoryPressure): MemoryPressure {
  return MEMORY_PRESSURES.indexOf(a) > MEMORY_PRESSURES.indexOf(b) ? a : b;
}
