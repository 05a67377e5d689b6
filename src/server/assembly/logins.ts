/**
 * Owns choosing who decides about logins: the configuration, claims signed by an operator, or an auth callout service.
 */
import type { Runtime } from '../../base/runtime.ts';
import { AccountRegistry } from '../accounts/index.ts';
import { CalloutAuthenticator, CalloutInquiry, type CalloutRefusal } from '../callout/index.ts';
import type { Authenticator } from '../client/login/connection-auth.ts';
import { ConfiguredAuthenticator } from '../client/login/configured-authenticator.ts';
import type { ServerIdentity } from '../client/server-identity.ts';
import type { SecurityOptions } from '../config/index.ts';
import type { ServerLogger } from '../logging/log.ts';
import { OperatorMode } from '../operator/index.ts';
import type { ServerInfo } from '../protocol/index.ts';
import type { SubjectRouter } from '../router/index.ts';

export interface Logins {
  readonly accounts: AccountRegistry;
  /** Decides by the configuration. The other ways of logging in use it as well. */
  readonly configured: ConfiguredAuthenticator;
  /** Undefined: accounts and users come from the configuration. */
  readonly operator: OperatorMode | undefined;
  /** Undefined: the configuration names no auth callout service. */
  readonly callout: CalloutAuthenticator | undefined;
  readonly authenticator: Authenticator;
}

export function createLogins(
  security: SecurityOptions,
  parts: {
    readonly runtime: Runtime;
    readonly logger: ServerLogger;
    readonly identity: ServerIdentity;
    readonly router: SubjectRouter;
    /** Returns the current facts about this server. */
    readonly serverInfo: () => ServerInfo;
    readonly serverTags: () => readonly string[];
    readonly calloutRefused: (refusal: CalloutRefusal) => void;
  },
): Logins {
  const accounts = new AccountRegistry(security.accounts);
  const configured = new ConfiguredAuthenticator(security, parts.logger);
  const inquiry = new CalloutInquiry(parts);
  if (security.operator !== undefined) {
    const { operator: trusted, systemAccount, timeoutMs } = security;
    const terms = { operator: trusted, systemAccount, timeoutMs };
    const operator = new OperatorMode({ ...parts, ...terms, registry: accounts, callout: inquiry });
    return { accounts, configured, operator, callout: undefined, authenticator: operator.authenticator };
  }
  const callout =
    security.callout && new CalloutAuthenticator(security.callout, { ...parts, security, configured, inquiry });
  return { accounts, configured, operator: undefined, callout, authenticator: callout ?? configured };
}
