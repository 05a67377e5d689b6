/** Reads the permissions in signed claims: `pub`, `sub` and `resp`. */
import { isObject, type JsonObject, numberIn, objectIn, textsIn } from '../../base/text/json-fields.ts';
import { NS_PER_MS } from '../../base/time/units.ts';
import { type PermissionOptions, responseOptions, type SubjectRules, withResponses } from '../../config/index.ts';

/** Undefined: the claims say nothing about permissions. */
export function permissionClaims(claims: JsonObject): PermissionOptions | undefined {
  const publish = rules(objectIn(claims, 'pub'));
  const subscribe = rules(objectIn(claims, 'sub'));
  const response = objectIn(claims, 'resp');
  const mayAnswer = isObject(claims['resp']);
  const isOpen = [publish, subscribe].every(({ allow, deny }) => allow === undefined && deny.length === 0);
  if (isOpen && !mayAnswer) return undefined;
  const settings = { max: numberIn(response, 'max'), expiresMs: numberIn(response, 'ttl') / NS_PER_MS };
  return withResponses({ publish, subscribe, responses: mayAnswer ? responseOptions(settings) : undefined });
}

/** Reads the rules for one direction. An empty list restricts nothing. */
function rules(claims: JsonObject): SubjectRules {
  const allow = textsIn(claims, 'allow');
  return { allow: allow.length === 0 ? undefined : allow, deny: textsIn(claims, 'deny') };
}
