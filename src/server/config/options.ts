/** Owns the options of a server, after file, flags and defaults were combined. They are frozen, and read once. */
import type { EncryptionOptions } from '../../raft/index.ts';
import type { LimitOptions } from './limits.ts';
import type { RouteAddress } from './readers.ts';
import type { DialingTlsOptions, TlsOptions } from './tls-options.ts';

/** Account of clients that belong to no other one. */
export const GLOBAL_ACCOUNT = '$G';

export interface ServerOptions extends LimitOptions {
  /** Undefined: the server's id is also its name. */
  readonly serverName: string | undefined;
  readonly host: string;
  /** -1: any free port. */
  readonly port: number;
  /** `host:port` or `host` that clients and peers are told instead of the listener's. */
  readonly clientAdvertise: string | undefined;
  /** Undefined: clients connect without TLS. */
  readonly tls: TlsOptions | undefined;
  /** Whether clients may connect without TLS although `tls` is set. */
  readonly allowNonTls: boolean;
  readonly monitoring: MonitoringOptions | undefined;
  readonly jetStream: JetStreamOptions | undefined;
  readonly cluster: ClusterOptions | undefined;
  readonly webSocket: WebSocketOptions | undefined;
  readonly leafNodes: LeafNodeOptions | undefined;
  readonly security: SecurityOptions;
  /** See `default-domains.ts`. */
  readonly defaultDomains: Readonly<Record<string, string>>;

  readonly log: LogOptions;
  readonly pidFile: string | undefined;
  readonly portsFileDir: string | undefined;
  /** Tags such as `key:value`, for placement and filters. */
  readonly serverTags: readonly string[];
  readonly serverMetadata: Readonly<Record<string, string>>;
  readonly featureFlags: FeatureFlags;

  readonly configFile: string | undefined;
  /** `sha256:<hex>` of the file without its includes. Empty without a file. */
  readonly configDigest: string;
}

/** Which users may connect, and to which accounts. */
export interface SecurityOptions {
  /** Always includes the global and the system account. */
  readonly accounts: readonly AccountOptions[];
  readonly systemAccount: string;
  /** Token that logs a client in to the global account. */
  readonly token: string | undefined;
  /** Permissions of clients that log in with the token. */
  readonly tokenPermissions: PermissionOptions | undefined;
  /**
   * How clients without credentials are treated. `anybody`: no login is configured, and credentials are ignored.
   * `global`: they are in the global account. `user`: they are this user. `nobody`: they are refused.
   */
  readonly anonymous:
    { readonly kind: 'anybody' | 'global' | 'nobody' } | { readonly kind: 'user'; readonly user: string };
  /** Time limit for a client's login. */
  readonly timeoutMs: number;
  /** If set, accounts and users come from signed claims, and `accounts` has only those that always exist. */
  readonly operator?: OperatorOptions | undefined;
  readonly callout?: CalloutOptions | undefined;
}

/** An external service that decides about logins by signing claims for clients (auth callout). */
export interface CalloutOptions {
  /** Public key of the account that signs the answers. */
  readonly issuer: string;
  /** Users that log in with their own credentials, without the service. The service itself must be one of them. */
  readonly users: readonly string[];
  /** Account in which the service listens. */
  readonly account: string;
  /** Public curve key of the service. Undefined: requests are not encrypted. */
  readonly xkey: string | undefined;
  /**
   * Accounts in which the service may place clients. Users of other accounts log in with their own credentials. Empty:
   * all accounts.
   */
  readonly allowedAccounts: readonly string[];
}

/** Whose signatures on accounts the server trusts, and where it gets the accounts' claims. */
export interface OperatorOptions {
  /** Public keys that may sign accounts. */
  readonly trustedKeys: readonly string[];
  /** Whether only an account's signing keys may sign users, and not the account's own key. */
  readonly strictSigningKeys: boolean;
  readonly systemAccount: string | undefined;
  readonly resolver: ResolverOptions;
  /** For a resolver with an `https` URL. Undefined: the machine's authorities count, and no certificate is sent. */
  readonly resolverTls?: DialingTlsOptions | undefined;
  readonly preload: readonly { readonly account: string; readonly jwt: string }[];
  /** If not empty, only clients of these accounts and of the system account may connect. */
  readonly pinnedAccounts: readonly string[];
  /** Claims for clients that have none of their own. */
  readonly sentinel: { readonly jwt: string } | undefined;
}

