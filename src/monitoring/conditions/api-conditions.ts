/** Gives the JetStream API the conditions that an account may see. */
import type { ApiConditions } from '../../api/index.ts';
import { worstFirst } from '../../base/api/conditions.ts';
import type { MonitoringSources } from '../sources.ts';
import { consumerConditions } from './consumer-conditions.ts';
import { nodeConditions, sharedWith } from './node-conditions.ts';
import { streamConditions } from './stream-conditions.ts';

export function apiConditions(sources: MonitoringSources): ApiConditions {
  return {
    ofAccount: (name) =>
      nodeConditions(sources, []).filter(({ account, code }) => account === name || code === 'certificate_expiring'),
    ofStream(group) {
      const stream = sources.stream(group);
      if (stream === undefined) return [];
      const own = streamConditions(stream, stream.replica?.strandedJobs());
      return worstFirst([...own, ...sharedWith(sources, stream.account)(stream)]);
    },
    ofConsumers(group) {
      const replica = sources.stream(group)?.replica;
      const stranded = replica?.strandedJobs();
      return (info) => (replica ? consumerConditions(replica.loadOf(info), sources.nowUs(), stranded) : []);
    },
  };
}
