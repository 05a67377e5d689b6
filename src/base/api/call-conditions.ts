/**
 * The headers that make an API call about a stream conditional on the state that its sender saw. With them, the second
 * of two overlapping commands can't undo the first. Other servers ignore them.
 */

/** The stream's creation time. A stream of that name with another one counts as not found. */
export const IF_CREATED_HEADER = 'Millrace-If-Created';
/** The `descriptionToken` of the consumer to create, update or delete. With another one, it counts as not found. */
export const IF_DESCRIPTION_HEADER = 'Millrace-If-Description';
/** The stream must be a mirror. One that has become a normal stream answers as to a restore: its name is in use. */
export const IF_MIRROR_HEADER = 'Millrace-If-Mirror';

/** Empty for a missing consumer or description, and for any but a single word, which a header might not carry. */
export function descriptionToken(description = ''): string {
  return /^\w*$/.test(description) ? description : '';
}
