/**
 * Fills in the templates in the permissions of a signing key's scope. `{{name()}}`, `{{tag(region)}}` and so on stand
 * for values from the claims of the user or of its account. If a tag has several values, each one makes a subject of
 * its own.
 */
import { isValidSubject } from '../../base/matching/subjects.ts';
import type { PermissionOptions } from '../../config/index.ts';

export interface Named {
  readonly name: string;
  readonly key: string;
  /** Tags as `key:value`, in lower case. */
  readonly tags: readonly string[];
}

const TEMPLATE = /\{\{([^{}]*)\}\}/g;
/** The most subjects that one entry may make. */
const MAX_SUBJECTS = 4096;

/**
 * Fills in the templates. Undefined: a denied subject can't be made, and without it the user would be allowed too much.
 */
export function fillTemplates(options: PermissionOptions, user: Named, account: Named): PermissionOptions | undefined {
  const valuesOf = (expression: string): readonly string[] | undefined => values(expression, user, account);
  const direction = ({ allow, deny }: PermissionOptions['publish']): PermissionOptions['publish'] | undefined => {
    const allowed = allow?.map((entry) => subjects(entry, valuesOf));
    const denied = deny.map((entry) => subjects(entry, valuesOf));
    if (allowed?.includes(undefined) === true || denied.some((made) => made === undefined || made.length === 0)) {
      return undefined;
    }
    const left = allowed?.flatMap((made) => made ?? []);
    // An empty list would allow everything, so everything is denied instead.
    const nothing = allow !== undefined && allow.length > 0 && left?.length === 0;
    return { allow: left, deny: [...denied.flatMap((made) => made ?? []), ...(nothing ? ['>'] : [])] };
  };
  const publish = direction(options.publish);
  const subscribe = direction(options.subscribe);
  return publish && subscribe && { publish, subscribe, responses: options.responses };
}

/**
 * Returns one subject for each combination of values, without invalid ones. Undefined: there is no such template, or
 * there are too many subjects.
 */
function subjects(
  entry: string,
  valuesOf: (expression: string) => readonly string[] | undefined,
): readonly string[] | undefined {
  let made = [entry];
  for (const [template, expression = ''] of entry.matchAll(TEMPLATE)) {
    const found = valuesOf(expression.trim());
    if (found === undefined || made.length * found.length > MAX_SUBJECTS) return undefined;
    // A function, because `replace` would treat `$` in a plain string as a pattern.
    made = made.flatMap((subject) => found.map((value) => subject.replace(template, () => value)));
  }
  return made.filter((subject) => subject.split(' ').every(isValidSubject));
}

function values(expression: string, user: Named, account: Named): readonly string[] | undefined {
  const [, operator = '', argument = ''] = /^([a-z-]+)\(\s*([^()]*?)\s*\)$/.exec(expression.toLowerCase()) ?? [];
  const tagged = ({ tags }: Named): readonly string[] =>
    tags.filter((tag) => tag.startsWith(`${argument}:`)).map((tag) => tag.slice(argument.length + 1));
  switch (operator) {
    case 'name':
      return [user.name];
    case 'subject':
      return [user.key];
    case 'tag':
      return tagged(user);
    case 'account-name':
      return [account.name];
    case 'account-subject':
      return [account.key];
    case 'account-tag':
      return tagged(account);
    default:
      return undefined;
  }
}
