/** Reads and formats the conditions in the answers of a server. */
import type { Condition } from '../base/api/condition.ts';
import type { Fact } from './output/index.ts';

/** Undefined: the server was not asked, or is too old to know. */
export function conditionsOf(info: object): readonly Condition[] | undefined {
  return (info as { readonly millrace?: { readonly conditions?: readonly Condition[] } }).millrace?.conditions;
}

export function conditionFacts(info: object): readonly Fact[] {
  return (conditionsOf(info) ?? []).map(({ code, label, advice }) => [code, `${label}. ${advice}`]);
}
