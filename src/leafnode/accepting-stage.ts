/**
 * Handles the handshake of a leaf link that another server opens: finds out who that server is, and whether it may
 * connect.
 */
import { isOlderVersion } from '../base/api/compatible-version.ts';
import { parseObject } from '../base/text/json-fields.ts';
import {
  type AuthenticationAttempt,
  type Authenticator,
  type Identity,
  mappedCertificate,
  type Refusal,
  refusalText,
} from '../server/index.ts';
import { type CloseReason, ERR, parseConnectOptions } from '../protocol/index.ts';
import { quoted } from '../logging/index.ts';
import { readConnect, type LeafConnect } from './far-server.ts';
import type { LinkAddress, LinkConnection } from './link-connection.ts';
import { LinkRights } from './link-rights.ts';
import { HandshakeStage } from './link-stage.ts';
import type { LinkSettings } from './link-settings.ts';
import { withoutQueues } from './queue-rules.ts';
import type { GateRules } from './subject-gate.ts';

/** A server whose login was refused. */
export interface RefusedLogin extends LinkAddress {
  readonly name: string;
  readonly version: string;
  readonly user: string;
  readonly reason: CloseReason;
}

export interface AcceptingParts {
  readonly authenticator: Authenticator;
  readonly connectionType: AuthenticationAttempt['connectionType'];
  readonly security: AuthenticationAttempt['security'];
  readonly nonce: string;
  readonly timeoutMs: number;
  /** Older servers are refused. */
  readonly minVersion: string | undefined;
  /** Name of this server's cluster. A server in a cluster of the same name is refused. */
  readonly cluster: string;
  /** Whether linked servers are not told about the interest of one another. */
  readonly isolates: boolean;
  /** Returns the INFO that is sent after CONNECT. */
  readonly settingsInfo: (identity: Identity, rules: { imports: GateRules; exports: GateRules }) => Buffer;
  /** Called when the handshake is complete. Returns a text if the link is refused after all, with the reason. */
  readonly opened: (settings: LinkSettings) => string | undefined;
  readonly refused: (login: RefusedLogin) => void;
}

export class AcceptingStage extends HandshakeStage {
  readonly #parts: AcceptingParts;
  /** Undefined until the other server has sent its CONNECT. */
  #login: { settled: boolean; withdraw: (() => void) | undefined } | undefined;

  constructor(connection: LinkConnection, parts: AcceptingParts) {
    super(connection);
    this.#parts = parts;
    const timer = connection.context.runtime.after(parts.timeoutMs, () => {
      if (this.#login === undefined) this.#refuse(ERR.authenticationTimeout);
    });
    connection.onClosed(() => {
      timer.cancel();
      this.#login?.withdraw?.();
    });
  }

  override onInfo(): void {
    this.unexpected();
  }

  override onConnect(json: Buffer): void {
    if (this.#login !== undefined) return;
    const fields = parseObject(json);
    const options = fields && parseConnectOptions(json);
    if (fields === undefined || options === undefined) {
      this.unexpected();
      return;
    }
    const connect = readConnect(fields);
    const refusal = this.#refusalOf(connect);
    if (refusal !== undefined) {
      this.#refuse(refusal);
      return;
    }
    const { authenticator, nonce, connectionType, security } = this.#parts;
    const { host, connectionId } = this.connection.address;
    const login = { settled: false, withdraw: undefined as (() => void) | undefined };
    this.#login = login;
    const attempt = {
      options,
      nonce,
      host,
      connectionId,
      connectionType,
      security,
      certificate: mappedCertificate(security),
    };
    const withdraw = authenticator.authenticate(attempt, (outcome) => {
      const hasWaited = login.withdraw !== undefined;
      login.settled = true;
      login.withdraw = undefined;
      if (this.connection.closed) return;
      if (hasWaited) this.connection.transport.gate.resume();
      if (outcome.kind === 'refused') {
        this.#refusedLogin(connect, outcome);
        this.connection.close(outcome.reason, outcome.error);
      } else {
        this.#accept(connect, outcome.identity, attempt);
      }
    });
    if (login.settled) return;
    login.withdraw = withdraw ?? (() => undefined);
    this.connection.transport.gate.pause();
  }

  override onError(text: string): void {
    this.connection.logRefusal('warn', 'leaf link ended in its handshake', { error: text });
    this.connection.close('Client Closed');
  }

  #refusalOf({ lang, gateway, cluster }: LeafConnect): string | undefined {
    if (lang !== '') return 'attempted to connect to leaf node port';
    if (gateway !== '') return `Rejecting connection from gateway ${quoted(gateway)} on the leafnode port`;
    if (/\s/.test(cluster)) return 'cluster name cannot contain spaces';
    return undefined;
  }

  #accept(connect: LeafConnect, identity: Identity, attempt: AuthenticationAttempt): void {
    const { authenticator, minVersion, cluster, isolates, settingsInfo, opened } = this.#parts;
    const { account } = identity;
    const { publish, subscribe } = identity.permissions?.options ?? {};
    const rules = { imports: subscribe ? withoutQueues(subscribe) : {}, exports: publish ?? {} };
    this.connection.bytes(settingsInfo(identity, rules));
    if (minVersion !== undefined && isOlderVersion(connect.version, minVersion)) {
      this.#refuse(`connection rejected since minimum version required is "${minVersion}"`);
      return;
    }
    if (connect.cluster !== '' && connect.cluster === cluster) {
      this.#refuse('remote leafnode has same cluster name');
      return;
    }
    const refused = opened({
      account,
      far: connect,
      isHub: connect.isHub,
      isolated: isolates || connect.isolate,
      outgoing: [rules.imports, { deny: connect.denied }],
      incoming: [],
      announced: [],
      identity,
      rights: new LinkRights(this.connection, { authenticator, attempt, identity }),
    });
    if (refused !== undefined) this.#refuse(refused);
  }

  #refuse(error: string): void {
    this.connection.logRefusal('warn', 'leaf link refused', { reason: error });
    this.connection.close('Authentication Failure', error);
  }

  #refusedLogin({ name, version }: LeafConnect, { user, reason, why }: Refusal): void {
    this.connection.logRefusal('error', 'authentication error', {}, refusalText({ user, why }));
    this.#parts.refused({ ...this.connection.address, name, version, user, reason });
  }
}
