/** Adds conditions to the info of an account, a stream or a consumer. Programs poll these, so only on request. */
import type { Condition } from '../base/api/condition.ts';
import { CONDITIONS_HEADER } from '../base/api/conditions.ts';
import { headerValue } from '../base/headers/header-block.ts';
import type { Call } from './call.ts';

export function asksForConditions({ request }: Call): boolean {
  return headerValue(request.headers, CONDITIONS_HEADER) !== undefined;
}

/** `conditions` is false if the caller has not asked for them. */
export function withConditions(info: object, conditions: readonly Condition[] | false): object {
  if (conditions === false) return info;
  return { ...info, millrace: { ...(info as { readonly millrace?: object }).millrace, conditions } };
}
