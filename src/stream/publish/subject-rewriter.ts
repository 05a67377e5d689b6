/** Applies the stream's subject transform to each new message, before any other check. */
import { compileSubjectTransform, type SubjectTransform } from '../../base/matching/subject-transform.ts';
import type { MessageDraft } from '../messages/message-draft.ts';
import type { MessageView } from '../messages/message-format.ts';
import type { SubjectIndex } from '../store/subject-index.ts';
import type { MessageRewriter } from './message-rewriter.ts';
import type { SubjectMapping } from '../types.ts';

/** Compiles a valid mapping; undefined if it changes nothing. */
export function transformOf(mapping: SubjectMapping | undefined, random: () => number): SubjectTransform | undefined {
  if (mapping === undefined || mapping.dest === '') return undefined;
  const compiled = compileSubjectTransform(mapping.src, mapping.dest, random);
  return compiled.ok ? compiled.transform : undefined;
}

/** Returns `subject` itself if the transform doesn't apply to it. */
export function transformed(subject: Buffer, transform: SubjectTransform | undefined): Buffer {
  const length = transform?.apply(subject, 0, subject.length) ?? -1;
  return length < 0 ? subject : Buffer.from(transform!.output.subarray(0, length));
}

/** Returns a function that finds the id of the subject that a publish will get. It is negative if that subject is new. */
export function subjectFinder(
  subjects: SubjectIndex,
  mapping: SubjectMapping | undefined,
): (message: MessageView) => number {
  const transform = transformOf(mapping, () => 0);
  return ({ buffer, subjectStart, headersStart }) => {
    const length = transform?.apply(buffer, subjectStart, headersStart) ?? -1;
    return length < 0 ? subjects.find(buffer, subjectStart, headersStart) : subjects.find(transform!.output, 0, length);
  };
}

export class SubjectRewriter implements MessageRewriter {
  readonly #transform: SubjectTransform;

  constructor(transform: SubjectTransform) {
    this.#transform = transform;
  }

  rewrite(message: MessageDraft): undefined {
    const subject = transformed(message.subject, this.#transform);
    if (subject !== message.subject) message.subject = subject;
  }
}
