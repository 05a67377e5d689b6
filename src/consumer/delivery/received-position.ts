/**
 * Owns continuing an ordered consumer after the last message that its client has received. A failed leader has not
 * recorded its last deliveries. If the next one repeated them, the client would replace the consumer, and the JavaScript
 * client then waits for half a minute, because it still counts on its former pull requests.
 */
import type { Seq } from '../../base/brand.ts';
import type { CoreEnvironment } from '../core/environment.ts';
import type { Ledger } from '../state/ledger.ts';
import type { ReceivedPosition } from '../types.ts';
import type { MessageSource } from './message-source.ts';

/** Counts the deliveries up to `received` as made, if the consumer is ephemeral, has no acks, and is behind that. */
export function continueAfter(
  received: ReceivedPosition,
  { ledger, source, stream }: { ledger: Ledger; source: MessageSource; stream: CoreEnvironment['stream'] },
): void {
  const { config, deliveredConsumerSeq, deliveredStreamSeq } = ledger.state;
  if (config.ackPolicy !== 'none' || config.durableName !== '' || stream.config.retention !== 'limits') return;
  if (received.consumerSeq <= deliveredConsumerSeq || received.seq <= deliveredStreamSeq) return;
  // A memory stream that has started again has other messages under the same sequences.
  if (stream.timeOf(received.seq as Seq) !== received.timeUs || !source.skipThrough(received.seq)) return;
  ledger.skipReserved(received.consumerSeq - deliveredConsumerSeq, received.seq);
}
