/** Owns making consumer configurations for tests. */
import { CONSUMER_MEMBERS } from '../../src/base/config/consumer-members.ts';
import { readMembers } from '../../src/base/config/member.ts';
import type { ConsumerConfig } from '../../src/consumer/index.ts';

/** A durable pull consumer named C with explicit acks, and the server's default for every other field. */
export function consumerConfig(changes: Partial<ConsumerConfig> = {}): ConsumerConfig {
  const { filterSubject: _inRequestsOnly, ...zeros } = readMembers(CONSUMER_MEMBERS, {});
  return {
    ...zeros,
    name: 'C',
    durableName: 'C',
    ackPolicy: 'explicit',
    ackWaitMs: 30_000,
    maxDeliver: -1,
    singleFilter: false,
    maxWaiting: 512,
    maxAckPending: 1000,
    ...changes,
  };
}
