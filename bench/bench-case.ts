/** Describes one case of the benchmark `throughput`: the stream that it needs, and how the load generator is called. */
import type { StreamConfig } from 'nats';

/** A consumer's configuration, as clients send it. */
export type ConsumerRequest = Readonly<Record<string, unknown>> & { readonly name: string };

export interface BenchCase {
  readonly name: string;
  readonly nodes: 1 | 3;
  /** Messages at SCALE=1. */
  readonly count: number;
  /** Undefined: core messages only. */
  readonly stream?: Partial<StreamConfig>;
  readonly consumers?: readonly ConsumerRequest[];
  readonly at?: 'leader' | 'follower' | 'webSocket';
  /** The quantity in the table; rates by default. */
  readonly shows?: 'latency';
  /**
   * Arguments of the load generator without the port; the last command's figures count. `OTHER_NODE` becomes the port of
   * another node.
   */
  commands(count: string): string[][];
}

export const OTHER_NODE = 'other-node';
/** A command, with the name of a stream, that the JavaScript client runs in place of the load generator. */
export const ORDERED_READER = 'ordered';
