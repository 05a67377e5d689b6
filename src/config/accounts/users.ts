/** Parses `users`: their names, secrets and permissions, and the types of connections that they may use. */
import { isNkey } from '../../base/logins/nkey.ts';
import { CONNECTION_TYPES, type ConnectionType, type UserOptions } from './options.ts';
import type { Problems } from '../tables/problems.ts';
import { permissions } from './permissions.ts';
import { secret, text, texts, type Reader, type Reading } from '../tables/readers.ts';
import { readSection, section, set, unsupported, type Draft } from '../tables/section.ts';
import { kindName, type ConfigMap } from '../syntax/values.ts';

const connectionTypes: Reader<readonly ConnectionType[]> = (reading) => {
  const written = texts(reading)?.map((type) => type.toUpperCase()) ?? [];
  const unknown = written.filter((type) => !(CONNECTION_TYPES as readonly string[]).includes(type));
  if (unknown.length > 0) {
    reading.problems.error(reading.position, `invalid connection types ${JSON.stringify(unknown)}`);
  }
  return written as ConnectionType[];
};

type UserDraft = Draft<UserOptions> & { nkey?: string };

const userSection = section<UserDraft>([
  ['user username', set('user', text)], // Name of the user.
  // Without this key a user needs no password, and its name only chooses the account.
  ['pass password', set('password', secret)], // Plain, or a bcrypt hash.
  ['permissions permission authorization', set('permissions', permissions)], // See [`permissions`](#permissions).
  /** Such as `["STANDARD", "WEBSOCKET"]`. */
  ['allowed_connection_types connection_types clients', set('connectionTypes', connectionTypes)],
  ['nkey', set('nkey', text)], // Public key, instead of name and password.
  ['proxy_required', unsupported()],
]);

export function users(into: UserOptions[], { name, value, position, problems }: Reading): void {
  if (value.kind !== 'array') {
    problems.error(position, `${name}: expected an array of users, got ${kindName(value.kind)}`);
    return;
  }
  for (const item of value.items) {
    if (item.kind !== 'map') {
      problems.error(item.position, `${name}: expected a map, got ${kindName(item.kind)}`);
      continue;
    }
    const user = readUser(item, name, problems);
    if (user !== undefined) into.push(user);
  }
}

/** Returns undefined if a problem was reported. */
function readUser(item: ConfigMap, name: string, problems: Problems): UserOptions | undefined {
  const draft: UserDraft = {};
  readSection(item, userSection, draft, problems, `${name}.`);
  const { nkey, user, password, ...rights } = draft;
  if (nkey === undefined) {
    if (user !== undefined && user !== '') return { ...rights, user, password: password ?? '' };
    problems.error(item.position, 'user entry requires a user name');
  } else if (!isNkey('user', nkey)) {
    problems.error(item.position, 'Not a valid public nkey for a user');
  } else if (user !== undefined || password !== undefined) {
    problems.error(item.position, 'Nkey users do not take usernames or passwords');
  } else {
    return { ...rights, user: nkey, isNkey: true, password: '' };
  }
  return undefined;
}
