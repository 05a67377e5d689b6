/** Formats a client's name for log lines: `127.0.0.1:50000 - cid:7 - "v1.2:go:app" - "ACME/user:alice"`. */
import { formatAddress } from '../../base/text/address.ts';
import type { Identity } from '../rights/connection-auth.ts';
import type { ConnectionType } from '../../config/index.ts';
import type { ConnectOptions } from '../../protocol/index.ts';
import { quoted } from '../../logging/index.ts';

export function clientLabel(
  address: {
    readonly host: string;
    readonly port: number;
    readonly forwardedFor: string | undefined;
    readonly connectionId: number;
    readonly connectionType: ConnectionType;
  },
  session: { readonly connected: boolean; readonly options: ConnectOptions; readonly identity: Identity },
): string {
  const kind = address.connectionType === 'WEBSOCKET' ? 'wid' : 'cid';
  const proxied = address.forwardedFor === undefined ? '' : `${address.forwardedFor}/`;
  const label = `${proxied}${formatAddress(address)} - ${kind}:${address.connectionId}`;
  if (!session.connected) return label;
  const { version, lang, name, credentials } = session.options;
  const program = [version === '' ? '' : `v${version}`, lang, name].filter((part) => part !== '').join(':');
  const { account, user } = session.identity;
  const login = user !== '' ? `user:${user}` : credentials.authToken !== '' ? 'token' : '';
  const parts = [program, login === '' ? '' : `${account}/${login}`].filter((part) => part !== '');
  return [label, ...parts.map(quoted)].join(' - ');
}
