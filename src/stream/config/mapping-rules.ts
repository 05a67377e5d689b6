/** Validates a stream's subject mappings: its transform and its republish setting. */
import {
  invalidStreamConfig,
  streamTransformInvalid,
  streamTransformSourceInvalid,
  type ApiError,
} from '../../base/api/api-errors.ts';
import { compileSubjectTransform } from '../../base/matching/subject-transform.ts';
import { isValidSubject, subjectsCollide } from '../../base/matching/subjects.ts';
import type { StreamConfig, SubjectMapping } from '../types.ts';

/** Random source for checks: a mapping that is only checked needs no random numbers. */
const NO_CHANCE = (): number => 0;

/**
 * Why the mapping is invalid, in the reference server's words. A mapping without destination changes nothing and is
 * valid.
 */
export function mappingError({ src, dest }: SubjectMapping): string | undefined {
  if (dest === '') return undefined;
  const result = compileSubjectTransform(src, dest, NO_CHANCE);
  return result.ok ? undefined : result.reason;
}

export function checkTransform({ subjectTransform }: Pick<StreamConfig, 'subjectTransform'>): ApiError | undefined {
  if (subjectTransform === undefined) return undefined;
  const { src } = subjectTransform;
  if (src !== '' && !isValidSubject(src)) return streamTransformSourceInvalid(`invalid subject ${src}`);
  const reason = mappingError(subjectTransform);
  return reason === undefined ? undefined : streamTransformInvalid(reason);
}

/**
 * Returns the republish setting that `>` to `>` stands for on a stream that transforms its only subject: every message
 * under its new subject. Undefined for all other settings.
 */
export function impliedRepublish({
  republish,
  subjects,
  subjectTransform,
}: Pick<StreamConfig, 'republish' | 'subjects' | 'subjectTransform'>): StreamConfig['republish'] {
  if (republish?.dest !== '>' || (republish.src || '>') !== '>' || subjectTransform === undefined) return undefined;
  const { src, dest } = subjectTransform;
  return subjects.length === 1 && subjects[0] === src ? { ...republish, src: dest, dest } : undefined;
}

export function checkRepublish({
  republish,
  subjects,
}: Pick<StreamConfig, 'republish' | 'subjects'>): ApiError | undefined {
  if (republish === undefined) return undefined;
  const { src, dest } = republish;
  if (subjects.some((subject) => subjectsCollide(subject, dest))) {
    return invalidStreamConfig('stream configuration for republish destination forms a cycle');
  }
  return mappingError(republish) === undefined
    ? undefined
    : invalidStreamConfig(
        `stream configuration for republish with transform from '${src || '>'}' to '${dest}' not valid`,
      );
}
