/** Decides from a login's permissions whether the page offers a change. The server checks each request itself. */
import { isSubjectSubset, subjectsCollide } from '../../base/matching/subject-relations.ts';
import type { Rights } from '../shapes.ts';

/** A subject to which a change publishes, or a list of which one is enough. With wildcards: any subject that matches. */
export type Need = string | readonly string[];

export function api(operation: string): string {
  return `$JS.API.${operation}`;
}

/** The forms of the request that creates or edits a consumer: without and with its filter. */
export function savingConsumer({
  stream,
  consumer = '*',
}: {
  readonly stream: string;
  readonly consumer?: string;
}): Need {
  return ['', '.>'].map((filter) => api(`CONSUMER.CREATE.${stream}.${consumer}${filter}`));
}

export function fulfils({ allow, deny }: Rights, needs: readonly Need[]): boolean {
  const isDenied = (subject: string): boolean => deny.some((rule) => isSubjectSubset(subject, rule));
  const isAllowed = (subject: string): boolean =>
    !isDenied(subject) && allow.some((rule) => subjectsCollide(rule, subject) && !isDenied(rule));
  return needs.every((need) => [need].flat().some(isAllowed));
}
