/**
 * The accounts of the soak, which an operator has signed, and the callout service that decides every login. Clients
 * need no claims of their own: the nodes give them those of a sentinel.
 */
import type { AuthorizationRequest } from '@nats-io/jwt';
import { connect, jwtAuthenticator } from 'nats';
import { Key } from '../../auth/logins/keyring.ts';
import { UNLIMITED } from '../../harness/operator.ts';
import type { Rig } from '../trial.ts';

/** A user of another account, which imports this service. All other clients are in the exporting account. */
export const GUEST = { user: 'guest', pass: 'guest' };
export const EXPORTED_SERVICE = 'echo';

const SHARED = { name: EXPORTED_SERVICE, subject: EXPORTED_SERVICE, type: 'service' };

export class DelegatedLogins {
  readonly #operator = new Key('operator');
  /** The account of the callout service and of the sentinel. */
  readonly #front = new Key('account');
  readonly #app = new Key('account');
  readonly #guests = new Key('account');
  readonly #service = new Key('user');

  /** Returns lines for the configuration of the nodes. */
  config(): string {
    const [operator, system] = [this.#operator, new Key('account')];
    const authorization = { auth_users: [this.#service.text], allowed_accounts: [this.#app.text, this.#guests.text] };
    const account = ({ text }: Key, claims: object): string =>
      `${text}: ${issue(operator, text, { type: 'account', limits: UNLIMITED, ...claims })}`;
    return `
      operator: ${issue(operator, operator.text, { type: 'operator', system_account: system.text })}
      resolver: MEMORY
      resolver_preload {
        ${account(system, { limits: { ...UNLIMITED, mem_storage: 0, disk_storage: 0 } })}
        ${account(this.#front, { authorization })}
        ${account(this.#app, { exports: [SHARED] })}
        ${account(this.#guests, { imports: [{ ...SHARED, account: this.#app.text }] })}
      }
      default_sentinel: ${userOf(this.#front, new Key('user').text, { bearer_token: true })}
      authorization { timeout: 30 }`;
  }

  /** Connects the callout service to a node. No other client can log in before that. */
  async serve(url: string, { atEnd }: Rig): Promise<void> {
    const authenticator = jwtAuthenticator(userOf(this.#front, this.#service.text, { bearer_token: true }));
    const connection = await connect({ servers: url, ignoreClusterUpdates: true, authenticator });
    atEnd(() => connection.close());
    connection.subscribe('$SYS.REQ.USER.AUTH', {
      callback: (_, request) => void request.respond(this.#decide(request.string())),
    });
    await connection.flush();
  }

  #decide(request: string): string {
    const claims = Buffer.from(request.split('.')[1]!, 'base64url').toString();
    const {
      user_nkey: user,
      server_id: server,
      connect_opts: said,
    } = (JSON.parse(claims) as { nats: AuthorizationRequest }).nats;
    const jwt =
      said.user === GUEST.user
        ? userOf(this.#guests, user, { pub: { allow: [EXPORTED_SERVICE] } })
        : userOf(this.#app, user, {});
    return issue(this.#front, user, { type: 'authorization_response', jwt }, server.id);
  }
}

function userOf(account: Key, user: string, claims: object): string {
  return issue(account, user, { type: 'user', subs: -1, data: -1, payload: -1, ...claims });
}

function issue(issuer: Key, subject: string, claims: object, audience?: string): string {
  return issuer.issue({ sub: subject, aud: audience, nats: { version: 2, ...claims } });
}
