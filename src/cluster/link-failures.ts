/** Turns the errors of a connection to another node into causes that an operator can act on. */

export const UNRESOLVED = 'the name does not resolve';

/** Describes this node's own end of a link. */
export interface OwnSide {
  readonly hasTls: boolean;
  /** See `certificateFlaw`. */
  readonly certificateFlaw: string | undefined;
}

const CAUSES: readonly (readonly [RegExp, string])[] = [
  [/ECONNREFUSED/, 'the port is closed (connection refused)'],
  [/ENOTFOUND|EAI_AGAIN|Name resolution failed/, UNRESOLVED],
  [
    /wrong version number|packet length too long/,
    'it answers without TLS: this is not its cluster port, or its cluster has no tls block',
  ],
  [
    /unable to (verify|get)|self.signed certificate|certificate signature failure/,
    'its certificate is not signed by an authority in ca_file',
  ],
  [/certificate has expired/, 'its certificate has expired'],
  [/certificate is not yet valid/, 'its certificate is not valid yet'],
  [
    /(unsupported|unsuitable|invalid) certificate purpose/,
    'its certificate lacks serverAuth in its extended key usage',
  ],
];
/** A peer that refuses a certificate, or gets no TLS, hangs up without a reason. So does one that has just failed. */
const HUNG_UP =
  /ECONNRESET|EPIPE|Connection dropped|socket disconnected|alert|Last error: (null|Failed to connect|\.|$)/;
const NOT_HTTP2 = /Protocol error|Session closed with error code|RST_STREAM with code 2/;
/** Causes that show a running node, and a mistake in the configuration or the version of one side. */
const MISTAKE = /certificate (is|has|lacks) |password is wrong|cluster\.name|not its cluster port|advertise/;

/** `error`: as gRPC words it. A peer's own refusal stays as it is. */
export function causeOf(error: string, { hasTls, certificateFlaw }: OwnSide): string {
  const known = CAUSES.find(([pattern]) => pattern.test(error));
  if (known !== undefined) return known[1];
  const names = /does not match certificate's altnames: (.*?)(?:\. Resolution note.*)?$/.exec(error)?.[1];
  if (names !== undefined) return `its certificate is for other names: ${names}`;
  const own = /Last error: (?:Error: )?(.*certificate .*?)(?:\. Resolution note.*)?$/.exec(error)?.[1];
  if (own !== undefined && !HUNG_UP.test(own)) return own;
  if (NOT_HTTP2.test(error)) return 'it speaks another protocol: this is not its cluster port';
  if (!HUNG_UP.test(error)) return error;
  if (certificateFlaw !== undefined) return `this node's certificate ${certificateFlaw}`;
  return hasTls
    ? "it has closed the connection, as it does if it stops, or doesn't trust this node's certificate"
    : 'it has closed the connection, as it does if it stops, expects TLS, or listens for clients there';
}

/** True if no rescue can help against this cause, and none is needed. */
export function isMistake(cause: string): boolean {
  return MISTAKE.test(cause);
}
