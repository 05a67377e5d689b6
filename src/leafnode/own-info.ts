/** Builds the INFO and CONNECT in which this server describes itself on leaf connections. */
import { API_LEVEL } from '../base/api/api-level.ts';
import type { JsonObject } from '../base/text/json-fields.ts';
import { TRACING_PROTOCOL } from './far-server.ts';
import type { GateRules } from './subject-gate.ts';

/** Version of the protocol between servers. */
const PROTOCOL = TRACING_PROTOCOL;

/** This server's abilities beyond the protocol. Other servers ignore members that they don't know. */
const ABILITIES = { skips_oversized: true, sends_receipts: true, reads_ack_marks: true, reads_groups_only: true };

export interface OwnFacts {
  readonly serverId: string;
  readonly serverName: string;
  readonly version: string;
  /** The name of the cluster, or this server's name if it has none. */
  readonly cluster: string;
  /** Empty for none. */
  readonly domain: string;
  readonly jetStream: boolean;
  /** True if this server has a remote for its system account. */
  readonly linksSystem: boolean;
  readonly maxPayload: number;
  readonly host: string;
  readonly port: number;
  readonly tlsRequired: boolean;
  readonly tlsVerify: boolean;
  /** `host:port` of the leaf node listeners in this cluster. */
  readonly leafUrls: readonly string[];
  /** `host:port` of the WebSocket listeners in this cluster that take leaf links. */
  readonly webSocketUrls: readonly string[];
}

export type InfoOccasion =
  | { readonly kind: 'first'; readonly connectionId: number; readonly nonce: string; readonly compression: string }
  /** This side opened the connection, and asks for compression. */
  | { readonly kind: 'offer'; readonly compression: string }
  /** After CONNECT: which subjects the other side may receive and send. */
  | {
      readonly kind: 'settings';
      readonly connectionId: number;
      readonly account: string;
      readonly isSystem: boolean;
      readonly imports: GateRules;
      readonly exports: GateRules;
    }
  /** The addresses have changed. */
  | { readonly kind: 'addresses' };

export function infoLine(own: OwnFacts, occasion: InfoOccasion): Buffer {
  const fields = {
    server_id: own.serverId,
    server_name: own.serverName,
    version: own.version,
    proto: PROTOCOL,
    go: process.version,
    host: own.host,
    port: own.port,
    headers: true,
    auth_required: true,
    tls_required: own.tlsRequired || undefined,
    tls_verify: own.tlsVerify || undefined,
    max_payload: own.maxPayload,
    jetstream: own.jetStream || undefined,
    cluster: own.cluster === own.serverName ? undefined : own.cluster,
    domain: own.domain || undefined,
    api_lvl: API_LEVEL,
    leafnode_urls: own.leafUrls,
    ws_connect_urls: own.webSocketUrls.length > 0 ? own.webSocketUrls : undefined,
    ...ABILITIES,
    ...fieldsFor(occasion),
  };
  return Buffer.from(`INFO ${JSON.stringify(fields)} \r\n`);
}

function fieldsFor(occasion: InfoOccasion): object {
  switch (occasion.kind) {
    case 'first': {
      const { connectionId, nonce, compression } = occasion;
      return { client_id: connectionId, nonce, compression, info_on_connect: true };
    }
    case 'offer':
      return { compression: occasion.compression };
    case 'settings': {
      const { connectionId, account, isSystem, imports, exports } = occasion;
      return {
        client_id: connectionId,
        info_on_connect: true,
        connect_info: true,
        remote_account: account,
        acc_is_sys: isSystem || undefined,
        import: rulesOf(imports),
        export: rulesOf(exports),
      };
    }
    case 'addresses':
      return {};
  }
}

/** Returns undefined if everything is allowed, so that the member is left out. */
function rulesOf({ allow, deny = [] }: GateRules): object | undefined {
  if (allow === undefined && deny.length === 0) return undefined;
  return { allow, deny: deny.length > 0 ? deny : undefined };
}

/** The fields of CONNECT for a connection that this server opens. */
export function connectFields(
  own: OwnFacts,
  link: {
    readonly account: string;
    readonly hub: boolean;
    readonly isolate: boolean;
    readonly denied: readonly string[];
    readonly credentials: Readonly<Record<string, string>>;
    readonly compression: string;
    readonly remote: { readonly number: number; readonly attempt: number };
  },
): JsonObject {
  return {
    ...link.credentials,
    version: own.version,
    server_id: own.serverId,
    name: own.serverName,
    cluster: own.cluster,
    domain: own.domain || undefined,
    jetstream: own.jetStream || undefined,
    headers: true,
    compress_mode: link.compression,
    remote_account: link.account,
    protocol: PROTOCOL,
    is_hub: link.hub || undefined,
    isolate: link.isolate || undefined,
    deny_pub: link.denied.length > 0 ? link.denied : undefined,
    links_system: own.linksSystem || undefined,
    remote_number: link.remote.number,
    remote_attempt: link.remote.attempt,
    ...ABILITIES,
  };
}
