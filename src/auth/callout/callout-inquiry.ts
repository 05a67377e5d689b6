/**
 * Asks an external auth callout service who a client is. The request says what the client sent, and is signed by this
 * server. The answer has claims for the client, signed by the account that may decide.
 */
import { generateKeyPairSync } from 'node:crypto';
import { CLAIM_FIELDS, fieldProblem } from '../../base/logins/claim-fields.ts';
import { textIn } from '../../base/text/json-fields.ts';
import { type Claims, decodeClaims, encodeClaims, timeProblem } from '../../base/logins/nats-jwt.ts';
import { encodeNkey, rawKey } from '../../base/logins/nkey.ts';
import { randomToken } from '../../base/text/random-token.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { AuthenticationAttempt, ServerIdentity } from '../../server/index.ts';
import { CALLOUT_SUBJECT } from '../../config/index.ts';
import type { CalloutAnswer, CalloutService, CalloutSettings } from '../login/index.ts';
import type { ServerInfo } from '../../protocol/index.ts';
import type { Router } from '../../router/index.ts';
import { CalloutBox } from './callout-box.ts';
import { type CalloutAttempt, clientFacts } from './client-facts.ts';

const TOKEN_LENGTH = 22;

/** A login that failed after the service was asked. */
export interface CalloutRefusal {
  /** Account of the service. */
  readonly account: string;
  readonly attempt: AuthenticationAttempt;
  /** The user that the client tried to be, as far as that may be shown. */
  readonly user: string;
  readonly reason: string;
}

export class CalloutInquiry implements CalloutService {
  readonly #identity: ServerIdentity;
  readonly #router: Router;
  readonly #runtime: Runtime;
  readonly #serverInfo: () => ServerInfo;
  readonly #serverTags: () => readonly string[];
  readonly #onRefusal: (refusal: CalloutRefusal) => void;
  readonly #box: CalloutBox;

  constructor(parts: {
    readonly identity: ServerIdentity;
    readonly router: Router;
    readonly runtime: Runtime;
    readonly serverInfo: () => ServerInfo;
    readonly serverTags: () => readonly string[];
    readonly calloutRefused: (refusal: CalloutRefusal) => void;
  }) {
    this.#identity = parts.identity;
    this.#router = parts.router;
    this.#runtime = parts.runtime;
    this.#serverInfo = parts.serverInfo;
    this.#serverTags = parts.serverTags;
    this.#onRefusal = parts.calloutRefused;
    this.#box = new CalloutBox(parts.identity);
  }

  /** Asks the service and calls `settle` once with its answer. The returned function cancels the request. */
  ask(attempt: CalloutAttempt, settings: CalloutSettings, settle: (answer: CalloutAnswer) => void): () => void {
    const userKey = encodeNkey('user', rawKey(generateKeyPairSync('ed25519').publicKey));
    const reply = `_INBOX.${randomToken(this.#runtime, TOKEN_LENGTH)}`;
    let isOpen = true;
    const end = (): void => {
      isOpen = false;
      timer.cancel();
      unsubscribe();
    };
    const finish = (read: Claims | string): void => {
      if (!isOpen) return;
      end();
      settle(typeof read === 'string' ? { kind: 'refused', why: read } : { kind: 'user', claims: read });
    };
    const timer = this.#runtime.after(settings.timeoutMs, () => {
      end();
      settle({ kind: 'silence' });
    });
    const unsubscribe = this.#router.subscribe(settings.account, reply, ({ payload }) => {
      void this.#read(payload, userKey, settings).then(finish);
    });
    void this.#send(this.#request(attempt, userKey, settings), reply, settings);
    return end;
  }

  refused(refusal: CalloutRefusal): void {
    this.#onRefusal(refusal);
  }

  async #send(request: string, reply: string, { account, xkey }: CalloutSettings): Promise<void> {
    const payload = xkey === undefined ? Buffer.from(request) : await this.#box.seal(request, xkey);
    const headers = Buffer.from(`NATS/1.0\r\nNats-Server-Xkey: ${this.#identity.curveKey}\r\n\r\n`);
    this.#router.request(account, { subject: CALLOUT_SUBJECT, reply, payload, ...(xkey !== undefined && { headers }) });
    this.#router.flushSoon();
  }

  #request(attempt: CalloutAttempt, userKey: string, settings: CalloutSettings): string {
    const { serverName, host, version, cluster } = this.#serverInfo();
    const { serverId, curveKey } = this.#identity;
    const tags = this.#serverTags();
    const issuedAt = Math.floor(this.#runtime.wallUs() / 1e6);
    const claims = {
      aud: 'nats-authorization-request',
      iss: serverId,
      sub: settings.issuer,
      iat: issuedAt,
      exp: issuedAt + Math.ceil(settings.timeoutMs / 1000),
      jti: randomToken(this.#runtime, TOKEN_LENGTH),
      nats: {
        server_id: {
          name: serverName,
          host,
          id: serverId,
          version,
          cluster,
          ...(tags.length > 0 && { tags }),
          xkey: curveKey,
        },
        user_nkey: userKey,
        ...clientFacts(attempt),
        type: 'authorization_request',
        version: 2,
      },
    };
    return encodeClaims(claims, (text) => this.#identity.sign(text));
  }

  async #read(payload: Buffer, userKey: string, settings: CalloutSettings): Promise<Claims | string> {
    const isPlain = settings.xkey === undefined || payload.subarray(0, 3).toString('latin1') === 'eyJ';
    const text = isPlain ? payload.toString('utf8') : await this.#box.open(payload, settings.xkey);
    return text === undefined ? 'the response can not be decrypted' : this.#check(text, userKey, settings);
  }

  /** Returns the user's claims, or why the answer has no valid ones, in the words that services know from events. */
  #check(text: string, userKey: string, { issuer, signers }: CalloutSettings): Claims | string {
    if (text === '') return 'no reason supplied';
    const response = decodeClaims(text);
    if (!response.ok) return `the response is not valid: ${response.reason}`;
    const { claims } = response;
    if (claims.kind !== 'authorization_response') return 'the response is not an authorization response';
    if (claims.issuer !== issuer && signers?.has(claims.issuer) !== true) return 'Auth callout signing key is unknown';
    const problem =
      fieldProblem(claims.nats, CLAIM_FIELDS.authorization_response) ??
      timeProblem(claims, this.#runtime.wallUs() / 1e6);
    if (problem !== undefined) return `the response is not valid: ${problem}`;
    if (!['', issuer].includes(textIn(claims.nats, 'issuer_account')))
      return 'the response names another issuer account';
    if (claims.subject !== userKey) return 'the auth callout response is not for expected user';
    if (claims.audience !== this.#identity.serverId) return 'the auth callout response is not for server';
    const [error, jwt] = [textIn(claims.nats, 'error'), textIn(claims.nats, 'jwt')];
    if (error !== '') return `Auth callout service returned an error: ${error}`;
    const user = decodeClaims(jwt);
    if (!user.ok || user.claims.kind !== 'user') return 'the response has no valid user';
    return user.claims.subject === userKey ? user.claims : 'the response has claims of another user';
  }
}
