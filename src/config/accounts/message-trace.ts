/**
 * Parses an account's `msg_trace`: the destination of traces that a message's `traceparent` asks for, and the
 * percentage of messages that are traced.
 */
import { isLiteralSubject } from '../../base/matching/subjects.ts';
import type { AccountTraceOptions } from './options.ts';
import { text, type Reader } from '../tables/readers.ts';
import { readSection, section, set, type Draft } from '../tables/section.ts';

const PERCENT = /^(-?\d+)%?$/;

const destination: Reader<string> = (reading) => {
  const subject = text(reading);
  if (subject === undefined || isLiteralSubject(subject)) return subject;
  reading.problems.error(reading.position, `Trace destination "${subject}" is not valid`);
  return undefined;
};

const sampling: Reader<number> = ({ value, position, problems }) => {
  const written = value.kind === 'string' || value.kind === 'integer' ? String(value.value) : '';
  const match = PERCENT.exec(written);
  const percent = Number(match?.[1]);
  if (match === null) problems.error(position, `Invalid trace destination sampling value "${written}"`);
  else if (percent >= 1 && percent <= 100) return percent;
  else problems.error(position, `Trace destination sampling value ${percent} is invalid, needs to be [1..100]`);
  return undefined;
};

const traceSection = section<Draft<AccountTraceOptions>>([
  ['dest', set('destination', destination)], // Subject.
  ['sampling', set('sampling', sampling)], // Share of those messages to trace.
]);

/** Reads a subject, or a map with `dest` and `sampling`. */
export const accountTrace: Reader<AccountTraceOptions> = (reading) => {
  const { name, value, position, problems } = reading;
  if (value.kind !== 'map') {
    const subject = destination(reading);
    return subject === undefined ? undefined : { destination: subject, sampling: 100 };
  }
  const draft: Draft<AccountTraceOptions> = {};
  readSection(value, traceSection, draft, problems, `${name}.`);
  if (draft.destination !== undefined) return { destination: draft.destination, sampling: draft.sampling ?? 100 };
  if (draft.sampling !== undefined) problems.error(position, 'Trace destination sampling without a destination');
  return undefined;
};
