/** Types of the options for TLS connections, as the rest of the server gets them. */

/** Certificates and keys are in PEM format. Never show or log this object: it contains private keys. */
export interface TlsOptions {
  /** At least one. The first is used if no certificate matches the name that the client asks for. */
  readonly pairs: readonly TlsKeyPair[];
  /**
   * Certificate authorities that may have signed the other side's certificate. Undefined for those that Node.js knows.
   */
  readonly ca: string | undefined;
  /** True if the other side must have a certificate. */
  readonly verify: boolean;
  /** True if a client's certificate determines its user. */
  readonly mapUsers: boolean;
  /** SHA-256 hashes of the public keys that clients may have, in lower-case hex. Undefined if any key is allowed. */
  readonly pinnedKeys: readonly string[] | undefined;
  /** In OpenSSL's notation. Undefined for the defaults of Node.js. */
  readonly ciphers: string | undefined;
  readonly curves: string | undefined;
  readonly minVersion: 'TLSv1.2' | 'TLSv1.3';
  /** The time limit for a handshake. */
  readonly timeoutMs: number;
  /**
   * How long the server waits for the client to start the handshake before it sends INFO. 0: it sends INFO first.
   * Infinity: the client must start.
   */
  readonly handshakeFirstMs: number;
  /** The most handshakes started per second; 0 means no limit. */
  readonly maxHandshakesPerSecond: number;
}

/** Options for connections that this server opens. */
export interface DialingTlsOptions extends Pick<TlsOptions, 'ca' | 'ciphers' | 'curves' | 'minVersion' | 'timeoutMs'> {
  /** Undefined if this server presents no certificate. */
  readonly pair: TlsKeyPair | undefined;
  /** True if the handshake comes before INFO. */
  readonly handshakeFirst: boolean;
  /** True if the other side's certificate is not checked. */
  readonly insecure: boolean;
}

export interface TlsKeyPair {
  /** Includes the certificates of intermediate authorities, if there are any. */
  readonly certificate: string;
  readonly key: string;
}
