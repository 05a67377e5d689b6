/** Decides a login when the configuration has `auth_callout`. */
import { textIn } from '../../base/text/json-fields.ts';
import type { Claims } from '../../base/logins/nats-jwt.ts';
import { type AccountClaims, admit } from '../claims/index.ts';
import type { AccountOptions, CalloutOptions } from '../../config/index.ts';
import { type Decision, refused, type Refused } from './decision.ts';
import type { CalloutAnswer, Proofs } from './proofs.ts';
import { type LoginRules, isDelegated } from './rules.ts';

/** `loginName`: the user's name if the service gives it none. */
export function decideByCallout(
  rules: LoginRules & { readonly callout: CalloutOptions },
  { answer, host, connectionType }: Pick<Proofs, 'answer' | 'host' | 'connectionType'>,
  { nowMs, loginName }: { readonly nowMs: number; readonly loginName: string },
): Decision {
  const { callout, systemAccount, timeoutMs } = rules;
  const { issuer, xkey } = callout;
  if (answer === undefined)
    return { kind: 'needsCallout', settings: { account: callout.account, issuer, xkey, timeoutMs } };
  if (answer.kind !== 'user') return withoutUser(answer);
  const { claims } = answer;
  const account = rules.accounts.get(claims.audience);
  if (claims.issuer !== issuer) return refused('Wrong issuer for auth callout response');
  if (textIn(claims.nats, 'issuer_account') !== '') return refused('the user names an issuer account');
  if (account === undefined) return refused('No valid account for auth callout response: account missing');
  if (!isDelegated(account.name, callout)) return refused('the user is for an account that is not allowed');
  const login = { claims, jwt: undefined, host, connectionType, name: claims.name || loginName };
  const admission = admit(login, asClaimed(account, claims, callout), {
    strictSigningKeys: false,
    systemAccount,
    nowMs,
  });
  if (admission.kind === 'refused') return refused(`the user may not connect: ${admission.why}`);
  return { kind: 'accepted', identity: admission.identity };
}

export function withoutUser(answer: Exclude<CalloutAnswer, { kind: 'user' }>): Refused {
  // The service may still be starting.
  return answer.kind === 'silence' ? refused('the service did not answer in time', 'undecided') : refused(answer.why);
}

/** Describes an account of the configuration like one with signed claims, for which the service may sign users. */
function asClaimed(settings: AccountOptions, user: Claims, callout: CalloutOptions): AccountClaims {
  return {
    key: settings.name,
    jwt: '',
    claims: { ...user, kind: 'account', expiresAt: 0, notBefore: 0 },
    // In the configuration, a limit of 0 subscriptions means none.
    settings: { ...settings, maxSubscriptions: settings.maxSubscriptions || -1 },
    isConfigured: true,
    signers: new Map([[user.issuer, undefined]]),
    revocations: {},
    disallowsBearers: false,
    defaultPermissions: undefined,
    callout: settings.name === callout.account ? callout : undefined,
    tags: [],
    activations: new Map(),
  };
}
