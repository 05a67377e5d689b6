/**
 * Owns the status for a pull request that no leader took. It is "no responders", and says what was left of a request
 * that has waited. With these counts a client pulls again at once, where it would otherwise wait for heartbeats that
 * never come. A request that has not waited gets none, or its client would pull without end.
 */
import type { Unfilled } from '../../../consumer/index.ts';
import { noRespondersStatus } from '../../../protocol/index.ts';

export function noLeaderStatus(subject: string, unfilled: Unfilled | undefined): Buffer {
  const counts = unfilled && `Nats-Pending-Messages: ${unfilled.messages}\r\nNats-Pending-Bytes: ${unfilled.bytes}\r\n`;
  return noRespondersStatus(subject, counts);
}
