/** Parses `latency` of an exported service: which requests are measured, and the subject of the results. */
import { isLiteralSubject, isSubjectSubset } from '../../base/matching/subjects.ts';
import type { ServiceLatency, ServiceResponse } from '../accounts/options.ts';
import { text, type Reader } from '../tables/readers.ts';
import { type Draft, readMap, section, set } from '../tables/section.ts';
import { kindName } from '../syntax/values.ts';

const PERCENT = /^(-?\d+)%?$/;
const BAD_SAMPLING = 'bad sampling percentage, should be 1-100';

const isPercentage = (value: number): boolean => value >= 1 && value <= 100;

const sampling: Reader<ServiceLatency['sampling']> = ({ value, position, problems }) => {
  const written = value.kind === 'string' || value.kind === 'integer' ? String(value.value) : kindName(value.kind);
  if (written.trim().toLowerCase() === 'headers') return 'headers';
  const percent = Number(PERCENT.exec(written)?.[1]);
  if (isPercentage(percent)) return percent;
  problems.error(position, Number.isNaN(percent) ? `Failed to parse latency sample: ${written}` : BAD_SAMPLING);
  return undefined;
};

const latencySection = section<Draft<ServiceLatency>>([
  ['subject', set('subject', text)], // Subject of the results, in the exporting account.
  /** Percentage of requests, or `headers` for those that a tracing system has chosen. */
  ['sampling', set('sampling', sampling)],
]);

/** Reads a subject, or a map with `subject` and `sampling`. */
export const serviceLatency: Reader<ServiceLatency> = (reading) => {
  const { value, position, problems } = reading;
  if (value.kind === 'string') return { subject: value.value, sampling: 100 };
  if (value.kind !== 'map') {
    problems.error(position, `Expected latency entry to be a map/struct or string, got ${kindName(value.kind)}`);
    return undefined;
  }
  const draft = readMap(latencySection, {}, reading);
  if (draft.subject !== undefined) return { subject: draft.subject, sampling: draft.sampling ?? 100 };
  problems.error(position, 'Latency subject required, but missing');
  return undefined;
};

/** Returns why the requests of an export can't be measured. `services`: the subjects of all that its account exports. */
export function latencyProblem(
  latency: ServiceLatency,
  { type }: ServiceResponse,
  services: readonly string[],
): string | undefined {
  if (latency.sampling !== 'headers' && !isPercentage(latency.sampling)) return BAD_SAMPLING;
  const isRequest = services.some((subject) => isSubjectSubset(latency.subject, subject));
  if (!isLiteralSubject(latency.subject) || isRequest) return 'invalid publish subject';
  return type === 'singleton' ? undefined : 'bad service response type';
}
