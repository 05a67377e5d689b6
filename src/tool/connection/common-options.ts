/** The options that every command has: server, login, TLS and output. */
import { duration, flag, list, nonEmpty, text, toggle, type Input, type Parameter } from '../parameters/index.ts';

const file = (help: string, also: string): Parameter<string | undefined> =>
  text(help, { placeholder: 'FILE', also: [also] });

export const COMMON_OPTIONS = {
  server: nonEmpty(
    list('Server to connect to; several are tried in order ($MILLRACE_URL, $NATS_URL, nats://127.0.0.1:4222)', {
      short: 's',
      placeholder: 'URL',
    }),
  ),
  context: text('Saved context to use ($NATS_CONTEXT, the selected context)', { placeholder: 'NAME' }),
  noContext: flag('Use no saved context'),
  user: text('User name ($NATS_USER)', { placeholder: 'NAME' }),
  password: text('Password ($NATS_PASSWORD)'),
  token: text('Token ($NATS_TOKEN)'),
  creds: file('File with a JWT and its seed ($NATS_CREDS)', 'credentials'),
  nkey: file('File with an nkey seed ($NATS_NKEY)', 'nkey-seed'),
  tlsCert: file('Client certificate ($NATS_CERT)', 'tlscert'),
  tlsKey: file('Key of the client certificate ($NATS_KEY)', 'tlskey'),
  tlsCa: file('Authorities that may sign the certificate of the server ($NATS_CA)', 'tlsca'),
  tlsFirst: flag('Start the TLS handshake before the first message of the server', { also: ['tlsfirst'] }),
  tlsInsecure: flag("Do not check the server's certificate"),
  timeout: duration('How long to wait for an answer ($NATS_TIMEOUT, 5s)'),
  domain: text('JetStream domain ($NATS_JS_DOMAIN)', { placeholder: 'NAME', also: ['js-domain'] }),
  jsApiPrefix: text('Subject prefix of the JetStream API, if an import changed it ($NATS_JS_API_PREFIX)', {
    placeholder: 'SUBJECT',
  }),
  inboxPrefix: text('Prefix of inboxes ($NATS_INBOX_PREFIX, _INBOX)', { placeholder: 'SUBJECT' }),
  connectionName: text('Name of the connection, as the server lists it', { placeholder: 'NAME' }),
  progress: toggle('Draw progress bars (on unless --no-progress; only on a terminal)'),
  trace: flag('Print requests to the JetStream API and their answers'),
  json: flag('Print JSON: the answer of the server, or one line for each message', { short: 'j' }),
} as const;

export type CommonOptions = Input<typeof COMMON_OPTIONS>;
