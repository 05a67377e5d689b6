/** Types of the options for logins and accounts, whether they come from the file or from signed claims. */
import { flag, integer, storageSize } from '../tables/readers.ts';
import { option, type ValuesOf } from '../tables/table.ts';
import type { DialingTlsOptions } from '../tls/tls-options.ts';

/** Account of clients that belong to no other one. */
export const GLOBAL_ACCOUNT = '$G';

/** Which users may connect, and to which accounts. */
export interface SecurityOptions {
  /** Always includes the global and the system account. */
  readonly accounts: readonly AccountOptions[];
  /** Empty with `no_system_account`: the server then publishes no events, and answers no requests about itself. */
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
    | { readonly kind: 'anybody' | 'global' | 'nobody' }
    | { readonly kind: 'user'; readonly user: string };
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
  /** The operators' own claims. Empty if only their keys are configured. */
  readonly jwts: readonly string[];
  /** Public keys that may sign accounts. */
  readonly trustedKeys: readonly string[];
  /** Unix time in seconds at which a trusted key's operator claims expire. Keys without an end are left out. */
  readonly expiries: ReadonlyMap<string, number>;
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

const count = integer({ min: -1 });
const size = storageSize({ min: -1 });

/** -1: the account has no limit, and only the server's applies. */
export const ACCOUNT_LIMITS = {
  maxPayloadBytes: option('max_payload max_pay', count, -1), // Largest message.
  maxSubscriptions: option('max_subscriptions max_subs', count, -1), // Per client.
  // A limit from signed claims counts for the whole cluster.
  /** Clients on each server. */
  maxConnections: option('max_connections max_conn', count, -1),
  maxLeafNodes: option('max_leafnodes max_leafs', count, -1), // Leaf links on each server.
};

export interface AccountOptions extends ValuesOf<typeof ACCOUNT_LIMITS> {
  readonly name: string;
  /** Readable name of an account whose `name` is a key. */
  readonly title?: string;
  /** The signed claims from which these options were read. */
  readonly jwt?: string;
  readonly users: readonly UserOptions[];
  /** Undefined: the account has no JetStream. */
  readonly jetStream: AccountJetStreamOptions | undefined;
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
  readonly latency?: ServiceLatency;
}

/** Which requests to a service are measured. */
export interface ServiceLatency {
  /** Subject of the results, in the exporting account. */
  readonly subject: string;
  /** A percentage. `headers`: only requests that a tracing system has chosen. */
  readonly sampling: number | 'headers';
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
      readonly latency?: ServiceLatency;
    }
);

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
export const ACCOUNT_JETSTREAM = {
  maxMemoryBytes: option('max_memory max_mem mem memory', size, -1), // Size of all memory streams, replicas counted.
  /** Size of all file streams, replicas counted. */
  maxStorageBytes: option('max_file max_store max_disk store disk', size, -1),
  maxStreams: option('max_streams streams', count, -1), // Number of streams.
  maxConsumers: option('max_consumers consumers', count, -1), // Per stream.
  maxAckPending: option('max_ack_pending', count, -1), // Per consumer.
  memoryMaxStreamBytes: option('mem_max_stream_bytes memory_max_stream_bytes', size, -1), // Size of one memory stream.
  storageMaxStreamBytes: option('disk_max_stream_bytes store_max_stream_bytes', size, -1), // Size of one file stream.
  /** `true`: each stream must have `max_bytes`. */
  maxBytesRequired: option('max_bytes_required max_stream_bytes max_bytes', flag, false),
};

export interface AccountJetStreamOptions extends ValuesOf<typeof ACCOUNT_JETSTREAM> {
  /**
   * Limits for streams by their number of replicas, as `R1` or `R3`. They count one replica of each stream, and replace
   * all limits above. Undefined: those apply to all streams together, and count every replica.
   */
  readonly tiers?: Readonly<Record<string, AccountJetStreamOptions>>;
}
