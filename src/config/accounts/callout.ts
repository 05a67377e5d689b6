/** Parses `auth_callout`, the settings of the external service that authenticates clients. */
import { isNkey } from '../../base/logins/nkey.ts';
import type { CalloutOptions, PermissionOptions } from './options.ts';
import { text, texts, type Reader } from '../tables/readers.ts';
import { readSection, section, set } from '../tables/section.ts';
import { kindName } from '../syntax/values.ts';

/** Subject of the server's requests to the service. */
export const CALLOUT_SUBJECT = '$SYS.REQ.USER.AUTH';

type Draft = { -readonly [K in keyof CalloutOptions]?: CalloutOptions[K] };

const calloutSection = section<Draft>([
  ['issuer', set('issuer', text)], // Public key of the account that signs the answers.
  ['account acc', set('account', text)], // Account in which the service listens.
  ['auth_users users', set('users', texts)], // Users that log in without the service, such as the service itself.
  ['xkey key', set('xkey', text)], // Public curve key that encrypts requests.
  ['allowed_accounts', set('allowedAccounts', texts)], // Accounts that clients may be put into.
]);

export const callout: Reader<CalloutOptions> = ({ name, value, position, problems }) => {
  if (value.kind !== 'map') {
    problems.error(position, `Expected authorization callout to be a map, got ${kindName(value.kind)}`);
    return undefined;
  }
  const draft: Draft = {};
  readSection(value, calloutSection, draft, problems, `${name}.`);
  const { issuer, users = [], account = '$G', xkey, allowedAccounts = [] } = draft;
  if (issuer === undefined) {
    problems.error(position, 'Authorization callouts require an issuer to be specified');
    return undefined;
  }
  if (!isNkey('account', issuer)) {
    problems.error(position, `Expected callout user to be a valid public account nkey, got "${issuer}"`);
  }
  if (xkey !== undefined && !isNkey('curve', xkey)) {
    problems.error(position, `Expected callout xkey to be a valid public xkey, got "${xkey}"`);
  }
  if (users.length === 0) problems.error(position, 'Authorization callouts require authorized users to be specified');
  return { issuer, users, account, xkey, allowedAccounts };
};

/**
 * Returns the permissions of a user in the service's account. It may send no requests to the service, which would sign
 * claims for it as it does for a server.
 */
export function withoutCalloutRequests(permissions: PermissionOptions | undefined): PermissionOptions {
  const anything = { allow: undefined, deny: [] };
  const { publish = anything, subscribe = anything, responses } = permissions ?? {};
  return { publish: { ...publish, deny: [...new Set([...publish.deny, CALLOUT_SUBJECT])] }, subscribe, responses };
}
