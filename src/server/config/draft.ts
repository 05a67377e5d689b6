/** Owns the options while they are being read: as written, without defaults and without checks across options. */
import type { CipherName } from '../../raft/index.ts';
import type { LimitOptions } from './limits.ts';
import type { ClusterCredentials, FeatureFlags } from './options.ts';
import type { GatewayDraft } from './gateway.ts';
import type { LeafNodesDraft } from './leafnodes.ts';
import type { OperatorDraft } from './operator.ts';
import type { Position } from './problems.ts';
import type { RouteAddress } from './readers.ts';
import { emptySecurity, type SecurityDraft } from './security.ts';
import type { Draft } from './section.ts';
import type { TlsOptions } from './tls-options.ts';
import type { TlsDraft } from './tls.ts';
import type { WebSocketDraft } from './websocket.ts';

export const CONSOLE_LEVELS = ['off', 'view', 'messages', 'actions'] as const;
export type ConsoleLevel = (typeof CONSOLE_LEVELS)[number];

type GeneralDraft = Draft<{
  serverName: string;
  host: string;
  port: number;
  clientAdvertise: string;
  tls: TlsOptions;
  /** Flags for TLS from the command line, which replace `tls`. False: no TLS. */
  tlsFlags: Pick<TlsDraft, 'certFile' | 'keyFile' | 'caFile' | 'verify'> | false;
  allowNonTls: boolean;
  httpHost: string;
  httpPort: number;
  httpsHost: string;
  httpsPort: number;
  httpBasePath: string;
  /** Features that the web console offers; see `ConsoleOptions`. */
  console: ConsoleLevel;
  storeDir: string;
  debug: boolean;
  trace: boolean;
  traceVerbose: boolean;
  traceHeaders: boolean;
  maxTracedBytes: number;
  logFile: string;
  logSizeLimitBytes: number;
  logMaxFiles: number;
  logTime: boolean;
  logTimeUtc: boolean;
  pidFile: string;
  portsFileDir: string;
  serverTags: readonly string[];
  serverMetadata: Readonly<Record<string, string>>;
  featureFlags: FeatureFlags;
  defaultDomains: Readonly<Record<string, string>>;
}>;

export interface OptionsDraft extends GeneralDraft, Draft<LimitOptions> {
  readonly jetStream: JetStreamDraft;
  readonly cluster: ClusterDraft;
  readonly security: SecurityDraft;
  readonly operator: OperatorDraft;
  readonly webSocket: WebSocketDraft;
  readonly leafNodes: LeafNodesDraft;
  readonly gateway: GatewayDraft;
  /** Positions in the file of options that are checked against others. */
  readonly positions: Map<string, Position>;
}

export type JetStreamDraft = Draft<{
  enabled: boolean;
  storeDir: string;
  maxMemoryBytes: number;
  maxFileBytes: number;
  domain: string;
  sync: 'always' | number;
  strict: boolean;
  uniqueTag: string;
  balanceLeaders: boolean;
  encryptionKey: string;
  previousEncryptionKey: string;
  cipher: CipherName;
  maxAckPending: number;
  maxHaAssets: number;
  maxRequestBatch: number;
  defaultMaxConsumers: number;
  duplicateWindowMs: number;
  batchMaxOpenPerStream: number;
  batchMaxOpen: number;
  batchMaxMsgs: number;
  batchTimeoutMs: number;
}>;

export type ClusterDraft = Draft<{
  defined: boolean;
  name: string;
  host: string;
  port: number;
  routes: readonly RouteAddress[];
  tls: TlsOptions;
  authorization: ClusterCredentials;
  advertise: string;
  noAdvertise: boolean;
  pingIntervalMs: number;
  pingMax: number;
}>;

/** Options from the command line. They override those in the file. */
export type FlagOverrides = Omit<OptionsDraft, 'positions' | 'operator' | 'webSocket' | 'leafNodes' | 'gateway'>;

export function emptyOverrides(): FlagOverrides {
  return { jetStream: {}, cluster: {}, security: emptySecurity() };
}

export function emptyDraft(): OptionsDraft {
  return {
    ...emptyOverrides(),
    operator: {},
    webSocket: { login: {} },
    leafNodes: { remotes: [] },
    gateway: { remotes: [] },
    positions: new Map(),
  };
}
