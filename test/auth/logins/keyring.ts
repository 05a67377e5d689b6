/** Creates the keys and certificates for the names that the login tester uses, and signs claims with them. */
import { generateKeyPairSync, sign } from 'node:crypto';
import { createSecureContext, type SecureContext } from 'node:tls';
import { encodeClaims } from '../../../src/base/logins/nats-jwt.ts';
import { encodeNkey, type NkeyKind, rawKey } from '../../../src/base/logins/nkey.ts';
import { Authority, type CertificateFiles } from '../../harness/certificates.ts';
import { type Answer, type Flaw, GUEST, isKey, type Jwt } from './world.ts';

const NO_LIMITS = { subs: -1, data: -1, payload: -1 };
const HOUR_SECONDS = 3600;
/** Claims that were issued before this are revoked. */
const REVOKED_UNTIL = 1_000_000;

/** The official library needs ten milliseconds for a signature. */
export class Key {
  readonly #pair = generateKeyPairSync('ed25519');
  readonly text: string;

  constructor(kind: NkeyKind) {
    this.text = encodeNkey(kind, rawKey(this.#pair.publicKey));
  }

  sign(text: string): Buffer {
    return sign(null, Buffer.from(text), this.#pair.privateKey);
  }

  issue(claims: object): string {
    return encodeClaims({ iss: this.text, iat: REVOKED_UNTIL + 1, ...claims }, (text) => this.sign(text));
  }
}

export class Keyring {
  readonly authority = new Authority();
  readonly #keys = new Map<string, Key>();
  readonly #certificates = new Map<string, CertificateFiles>();
  readonly #contexts = new Map<string, SecureContext>();

  /** Names in capitals are accounts. */
  key(name: string): Key {
    const kind = name === 'operator' ? 'operator' : name === name.toUpperCase() ? 'account' : 'user';
    const key = this.#keys.get(name) ?? new Key(kind);
    this.#keys.set(name, key);
    return key;
  }

  /** Returns the name as a configuration or a CONNECT has it. */
  written(name: string): string {
    return isKey(name) ? this.key(name).text : name;
  }

  /** Returns the tester's name for what a server calls a user or an account. */
  nameOf(written: string): string {
    return [...this.#keys].find(([, { text }]) => text === written)?.[0] ?? written;
  }

  certificate(name: string): CertificateFiles {
    const files =
      this.#certificates.get(name) ??
      this.authority.issue(name === 'server' ? {} : { subject: '/CN=client', names: `email:${name}` });
    this.#certificates.set(name, files);
    return files;
  }

  clientContext(name: string): SecureContext {
    const { certificate: cert, key } = this.certificate(name);
    const context = this.#contexts.get(name) ?? createSecureContext({ cert, key, ca: this.authority.ca });
    this.#contexts.set(name, context);
    return context;
  }

  operatorJwt(): string {
    const operator = this.key('operator');
    return operator.issue({
      sub: operator.text,
      nats: { type: 'operator', version: 2, system_account: this.key('SYS').text },
    });
  }

  accountJwt(name: string): string {
    const authorization = { auth_users: [this.key('service').text], allowed_accounts: [this.key('APP').text] };
    const limits = { ...NO_LIMITS, conn: -1, leaf: -1, imports: -1, exports: -1, wildcards: true };
    const nats = {
      type: 'account',
      version: 2,
      limits,
      revocations: { '*': REVOKED_UNTIL },
      ...(name === 'AUTH' && { authorization }),
    };
    return this.key('operator').issue({ sub: this.key(name).text, name, nats });
  }

  userJwt({ key, account, isBearer, flaw }: Jwt): string {
    return this.#user(
      account,
      flaw,
      { sub: this.key(key).text, ...(flaw === 'revoked' && { iat: REVOKED_UNTIL }) },
      isBearer,
    );
  }

  /** Returns the callout service's answer to a request. */
  answer(
    answer: Answer,
    request: { readonly user: string; readonly server: string; readonly hasOperator: boolean },
  ): string {
    if (answer.kind === 'empty') return '';
    const response = (members: object, others = {}): string =>
      this.key('AUTH').issue({
        sub: request.user,
        aud: request.server,
        ...others,
        nats: { type: 'authorization_response', version: 2, ...members },
      });
    if (!('account' in answer)) return response({ error: 'no' });
    const { kind, account, flaw } = answer;
    const user = { sub: kind === 'forOtherUser' ? this.key('key1').text : request.user, name: GUEST, aud: account };
    const jwt = this.#user(request.hasOperator ? account : 'AUTH', flaw, user, false);
    return response(
      { jwt },
      {
        ...(kind === 'expired' && { exp: now() - HOUR_SECONDS }),
        ...(kind === 'forOtherServer' && { aud: otherServer }),
      },
    );
  }

  #user(signer: string, flaw: Flaw | Jwt['flaw'], members: object, isBearer: boolean): string {
    const isStrange = flaw === 'strangeSigner';
    return this.key(isStrange ? 'STRANGER' : signer).issue({
      ...members,
      ...(flaw === 'expired' && { exp: now() - HOUR_SECONDS }),
      ...(flaw === 'notYetValid' && { nbf: now() + HOUR_SECONDS }),
      nats: {
        type: 'user',
        version: 2,
        ...NO_LIMITS,
        bearer_token: isBearer,
        ...(isStrange && { issuer_account: this.key(signer).text }),
        ...(flaw === 'proxyRequired' && { proxy_required: true }),
        ...(flaw === 'onlyWebSocket' && { allowed_connection_types: ['WEBSOCKET'] }),
        ...(flaw === 'otherNetwork' && { src: ['192.0.2.0/24'] }),
      },
    });
  }
}

const otherServer = new Key('server').text;

function now(): number {
  return Math.floor(Date.now() / 1000);
}
