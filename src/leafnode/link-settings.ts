/**
 * The settings of an open leaf link that follow from its handshake, such as account and permissions, and the lists of
 * subjects that never cross a link.
 */
import type { Identity } from '../server/index.ts';
import type { FarServer } from './far-server.ts';
import type { LinkRights } from './link-rights.ts';
import type { GateRules } from './subject-gate.ts';
import { INTERNAL_SUBJECTS } from './delegates.ts';

export interface LinkSettings {
  /** The account on this side. */
  readonly account: string;
  readonly far: FarServer;
  /** True if the other server is the hub. */
  readonly isHub: boolean;
  /** True if the other server is not told about the interest of other leaf connections. */
  readonly isolated: boolean;
  /** Rules for messages to the other server, for messages from it, and for the interest that it is told about. */
  readonly outgoing: readonly GateRules[];
  readonly incoming: readonly GateRules[];
  readonly announced: readonly GateRules[];
  /** The user as which the other server logged in. Undefined: this server opened the connection. */
  readonly identity: Identity | undefined;
  readonly rights: LinkRights;
}

const API_SUBJECTS = ['$JS.API.>', '$KV.>', '$OBJ.>'];
/** Subjects that servers with a common JetStream use among themselves. */
const SYSTEM_SUBJECTS = ['$JSC.>', '$NRG.>'];

export interface SharedAccount {
  readonly isSystem: boolean;
  /** True if neither side has a domain, so that the clients of both use the same JetStream. */
  readonly sharesApi: boolean;
  /** This server's domain. Empty if it has none, or if `default_js_domain` sends the account's calls for it across. */
  readonly domain: string;
}

/** Rules for both directions. API calls without a domain are meant for the server on which they are made. */
export function commonRules({ isSystem, sharesApi }: SharedAccount): GateRules {
  const api = sharesApi ? [] : API_SUBJECTS;
  return { deny: [INTERNAL_SUBJECTS, ...api, ...(isSystem ? SYSTEM_SUBJECTS : [])] };
}

/** Requests for this server's own domain are not sent to others, even if one of them has the same domain. */
export function ownDomainRules({ domain }: SharedAccount): GateRules {
  return domain === '' ? {} : { deny: [`$JS.${domain}.API.>`] };
}
