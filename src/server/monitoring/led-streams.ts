/** Owns the interface through which the console and its history read single streams that this node leads. */
import type { Termination } from '../../console/shapes.ts';
import type { ConsumerInspection, ConsumerProgress } from '../../consumer/index.ts';
import type { StreamSummary } from '../jetstream/stream-summary.ts';
import type { WireObject } from './sources.ts';

export interface LedStreams {
  /** Yields undefined for each replica that follows, so that the caller can bound its work. */
  all(): Iterable<LedStream | undefined>;
  /** Undefined: there is no such stream, or this node does not lead it. */
  find(account: string, name: string): LedStream | undefined;
}

export interface LedStream extends Pick<StreamSummary, 'account' | 'name' | 'lastSeq' | 'messages' | 'activeUs'> {
  /** Returns the stream as in `STREAM.INFO`. */
  info(): WireObject;
  /** Returns the progress of all consumers, or of the one named. */
  progress(consumer?: string): Iterable<ConsumerProgress>;
  /** Returns a consumer as in `CONSUMER.INFO`, and lists of at most `limit` elements. Undefined: there is none. */
  inspect(consumer: string, limit: number): InspectedConsumer | undefined;
}

export interface InspectedConsumer extends ConsumerInspection {
  readonly info: WireObject;
  readonly termination: Termination;
}
