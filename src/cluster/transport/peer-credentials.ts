/** The TLS certificates with which nodes authenticate each other. They can be reloaded while links stay connected. */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { checkServerIdentity, createSecureContext, type PeerCertificate, type SecureContext } from 'node:tls';
import * as grpc from '@grpc/grpc-js';
import { certificateFlaw, coversPod, NODE_PURPOSES, usageFlaw } from '../../base/logins/certificate-flaws.ts';
import type { PeerTlsOptions } from '../options.ts';

/** Server name for a connection without a known name, because TLS allows no IP address in its place. */
const ANY_NODE = 'node';

export const NOT_PINNED = 'the certificate is not among the pinned_certs of the cluster';

/** Credentials of this node for both directions. */
export class PeerCredentials {
  readonly #server: ReloadableServerCredentials;
  readonly #checksNames: boolean;
  #options: PeerTlsOptions;
  #context: SecureContext;

  /** Checks and loads the certificates. @throws the problem that OpenSSL found in the certificates */
  constructor(options: PeerTlsOptions, { checksNames = true } = {}) {
    this.#checksNames = checksNames;
    this.#options = options;
    this.#context = createSecureContext(options.context);
    this.#server = new ReloadableServerCredentials(options);
  }

  get server(): grpc.ServerCredentials {
    return this.#server;
  }

  /** Replaces the certificates for new connections. @throws like the constructor; then nothing changes */
  reload(options: PeerTlsOptions): void {
    this.#context = createSecureContext(options.context);
    this.#options = options;
    this.#server.reload(options);
  }

  /** Why peers will refuse this node's certificate, if that shows it. */
  ownFlaw(nowMs: number): string | undefined {
    const [own] = [this.#options.context.cert ?? []].flat();
    return own === undefined ? undefined : certificateFlaw(new X509Certificate(own), NODE_PURPOSES, nowMs);
  }

  /** Whether the present options allow a peer with this trusted certificate, in DER. */
  admits(certificate: Buffer | undefined): boolean {
    const { admits } = this.#options;
    return admits === undefined || (certificate !== undefined && admits(certificate));
  }

  /** Credentials for calls to the node at `host`, and the server name to request. `presented` gets its certificate. */
  client(
    host: string,
    presented?: (certificate: Buffer) => void,
  ): { readonly credentials: grpc.ChannelCredentials; readonly serverName: string } {
    const { nodeNames = [] } = this.#options;
    // Nodes often know each other by address, while certificates contain the names used in the routes.
    const names = isIP(host) === 0 ? [host] : [host, ...nodeNames];
    const credentials = grpc.credentials.createFromSecureContext(this.#context, {
      checkServerIdentity: (_asked: string, certificate: PeerCertificate) => {
        if (!this.admits(certificate.raw)) return new Error(NOT_PINNED);
        // The peer could not open its half of the link, and would be turned away without a word.
        const flaw = usageFlaw(certificate.ext_key_usage, NODE_PURPOSES);
        if (flaw !== undefined) return new Error(`its certificate ${flaw}`);
        presented?.(certificate.raw);
        if (!this.#checksNames) return undefined;
        const problems = names.map((name) => nameProblem(name, certificate));
        return problems.includes(undefined) ? undefined : problems[0];
      },
    });
    return { credentials, serverName: names.find((name) => isIP(name) === 0) ?? ANY_NODE };
  }
}

/** Returns undefined if the certificate is valid for this name. */
function nameProblem(name: string, certificate: PeerCertificate): Error | undefined {
  return coversPod(certificate.subjectaltname, name) ? undefined : checkServerIdentity(name, certificate);
}

class ReloadableServerCredentials extends grpc.ServerCredentials {
  constructor({ context, handshakeTimeoutMs }: PeerTlsOptions) {
    super(
      { requestCert: true, ...(handshakeTimeoutMs !== undefined && { handshakeTimeout: handshakeTimeoutMs }) },
      context,
    );
  }

  reload({ context }: PeerTlsOptions): void {
    this.updateSecureContextOptions(context);
  }

  override _equals(other: grpc.ServerCredentials): boolean {
    return this === other;
  }
}
