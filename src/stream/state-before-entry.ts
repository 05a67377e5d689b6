/** Keeps what a stream reports about itself from before the present entry, for readers that can't wait for its end. */
import type { Seq, TimestampUs } from '../base/brand.ts';
import type { LogIndex } from '../raft/index.ts';
import type { ReplicatedState } from './replicated-state.ts';
import type { NewestMessage, StreamConfig, StreamState } from './types.ts';

export class StateBeforeEntry {
  readonly config: StreamConfig;
  readonly configRevision: number;
  readonly appliedIndex: LogIndex;
  readonly summary: StreamState;
  readonly newestMirrored: NewestMessage;

  /** `previous` is that of the same state's last entry. It saves reading the first message's time from a page. */
  constructor(state: ReplicatedState, consumerCount: number, previous: StateBeforeEntry | undefined) {
    this.config = state.config;
    this.configRevision = state.configRevision;
    this.appliedIndex = state.appliedIndex;
    this.summary = state.summary(consumerCount, previous?.firstTimeIn(state));
    this.newestMirrored = newestMirrored(state);
  }

  /** The time of the first message in a later state, if that is still the same message. */
  firstTimeIn({ store }: ReplicatedState): TimestampUs | undefined {
    const { messages, firstSeq, firstTimestampUs } = this.summary;
    return messages > 0 && store.messages > 0 && firstSeq === store.firstSeq ? firstTimestampUs : undefined;
  }
}

const NO_MESSAGE: NewestMessage = { seq: 0 as Seq, timestampUs: 0 as TimestampUs };

/** See `StreamInstance.newestMirrored`. */
export function newestMirrored({ config, store }: ReplicatedState): NewestMessage {
  if (config.mirror === undefined) return NO_MESSAGE;
  const seq = store.lastLive() as Seq;
  return { seq, timestampUs: store.timeOf(seq) as TimestampUs };
}