export type ResolverOptions =
  | { readonly kind: 'memory' }
  /** The account's key is appended to the URL, which ends with a slash. */
  | { readonly kind: 'url'; readonly url: string }
  | DirectoryResolverOptions;

export interface DirectoryResolverOptions {
  /**
   * `full`: stores every account, and keeps in step with other servers. `cache`: stores only accounts in use, and gets
   * them from other servers.
   */
  readonly kind: 'full' | 'cache';
  readonly directory: string;
  /** Time limit for another server's answer. */
  readonly timeoutMs: number;
  /** How many accounts are stored. 0: any number. */
  readonly limit: number;
  readonly allowDelete: boolean;
  /** Whether the files of deleted accounts are removed. Otherwise they are renamed. */
  readonly hardDelete: boolean;
  readonly syncMs: number;
  /** How long a cached account is kept. Undefined: as long as there is room. */
  readonly keepMs: number | undefined;
}

export interface AccountOptions {
  readonly name: string;
  /** Readable name of an account whose `name` is a key. */
  readonly title?: string;
  /** The signed claims from which these options were read. */
  readonly jwt?: string;
  readonly users: readonly UserOptions[];
  /** Undefined: the account has no JetStream. */
  readonly jetStream: AccountJetStreamOptions | undefined;
  /** -1: the server's limit applies. */
  readonly maxPayloadBytes: number;
  readonly maxSubscriptions: number;
  /** Most clients of the account: on this server, or with an operator in the whole cluster. -1: any number. */
  readonly maxConnections: number;
  /** Most leaf links of other servers to the account on this server. -1: any number. */
  readonly maxLeafNodes: number;
  readonly exports: readonly ExportOptions[];
  readonly imports: readonly ImportOptions[];
  readonly mappings: readonly SubjectMappingOptions[];
  /** Tracing of messages that have a `traceparent` header. Undefined: the header has no effect. */
  readonly trace?: AccountTraceOptions;
}

export interface AccountTraceOptions {
  /** Literal subject in the account to which traces are published. */
  readonly destination: string;
  /** Percentage of such messages that are traced. */
  readonly sampling: number;
}

/** Subjects to which messages for `source` are published instead. */
export interface SubjectMappingOptions {
  readonly source: string;
  readonly destinations: readonly {
    readonly subject: string;
    readonly percent: number;
    /**
     * Only servers in this cluster use the destination. Undefined: all servers in clusters that no other destination
     * names.
     */
    readonly cluster: string | undefined;
  }[];
}

/** Subjects that an account offers to other accounts. */
export interface ExportOptions {
  readonly kind: 'stream' | 'service';
  readonly subject: string;
  /** Accounts that may import this. Undefined: all. */
  readonly accounts: readonly string[] | undefined;
  readonly response: ServiceResponse;
  /** Position of the token that must be the importing account, counted from 1. 0: there is none. */
  readonly accountTokenPosition: number;
  /** Whether traces show the importing account who receives its requests. */
  readonly allowTrace?: boolean;
}

/** How many answers a service sends, and the time limit for each. */
export interface ServiceResponse {
  readonly type: 'singleton' | 'stream' | 'chunked';
  readonly timeoutMs: number;
}

