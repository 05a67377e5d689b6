/** Owns the stream's subject transform, which changes the subject of each new message before any other check. */
import { compileSubjectTransform, type SubjectTransform } from '../../base/matching/subject-transform.ts';
import type { MessageDraft } from '../messages/message-draft.ts';
import type { MessageRewriter } from './message-rewriter.ts';
import type { SubjectMapping } from '../types.ts';

/** Compiles a valid mapping; undefined if it changes nothing. */
export function transformOf(mapping: SubjectMapping | undefined, random: () => number): SubjectTransform | undefined {
  if (mapping === undefined || mapping.dest === '') return undefined;
  const compiled = compileSubjectTransform(mapping.src, mapping.dest, random);
  return compiled.ok ? compiled.transform : undefined;
}

export class SubjectRewriter implements MessageRewriter {
  readonly #transform: SubjectTransform;

  constructor(transform: SubjectTransform) {
    this.#transform = transform;
  }

  rewrite(message: MessageDraft): undefined {
    const { subject } = message;
    const length = this.#transform.apply(subject, 0, subject.length);
    if (length >= 0) message.subject = Buffer.from(this.#transform.output.subarray(0, length));
  }
}
