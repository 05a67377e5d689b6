/** Parses `mappings`, by which messages published to one subject are delivered on another instead. */
import { compileSubjectTransform } from '../../base/matching/subject-transform.ts';
import type { SubjectMappingOptions } from './options.ts';
import { accountHashProblem, text, type Reader, type Reading } from '../tables/readers.ts';
import { readSection, section, set } from '../tables/section.ts';
import { kindName, type ConfigValue } from '../syntax/values.ts';

interface DestinationDraft {
  subject?: string;
  percent?: number;
  cluster?: string;
}

/** `50%`, `"50%"` or 50. */
const percent: Reader<number> = ({ value, position, problems }) => {
  const written = value.kind === 'string' ? /^(\d+(?:\.\d+)?)\s*%?$/.exec(value.value.trim())?.[1] : undefined;
  const number = value.kind === 'integer' || value.kind === 'float' ? value.value : Number(written ?? NaN);
  if (number >= 0 && number <= 100) return number;
  problems.error(position, 'Invalid weight for mapping destination: expected 0% to 100%');
  return undefined;
};

const destinationSection = section<DestinationDraft>([
  ['dest destination', set('subject', text)], // Subject to publish to instead.
  ['weight', set('percent', percent)], // Share of the messages.
  ['cluster', set('cluster', text)], // Applies only on servers of this cluster.
]);

/** Reads `mappings { SOURCE: DESTINATION | { … } | [{ … }, …] }`. */
export const mappings: Reader<readonly SubjectMappingOptions[]> = ({ name, value, position, problems }) => {
  if (value.kind !== 'map') {
    problems.error(position, `${name}: expected a map, got ${kindName(value.kind)}`);
    return undefined;
  }
  const read: SubjectMappingOptions[] = [];
  for (const entry of value.entries.values()) {
    const reading = { name: `${name}.${entry.key}`, value: entry.value, position: entry.position, problems };
    const destinations = destinationsOf(reading);
    const problem = mappingProblem(entry.key, destinations);
    if (problem === undefined) read.push({ source: entry.key, destinations });
    else problems.error(entry.position, problem);
  }
  return read;
};

/** Selects the mappings for servers in this cluster: destinations that name the cluster replace those without one. */
export function mappingsIn(
  cluster: string | undefined,
  options: readonly SubjectMappingOptions[],
): SubjectMappingOptions[] {
  return options.map(({ source, destinations }) => {
    const own = destinations.filter(
      (destination) => destination.cluster !== undefined && destination.cluster === cluster,
    );
    const general = destinations.filter((destination) => destination.cluster === undefined);
    return { source, destinations: own.length > 0 ? own : general };
  });
}

function destinationsOf(reading: Reading): SubjectMappingOptions['destinations'] {
  const { value } = reading;
  const items: readonly ConfigValue[] = value.kind === 'array' ? value.items : [value];
  return items.flatMap((item) => {
    const draft: DestinationDraft = {};
    if (item.kind === 'string') draft.subject = item.value;
    else if (item.kind === 'map') readSection(item, destinationSection, draft, reading.problems, `${reading.name}.`);
    else
      reading.problems.error(item.position, `${reading.name}: expected a subject or a map, got ${kindName(item.kind)}`);
    if (draft.subject === undefined) return [];
    return [{ subject: draft.subject, percent: draft.percent ?? 100, cluster: draft.cluster }];
  });
}

/** Returns why the mapping is invalid, in the reference server's words, or undefined if it is valid. */
export function mappingProblem(
  source: string,
  destinations: SubjectMappingOptions['destinations'],
): string | undefined {
  const hashed = accountHashProblem(source, ...destinations.map(({ subject }) => subject));
  if (hashed !== undefined) return `Error adding mapping for "${source}" : ${hashed}`;
  const totals = new Map<string | undefined, number>();
  for (const { subject, percent: share, cluster } of destinations) {
    const compiled = compileSubjectTransform(source, subject, () => 0);
    if (!compiled.ok) return `Error adding mapping for "${source}" to "${subject}" : ${compiled.reason}`;
    const total = (totals.get(cluster) ?? 0) + share;
    if (total > 100) return `Error adding mapping for "${source}" : total weight needs to be <= 100`;
    totals.set(cluster, total);
  }
  return undefined;
}