/** Subjects that an account uses from another account: messages published there, or a service that answers there. */
export type ImportOptions = {
  /** The exporting account. */
  readonly account: string;
  /** Subject in the exporting account. Wildcards are `*` and `>`. */
  readonly subject: string;
  /** Subject in the importing account, with the same wildcards. */
  readonly local: string;
  /** Mappings between the two subjects: from the exporting account's to the local one, and back. */
  readonly localMapping: string;
  readonly remoteMapping: string;
  /** Whether a trace may continue in the other account. */
  readonly allowTrace?: boolean;
} & (
  | { readonly kind: 'stream' }
  | {
      readonly kind: 'service';
      /** Whether the service is told who sends a request. */
      readonly share: boolean;
      readonly response: ServiceResponse;
    }
);

/** Names are the same as in the file. */
export interface FeatureFlags {
  /** Whether the reply subjects for acks and flow control include domain and account. */
  readonly js_ack_fc_v2: boolean;
}

export interface UserOptions {
  /** User name, or the public key of a user that logs in with a signature. Unique across all accounts. */
  readonly user: string;
  readonly isNkey?: boolean;
  /** The password, or its bcrypt hash. Empty for keys. */
  readonly password: string;
  /** Undefined: the user may do everything. */
  readonly permissions?: PermissionOptions | undefined;
  /** Types of connection that the user may use. Undefined: any. */
  readonly connectionTypes?: readonly ConnectionType[] | undefined;
}

export const CONNECTION_TYPES = [
  'STANDARD',
  'WEBSOCKET',
  'LEAFNODE',
  'LEAFNODE_WS',
  'MQTT',
  'MQTT_WS',
  'IN_PROCESS',
] as const;
export type ConnectionType = (typeof CONNECTION_TYPES)[number];

/** A user's configured rights to publish and subscribe. */
export interface PermissionOptions {
  readonly publish: SubjectRules;
  /** A rule may have a queue group after the subject. */
  readonly subscribe: SubjectRules;
  /** Undefined: the user may answer requests only where `publish` allows it. */
  readonly responses: ResponseOptions | undefined;
}

export interface SubjectRules {
  /** Undefined: everything is allowed. */
  readonly allow: readonly string[] | undefined;
  /** Takes precedence over `allow`. */
  readonly deny: readonly string[];
}

/** How often and for how long a user may publish to the reply subject of a received message. Infinity: no limit. */
export interface ResponseOptions {
  readonly max: number;
  readonly expiresMs: number;
}

/** JetStream limits of an account. -1: no limit. */
export interface AccountJetStreamOptions {
  readonly maxMemoryBytes: number;
  readonly maxStorageBytes: number;
  readonly maxStreams: number;
  /** Most consumers per stream. */
  readonly maxConsumers: number;
  readonly maxAckPending: number;
  readonly memoryMaxStreamBytes: number;
  readonly storageMaxStreamBytes: number;
  readonly maxBytesRequired: boolean;
  /**
   * Limits for streams by their number of replicas, as `R1` or `R3`. They count one replica of each stream, and replace
   * all limits above. Undefined: those apply to all streams together, and count every replica.
   */
  readonly tiers?: Readonly<Record<string, AccountJetStreamOptions>>;
}

export interface MonitoringOptions {
  readonly host: string;
  /** -1: any free port. */
  readonly port: number;
  /** Empty, or `/prefix` without a slash at its end. */
  readonly basePath: string;
  /** Whether to use HTTPS, with the same certificates as for clients. */
  readonly secure: boolean;
  readonly console: ConsoleOptions;
}

/** The web page for operators, served together with the monitoring documents. */
export interface ConsoleOptions {
  readonly enabled: boolean;
  /** Whether logged-in users may read messages, within their permissions. */
  readonly messages: boolean;
  /** Whether logged-in users may change streams and consumers, within their permissions. */
  readonly actions: boolean;
}

