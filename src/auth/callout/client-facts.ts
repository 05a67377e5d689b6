/** Describes a client for an auth callout request: its connection, its CONNECT, and its certificates. */
import { X509Certificate } from 'node:crypto';
import { textsIn } from '../../base/text/json-fields.ts';
import type { Claims } from '../../base/logins/nats-jwt.ts';
import { type AuthenticationAttempt, clientTypeOf, type ConnectionSecurity } from '../../server/index.ts';

export interface CalloutAttempt extends AuthenticationAttempt {
  /** With an operator: the verified claims with which the client came. */
  readonly claims?: Claims | undefined;
}

/** Returns the fields of the request's claims that describe the client. */
export function clientFacts(attempt: CalloutAttempt): object {
  const { options, security } = attempt;
  const { user, pass, authToken, jwt, nkey, sig } = options.credentials;
  return {
    client_info: clientInfo(attempt),
    connect_opts: {
      user: given(user),
      pass: given(pass),
      auth_token: given(authToken),
      jwt: given(jwt),
      nkey: given(nkey),
      sig: given(sig),
      name: given(options.name),
      lang: given(options.lang),
      version: given(options.version),
      protocol: options.protocol,
    },
    client_tls: security && clientTls(security),
  };
}

function clientInfo({
  options,
  nonce,
  host,
  connectionId,
  connectionType,
  mqttClient,
  claims,
}: CalloutAttempt): object {
  const { user, authToken, nkey, sig } = options.credentials;
  const tags = claims === undefined ? [] : textsIn(claims.nats, 'tags');
  // The password of an MQTT client is always its token as well.
  const showsName = authToken === '' || (mqttClient !== undefined && user !== '');
  const type = clientTypeOf(connectionType);
  return {
    host,
    id: connectionId,
    user: given(nkey) ?? (showsName ? (given(user) ?? claims?.subject) : '[REDACTED]'),
    name: given(options.name),
    tags: tags.length > 0 ? tags : undefined,
    name_tag: given(claims?.name ?? ''),
    ...(connectionType.startsWith('LEAFNODE') ? { kind: 'Leafnode' } : { kind: 'Client', type }),
    mqtt_id: given(mqttClient ?? ''),
    nonce: sig === '' ? undefined : nonce,
  };
}

function clientTls({ version, cipherSuite, chain }: ConnectionSecurity): object {
  const certificates = chain?.map((raw) => new X509Certificate(raw).toString());
  return { version, cipher: cipherSuite, verified_chains: certificates && [certificates] };
}

function given(value: string): string | undefined {
  return value || undefined;
}
