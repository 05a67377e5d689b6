/** Estimates the memory of a requested consumer, and checks that the replicas of its stream can afford it. */
import { filterMemoryBytes } from '../../base/matching/subjects.ts';
import type { ConsumerConfig } from '../../consumer/index.ts';
import { subjectFilter } from '../../stream/index.ts';
import type { Call, StreamCall } from '../call.ts';
import { isEnlarged } from '../config-growth.ts';
import { treeBytesOf } from '../tree-bytes.ts';

/** An idle consumer on its leader, without its filters. */
const CONSUMER_BYTES = 12 * 1024;

/** About the memory of the consumer that the call describes. The body is not decoded for this. */
export function requestedBytes({ request: { body } }: Call): number {
  return CONSUMER_BYTES + body.length + treeBytesOf(body);
}

/**
 * Runs `change`, unless it needs memory of which a replica is short, or this node has no room for the list that a new
 * consumer starts with. `before` is undefined for a new consumer.
 */
export function ifMemoryAllows<T>(
  { backend, assignment, stream }: StreamCall,
  { before, after }: { readonly before: ConsumerConfig | undefined; readonly after: ConsumerConfig },
  change: () => Promise<T>,
): Promise<T> | undefined {
  const isShort = assignment.members.some((member) => backend.memory.pressureOf(member) !== 'normal');
  if (isShort && (before === undefined || isEnlarged(before, after, configBytes))) return undefined;
  if (before !== undefined || after.deliverPolicy !== 'last_per_subject') return change();
  return backend.memory.lend(
    stream.maxMatchingSubjects(subjectFilter(after.filterSubjects)) * Float64Array.BYTES_PER_ELEMENT,
    change,
  );
}

function configBytes({ filterSubjects, metadata }: ConsumerConfig): number {
  return filterMemoryBytes(filterSubjects) + JSON.stringify(metadata).length;
}