/** The listener for WebSocket clients, for example browsers. */
export interface WebSocketOptions {
  readonly host: string;
  /** -1: any free port. */
  readonly port: number;
  /** `host:port` or `host` that clients and peers are told instead of the listener's. */
  readonly advertise: string | undefined;
  /** Undefined: clients connect without TLS. */
  readonly tls: TlsOptions | undefined;
  /** Whether messages are compressed if the client supports it. */
  readonly compression: boolean;
  /** Whether only pages with the same origin as this listener may connect. */
  readonly sameOrigin: boolean;
  /** Allowed origins, such as `https://example.com`. Empty: all origins. */
  readonly allowedOrigins: readonly string[];
  readonly handshakeTimeoutMs: number;
  /** Undefined: the server's setting applies. */
  readonly pingIntervalMs: number | undefined;
  /** Names of cookies whose values are used for credentials that CONNECT does not have. */
  readonly cookies: Readonly<Record<'user' | 'pass' | 'authToken' | 'jwt', string | undefined>>;
  /** Additional headers in the answer to the handshake. */
  readonly headers: Readonly<Record<string, string>>;
  /** Undefined: the server's setting applies. */
  readonly security: SecurityOptions | undefined;
}

/**
 * How a side of a link compresses its output. `accept`: as the other side asks. `s2_auto`: only if the link is slow.
 * `s2_uncompressed`: in the compressed format, but without compression. The others compress with different effort.
 */
export type LeafCompression = 'off' | 'accept' | 's2_auto' | 's2_uncompressed' | 's2_fast' | 's2_better' | 's2_best';

/** Links to servers outside this server's cluster. */
export interface LeafNodeOptions {
  /** Undefined: this server opens links, but accepts none. */
  readonly listener: LeafListenerOptions | undefined;
  readonly remotes: readonly LeafRemoteOptions[];
  /** Shortest time between the end of a link and the next attempt. */
  readonly reconnectMs: number;
  readonly dialTimeoutMs: number;
  /** Servers with older versions are refused. */
  readonly minVersion: string | undefined;
  /** Whether linked servers are not told about the interest of one another. */
  readonly isolate: boolean;
  /** Undefined: the server's setting applies. */
  readonly writeDeadlineMs: number | undefined;
}

export interface LeafListenerOptions {
  readonly host: string;
  /** -1: any free port. */
  readonly port: number;
  /** `host:port` or `host` that other servers are told instead of the listener's. */
  readonly advertise: string | undefined;
  /** Whether other servers are told no further addresses than the one that they used. */
  readonly noAdvertise: boolean;
  readonly tls: TlsOptions | undefined;
  readonly compression: LeafCompression;
  readonly login: LeafLoginOptions;
}

export interface LeafLoginOptions {
  /** Users that may open leaf links. Undefined: all users that may connect as clients. */
  readonly security: SecurityOptions | undefined;
  /** Account of servers that need no credentials. Undefined: the global one. */
  readonly account: string | undefined;
  readonly timeoutMs: number;
}

/** A server, or several in one cluster, to which this server opens a leaf link. */
export interface LeafRemoteOptions {
  readonly urls: readonly LeafUrl[];
  /** Account on this side of the link. */
  readonly account: string;
  /** File with the credentials. It is read again for each attempt. */
  readonly credentialsFile: string | undefined;
  /** Secret part of the user's key. */
  readonly seed: string | undefined;
  /** Undefined: the default settings, if the other side or its URL asks for TLS. */
  readonly tls: DialingTlsOptions | undefined;
  readonly compression: LeafCompression;
  /** Whether this server is the hub of the link. */
  readonly hub: boolean;
  /** Subjects that are not received over the link, and subjects that are not sent. */
  readonly denyImports: readonly string[];
  readonly denyExports: readonly string[];
  /** Whether the other side is not told about the interest of servers that link to this one. */
  readonly isolate: boolean;
  /** Whether the other side is asked not to tell about the interest of its other links. */
  readonly requestIsolation: boolean;
  /** Whether the URLs are tried in their order, instead of beginning with a random one. */
  readonly keepOrder: boolean;
  /** Whether to ignore further addresses that the other side sends. */
  readonly ignoreDiscovered: boolean;
  /** HTTP proxy for URLs of WebSockets. Undefined: connections are direct. */
  readonly proxy: LeafProxy | undefined;
  /** After this time without a link, other nodes lead the account's streams. Undefined: leaders stay. */
  readonly migrateAfterMs: number | undefined;
  readonly firstInfoTimeoutMs: number;
  readonly dialTimeoutMs: number;
}

