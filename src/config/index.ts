/**
 * Public interface of config/, which reads the configuration file and the flags, checks them, and returns the server's
 * options. load.ts is the entry point, and server-options.ts lists the options.
 */
export { CALLOUT_SUBJECT, withoutCalloutRequests } from './accounts/callout.ts';
export { emptyOverrides, type FlagOverrides } from './draft.ts';
export { otherMachines } from './launch.ts';
export { loadOptions, type LoadedOptions } from './load.ts';
export { mappingProblem, mappingsIn } from './accounts/mappings.ts';
export { CONNECTION_TYPES, GLOBAL_ACCOUNT } from './accounts/options.ts';
export type {
  AccountJetStreamOptions,
  AccountOptions,
  CalloutOptions,
  ConnectionType,
  DirectoryResolverOptions,
  ExportOptions,
  ImportOptions,
  OperatorOptions,
  PermissionOptions,
  ResponseOptions,
  SecurityOptions,
  SubjectMappingOptions,
  SubjectRules,
  UserOptions,
} from './accounts/options.ts';
export { isUnprotected } from './listeners/cluster-login.ts';
export { MQTT, type MqttOptions, mqttStartProblem } from './listeners/mqtt.ts';
export type { WebSocketOptions } from './listeners/websocket.ts';
export type {
  LeafCompression,
  LeafListenerOptions,
  LeafNodeOptions,
  LeafProxy,
  LeafRemoteOptions,
  LeafUrl,
} from './listeners/leafnodes.ts';
export { LOG_FORMATS } from './server-options.ts';
export type { ConsoleOptions, ClusterOptions, JetStreamOptions, LogOptions, ServerOptions } from './server-options.ts';
export { responseOptions, withResponses } from './accounts/permissions.ts';
export { ConfigError, Problems } from './tables/problems.ts';
export { parseAddress, invalidRoute, parseRoute } from './tables/readers.ts';
export { planReload, withRunningPorts } from './reload.ts';
export { assembleSharing } from './sharing/import-rules.ts';
export type { ExportDraft, ImportDraft } from './sharing/sharing.ts';
export { memoryStoreWarning, storageBudget, type StorageBudget } from './storage-budget.ts';
export { CIPHER_SUITES, CURVE_NAMES } from './tls/tls-names.ts';
export type { DialingTlsOptions, TlsKeyPair, TlsOptions } from './tls/tls-options.ts';
export type { RouteAddress } from './tables/readers.ts';
export { CLUSTER_AUTH_TIMEOUT_MS } from './time-limits.ts';
export { parseSyslogAddress, type SyslogAddress, syslogAddressProblem } from './syslog-address.ts';
export { type DefaultDomains, withDefaultDomain } from './accounts/default-domains.ts';
export { Offers } from './sharing/offers.ts';
export { configuredListeners, type ListenerName, LISTENERS } from './listeners/listeners.ts';
export { hasOperator, isOpenToAll } from './accounts/rescue-rights.ts';
