/** The options that give a user roles and single rules, and the command `auth permissions`, which prints the result. */
import { command } from '../command.ts';
import type { CommonOptions } from '../connection/index.ts';
import { UsageError } from '../failure.ts';
import { checkName, list, nameArgument, nonEmpty, type Input } from '../parameters/index.ts';
import { LOCAL_API, ROLES } from './roles.ts';

type RoleName = keyof typeof ROLES;

const ROLE_NAMES = Object.keys(ROLES) as RoleName[];
const rule = (help: string, placeholder = 'SUBJECT') => nonEmpty(list(help, { placeholder }));
const roleOptions = ROLE_NAMES.map((role) => [role, rule(ROLES[role].help, ROLES[role].placeholder)]);

export const USER_RIGHTS = {
  name: nameArgument('USER', 'Name of the user'),
  ...(Object.fromEntries(roleOptions) as Record<RoleName, ReturnType<typeof rule>>),
  allowPub: rule('Subjects that it may publish to'),
  allowSub: rule('Subjects that it may listen on'),
  denyPub: rule('Subjects that it may not publish to'),
  denySub: rule('Subjects that it may not listen on'),
};

/**
 * `inboxPrefix` is undefined for a user without roles. Only the command line counts: the inbox prefix or domain of a
 * saved context belongs to the administrator. @throws {UsageError}
 */
export function permissionsOf(input: Input<typeof USER_RIGHTS>, options: CommonOptions) {
  const domainApi = options.domain === undefined ? LOCAL_API : `$JS.${checkName(options.domain)}.API`;
  const api = literal(options.jsApiPrefix ?? domainApi);
  const granted = ROLE_NAMES.flatMap(
    (role) => input[role]?.flatMap((target) => ROLES[role].subjects(target, api)) ?? [],
  );
  // Answers and deliveries arrive in inboxes, so users with the same prefix can read each other's.
  const inboxPrefix = granted.length > 0 ? literal(options.inboxPrefix ?? `_INBOX_${input.name}`) : undefined;
  const inboxes = inboxPrefix === undefined ? [] : [`${inboxPrefix}.>`];
  return {
    inboxPrefix,
    publish: rules([...granted, ...(input.allowPub ?? [])], input.denyPub),
    subscribe: rules([...inboxes, ...(input.allowSub ?? [])], input.denySub),
  };
}

/** Returns a prefix without its final dot. @throws {UsageError} if it has a wildcard or an empty token */
function literal(prefix: string): string {
  return prefix.replace(/\.$/, '').split('.').map(checkName).join('.');
}

function rules(allow: readonly string[], deny: readonly string[] | undefined): { allow?: string[]; deny?: string[] } {
  return { ...(allow.length > 0 && { allow: [...new Set(allow)] }), ...(deny !== undefined && { deny: [...deny] }) };
}

export const PERMISSIONS = command({
  summary: 'Print the permissions of roles, for a user in the configuration',
  details:
    "The user's clients must connect with the inbox prefix _INBOX_USER, or the one in --inbox-prefix. If they name a domain, give --domain. A reader can also edit the consumers of its stream, and pull from them.",
  parameters: USER_RIGHTS,
  examples: ['auth permissions shop --publisher "orders.>"', 'auth permissions packer --worker ORDERS.pack'],
  run: async (input, context) => {
    const { inboxPrefix, ...permissions } = permissionsOf(input, context.options);
    if (inboxPrefix === undefined) throw new UsageError('give at least one role, such as --worker STREAM.CONSUMER');
    const lists = Object.entries(permissions).map(
      ([direction, both]) => `  ${direction} {\n${Object.entries(both).map(listText).join('')}  }\n`,
    );
    await context.output.document(
      { inbox_prefix: inboxPrefix, permissions },
      () => `# Clients of ${input.name} must set the inbox prefix ${inboxPrefix}\npermissions {\n${lists.join('')}}\n`,
    );
  },
});

function listText([key, subjects]: [string, readonly string[]]): string {
  return `    ${key}: [\n${subjects.map((subject) => `      ${JSON.stringify(subject)}\n`).join('')}    ]\n`;
}
