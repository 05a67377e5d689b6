/**
 * Sets up the authentication of clients, with the sources that it may consult: an operator's accounts, and auth callout
 * services.
 */
import type { Runtime } from '../../base/runtime.ts';
import {
  AccountRegistry,
  CalloutInquiry,
  type CalloutRefusal,
  Authenticators,
  OperatorMode,
} from '../../auth/index.ts';
import type { ServerIdentity } from '../../server/index.ts';
import type { ServerOptions } from '../../config/index.ts';
import type { ServerLogger } from '../../logging/index.ts';
import type { ServerInfo } from '../../protocol/index.ts';
import type { SubjectRouter } from '../../router/index.ts';

export interface Logins {
  readonly accounts: AccountRegistry;
  readonly authenticators: Authenticators;
  /** Undefined: accounts and users come from the configuration. */
  readonly operator: OperatorMode | undefined;
}

export function createLogins(
  options: ServerOptions,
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
  const { operator: trusted, systemAccount } = options.security;
  const accounts = new AccountRegistry(options.security.accounts);
  const operator =
    trusted &&
    new OperatorMode({
      ...parts,
      operator: trusted,
      systemAccount,
      registry: accounts,
      defaultDomains: options.defaultDomains,
    });
  const authenticators = new Authenticators(options, {
    ...parts,
    accounts: operator?.signedAccounts,
    callout: new CalloutInquiry(parts),
  });
  return { accounts, authenticators, operator };
}
