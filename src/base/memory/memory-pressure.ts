/**
 * The levels of memory pressure, which say how close a node is to its memory limit, and the interface through which its
 * parts ask for the current one.
 */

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

/** Bytes of the whole process, and of the JavaScript heap. Each has a limit that ends the process. */
export interface MemoryAmounts {
  readonly process: number;
  readonly heap: number;
}

/** The measured memory of this node (node/memory/memory-guard.ts). */
export interface NodeMemory {
  readonly pressure: MemoryPressure;
  readonly limits: MemoryAmounts;
  used(): MemoryAmounts;
  /** `listener` is called when `pressure` has changed. */
  onChange(listener: () => void): void;
  /**
   * Runs `task`, which needs about `bytes`, of which `heapBytes` are on the heap. Returns undefined instead if the
   * pressure isn't normal, or if the tasks in progress could together make it critical.
   */
  lend<T>(bytes: number, task: () => Promise<T>, heapBytes?: number): Promise<T> | undefined;
}