export interface LeafProxy {
  readonly host: string;
  readonly port: number;
  /** `user:password`. Undefined: the proxy needs none. */
  readonly credentials: string | undefined;
  readonly timeoutMs: number;
}

export interface LeafUrl {
  /** IPv6 addresses have no brackets. */
  readonly host: string;
  readonly port: number;
  readonly user: string | undefined;
  readonly password: string | undefined;
  readonly secure: boolean;
  readonly webSocket: boolean;
  /** Path before that of leaf links, only for WebSockets. */
  readonly path: string;
}

export interface JetStreamOptions {
  /** Directory for everything durable: the configured one with `jetstream` appended. */
  readonly storeDir: string;
  /** Whether no directory was configured. Then the data may not survive a reboot. */
  readonly storeDirIsTemporary: boolean;
  /** Undefined: a share of the machine's memory, or of the disk's free space at the start (see `storage-budget.ts`). */
  readonly maxMemoryBytes: number | undefined;
  readonly maxFileBytes: number | undefined;
  readonly domain: string | undefined;
  /** `always`: an acknowledged message is on disk. A number allows one fsync per so many milliseconds instead. */
  readonly sync: 'always' | number;
  /** Whether API requests with unknown fields are refused. */
  readonly strict: boolean;
  /** Prefix of a server tag. The replicas of a stream must be on servers with different values of this tag. */
  readonly uniqueTag: string | undefined;
  /** Whether this server gives and takes leaderships of streams, to even out the load. */
  readonly balanceLeaders: boolean;
  /** Undefined: stored data is not encrypted. */
  readonly encryption: EncryptionOptions | undefined;
  readonly limits: JetStreamLimits;
}

/** Limits for JetStream. 0: no limit. */
export interface JetStreamLimits {
  readonly maxAckPending: number;
  readonly maxHaAssets: number;
  /** Most consumers of a stream for which neither it nor its account has a limit. */
  readonly defaultMaxConsumers: number;
  readonly maxRequestBatch: number;
  readonly duplicateWindowMs: number;
  /** Limits for atomic batches. 0: the default. */
  readonly batch: {
    readonly maxOpenPerStream: number;
    readonly maxOpen: number;
    readonly maxMsgs: number;
    readonly timeoutMs: number;
  };
}

export interface ClusterOptions {
  readonly name: string;
  readonly host: string;
  /** -1: any free port. */
  readonly port: number;
  readonly routes: readonly RouteAddress[];
  /** TLS between nodes, where both sides need a certificate. Undefined: connections are not encrypted. */
  readonly tls: TlsOptions | undefined;
  /** Credentials that other nodes must send. Undefined: none. */
  readonly authorization: ClusterCredentials | undefined;
  /** `host:port` that other servers are told instead of the listener's. */
  readonly advertise: string | undefined;
  /** Whether clients are not told about the other servers of the cluster. */
  readonly noAdvertise: boolean;
  readonly pingIntervalMs: number;
  readonly pingMax: number;
}

export interface ClusterCredentials {
  readonly user: string;
  readonly password: string;
  readonly timeoutMs: number;
}

export interface LogOptions {
  /** Undefined: the log goes to stderr. */
  readonly file: string | undefined;
  /** When the log file exceeds this size, it is renamed and a new one begins. 0: never. */
  readonly sizeLimitBytes: number;
  /** How many log files are kept, including the current one. 0: all. */
  readonly maxFiles: number;
  readonly time: boolean;
  readonly timeUtc: boolean;
  readonly debug: boolean;
  /** Whether to log the protocol. */
  readonly trace: boolean;
  /** Whether to log messages of the server itself as well. */
  readonly traceVerbose: boolean;
  /** Whether to log only the headers of messages. */
  readonly traceHeaders: boolean;
  /** How many bytes of each message are logged. 0: all. */
  readonly maxTracedBytes: number;
}
