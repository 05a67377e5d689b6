/** Parses what the other server of a leaf connection says about itself in INFO and CONNECT. */
import { flagIn, numberIn, objectIn, textIn, textsIn, type JsonObject } from '../base/text/json-fields.ts';
import type { GateRules } from './subject-gate.ts';

/** Servers with an earlier version of the protocol would deliver a message that only asks for its trace. */
export const TRACING_PROTOCOL = 3;

/** The server at the other end of a leaf connection. */
export interface FarServer {
  readonly serverId: string;
  readonly name: string;
  /** The name of its cluster, or its own name if it has none. */
  readonly cluster: string;
  readonly version: string;
  readonly domain: string;
  readonly jetStream: boolean;
  /** True if it supports headers. */
  readonly headers: boolean;
  /** True if it continues the traces of messages. */
  readonly traces: boolean;
  /** The account at its end of the connection, if it names one. */
  readonly account: string;
  /** Largest message, with its headers, that does not make it close the link. Undefined: it does not say. */
  readonly maxMessageBytes: number | undefined;
  /** True if it has opened the connection, and has a remote for its system account. */
  readonly linksSystem: boolean;
  /** True if it sends `+OK` while it receives. */
  readonly sendsReceipts: boolean;
  /** True if its consumers ignore the acks whose leading zeros name another copy of their stream. */
  readonly readsAckEpochs: boolean;
  /** True if it knows `GROUPS_ONLY_FLAG`. */
  readonly readsGroupsOnly: boolean;
  /** Numbers of its remote, and of that remote's attempt, that opened the connection. 0 if it does not name them. */
  readonly remote: number;
  readonly attempt: number;
}

/** The INFO of a server that accepts leaf connections. */
export interface LeafInfo extends FarServer {
  readonly nonce: string;
  /** Empty for none. */
  readonly compression: string;
  readonly tlsRequired: boolean;
  /** True for the INFO after CONNECT, which contains this side's permissions. */
  readonly isSettings: boolean;
  /** True if such an INFO will follow. */
  readonly settingsFollow: boolean;
  /** False for the first INFO of another kind of listener. */
  readonly isForLeafs: boolean;
  /** `host:port` of the leaf node listeners in its cluster, and of those for WebSockets. */
  readonly urls: readonly string[];
  readonly webSocketUrls: readonly string[];
  /** Subjects that this side may receive and send. */
  readonly imports: GateRules;
  readonly exports: GateRules;
}

/** Fields of a connecting server's CONNECT, apart from its credentials. */
export interface LeafConnect extends FarServer {
  /** True if it is the hub. */
  readonly isHub: boolean;
  /** True if it does not want to be told about the interest of other leaf connections. */
  readonly isolate: boolean;
  /** Subjects of messages that it does not accept. */
  readonly denied: readonly string[];
  /** Set only by clients that are not servers. */
  readonly lang: string;
  /** Set only by gateways. */
  readonly gateway: string;
}

export function readInfo(fields: JsonObject): LeafInfo {
  const name = textIn(fields, 'server_name') || textIn(fields, 'server_id');
  return {
    ...farServer(fields, name, textIn(fields, 'server_id')),
    nonce: textIn(fields, 'nonce'),
    compression: textIn(fields, 'compression'),
    tlsRequired: flagIn(fields, 'tls_required'),
    isSettings: flagIn(fields, 'connect_info'),
    settingsFollow: flagIn(fields, 'info_on_connect'),
    // With `no_advertise` the reference server sends no `leafnode_urls`, so they don't tell the listeners apart.
    isForLeafs: numberIn(fields, 'client_id') !== 0 && !('client_ip' in fields),
    urls: textsIn(fields, 'leafnode_urls'),
    webSocketUrls: textsIn(fields, 'ws_connect_urls'),
    imports: rulesIn(fields, 'import'),
    exports: rulesIn(fields, 'export'),
  };
}

export function readConnect(fields: JsonObject): LeafConnect {
  const name = textIn(fields, 'name') || textIn(fields, 'server_id');
  return {
    ...farServer(fields, name, textIn(fields, 'server_id')),
    isHub: flagIn(fields, 'is_hub'),
    isolate: flagIn(fields, 'isolate'),
    denied: textsIn(fields, 'deny_pub'),
    lang: textIn(fields, 'lang'),
    gateway: textIn(fields, 'gateway'),
  };
}

function farServer(fields: JsonObject, name: string, serverId: string): FarServer {
  return {
    serverId,
    name,
    cluster: textIn(fields, 'cluster') || name,
    version: textIn(fields, 'version'),
    domain: textIn(fields, 'domain'),
    jetStream: flagIn(fields, 'jetstream'),
    headers: flagIn(fields, 'headers'),
    traces:
      (numberIn(fields, 'proto') || numberIn(fields, 'protocol')) >= TRACING_PROTOCOL && flagIn(fields, 'headers'),
    account: textIn(fields, 'remote_account'),
    maxMessageBytes: flagIn(fields, 'skips_oversized') ? Infinity : numberIn(fields, 'max_payload') || undefined,
    linksSystem: flagIn(fields, 'links_system'),
    sendsReceipts: flagIn(fields, 'sends_receipts'),
    readsAckEpochs: flagIn(fields, 'reads_ack_marks'),
    readsGroupsOnly: flagIn(fields, 'reads_groups_only'),
    remote: numberIn(fields, 'remote_number'),
    attempt: numberIn(fields, 'remote_attempt'),
  };
}

/** A missing member allows everything. */
function rulesIn(fields: JsonObject, name: string): GateRules {
  const rules = objectIn(fields, name);
  const allow = textsIn(rules, 'allow');
  return { allow: allow.length > 0 ? allow : undefined, deny: textsIn(rules, 'deny') };
}
