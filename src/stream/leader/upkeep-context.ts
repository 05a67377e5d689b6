/** The interface through which a stream's background tasks, such as expiry, read its state and propose log entries. */
import type { Logger } from '../../base/logger.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { LoggedOperation } from '../entries/operation-applier.ts';
import type { ProducedMessage } from '../entries/produced-batch.ts';
import type { DiskGate } from '../../storage/index.ts';
import type { EntryGate } from '../entry-gate.ts';
import type { MessageReader } from '../records/message-reader.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import type { StreamClock } from '../stream-clock.ts';

export interface UpkeepContext {
  readonly state: ReplicatedState;
  /** A task searches `state` only while this is open. */
  readonly entryGate: EntryGate;
  /** A timer that would search old messages waits while this is closed. */
  readonly diskGate: DiskGate;
  readonly runtime: Runtime;
  readonly clock: StreamClock;
  readonly logger: Logger;
  readonly reader: MessageReader;
  /** See `LedConsumers.expiryGuard`. */
  readonly expiryGuard: () => ((seq: number) => boolean) | undefined;
  /** `execute` and `produce` propose an entry, and resolve when it is applied. They reject once the term is over. */
  readonly execute: (operation: LoggedOperation) => Promise<unknown>;
  readonly produce: (batch: readonly ProducedMessage[]) => Promise<unknown>;
  /** Like `produce`, for a batch without messages, which only advances the log's clock. */
  readonly passTime: () => Promise<unknown>;
}
