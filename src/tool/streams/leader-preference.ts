/** The options with which a user chooses the new leader of a stream, a consumer or the cluster. */
import { list, text } from '../parameters/index.ts';

export const PREFERENCE = {
  preferred: text('Name of the new leader', { placeholder: 'NAME' }),
  placementTags: list('Tags of the new leader', { placeholder: 'TAG' }),
} as const;

/** Other words for `step-down`. */
export const STEP_DOWN_ALIASES = { stepdown: 'step-down', down: 'step-down', sd: 'step-down', elect: 'step-down' };

/** Other words for the commands that change who leads, and who belongs to the cluster or to a stream. */
export const CLUSTER_ALIASES = { ...STEP_DOWN_ALIASES, 'remove-peer': 'peer-remove', pr: 'peer-remove' };

export function stepDownBody(preferred: string | undefined, tags: readonly string[] | undefined): object | undefined {
  if (preferred === undefined && tags === undefined) return undefined;
  return { placement: { ...(preferred !== undefined && { preferred }), ...(tags !== undefined && { tags }) } };
}
