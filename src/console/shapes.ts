/**
 * Types of the JSON that the server sends to the console's page. Both are compiled against this file, so it imports
 * only types.
 */
import type { Condition, Severity } from '../base/api/condition.ts';
import type { ConsumerFacts, KeepingRules, StreamFacts } from '../base/config/edit-facts.ts';
import type { MqttSessionInfo, MqttSessionPage } from '../base/api/mqtt-session-api.ts';

/** The rows of each view. */
export interface ViewRows {
  readonly servers: ServerRow | SilentServerRow;
  readonly streams: StreamRow;
  readonly consumers: ConsumerRow;
  readonly connections: ConnectionRow;
  readonly stream: { readonly info: StreamInfo };
  readonly consumer: ConsumerDetails;
  readonly connection: ConnectionRow & ConnectionDetails;
  /** Connections that receive some of the asked subjects. */
  readonly subscribers: ConnectionRow & { readonly subjects: readonly string[] };
  readonly blockedKeys: BlockedKeyRow;
  readonly jobKeys: { readonly seq: number; readonly key?: string };
  /** Connections that are one of the asked workers. */
  readonly workers: ConnectionRow & { readonly worker: string };
  /** One row from each server that has recorded something. */
  readonly history: HistoryRow;
}

export type ViewName = keyof ViewRows;

/** `stopped`: a stream without a leader. */
export type RowState = 'stopped' | 'trouble' | 'healthy';

export interface View<Row> {
  readonly rows: readonly Row[];
  readonly total: number;
  /** Rows in each state, before the filter by state. */
  readonly counts: Readonly<Record<RowState, number>>;
  /** Servers that did not answer. */
  readonly silent: readonly string[];
  readonly clusterName?: string;
  /** True if the server that shows the console can't tell whether its list of streams is up to date. */
  readonly isListInDoubt: boolean;
  /** Whether the server that shows the console runs an MQTT broker. */
  readonly hasMqtt: boolean;
  /** The features that the configuration allows for users who log in. */
  readonly may: { readonly messages: boolean; readonly actions: boolean };
}

/** The answer of each action that the page reads. */
export interface Answers {
  readonly login: { readonly account: string; readonly isSystemAccount: boolean; readonly rights: Rights };
  readonly permitted: object;
  readonly messages: MessagePage;
  readonly latestMessages: MessagePage;
  readonly payloads: { readonly payloads: readonly string[]; readonly next?: number };
  readonly keys: EntryPage;
  readonly objects: EntryPage;
  readonly subjects: SubjectsPage;
  readonly blockedKeys: { readonly keys: readonly BlockedKeyRow[] };
  readonly jobKeys: { readonly keys: readonly ViewRows['jobKeys'][] };
  readonly deadLetterStreams: { readonly names: readonly string[] };
  readonly deadLetters: MessagePage;
  /** `next` and `upTo` continue the run. `problem`: why the first of the `skipped` dead letters can't go back. */
  readonly redrive: {
    readonly redriven: number;
    readonly skipped: number;
    readonly problem?: string;
    readonly next?: number;
    readonly upTo?: number;
  };
  /** `seq` is missing if the stream sends no acknowledgements. `interest`: only with that retention. */
  readonly publish: { readonly seq?: number; readonly isDuplicate?: boolean; readonly interest?: 'none' | 'possible' };
  readonly putKey: { readonly seq: number };
  readonly saveStream: Saved;
  readonly saveConsumer: Saved;
  readonly deleteStream: object;
  readonly deleteConsumer: Edited;
  readonly retryJob: { readonly isPaused: boolean; readonly hasWorker: boolean };
  readonly terminateJob: object;
  readonly deleteMessage: object;
  readonly purgeStream: { readonly purged: number };
  readonly stepDownStream: object;
  readonly stepDownMeta: object;
  readonly pauseConsumer: object;
  readonly resetConsumer: Edited & { readonly reset_seq: number };
  readonly mqttSessions: MqttSessionPage;
  readonly mqttSession: MqttSessionInfo;
  readonly deleteMqttSession: object;
}

/** What the page may offer to a login. The server checks each request all the same. */
export interface Rights {
  readonly hasJetStream: boolean;
  /** The subjects to which the user may publish. None if it can't get answers. */
  readonly allow: readonly string[];
  readonly deny: readonly string[];
}

export interface Edited {
  /** If the edit may have removed messages: a sentence on what the stream held and holds. */
  readonly outcome?: string | undefined;
}

export interface Saved extends Edited {
  /** False if the stream or consumer had this configuration already. */
  readonly isChanged: boolean;
  /** How the result differs from what the user asked for, as a sentence that begins in lower case. */
  readonly remark?: string | undefined;
}

export type { Condition, Severity };

interface Ranked {
  /** When the figures were read. */
  readonly atMs: number;
  /** Higher for rows in trouble, then for busy ones. */
  readonly rank: number;
}

export interface SilentServerRow {
  readonly name: string;
  readonly version: string;
  readonly isUp: boolean;
  /** Every list of conditions has the worst first, and is empty while all is well. */
  readonly conditions: readonly Condition[];
}

export interface ServerRow extends SilentServerRow, Ranked {
  /** The address of the server's own console. Undefined: it has none, or its host is unknown. */
  readonly consoleUrl: string | undefined;
  readonly isMetaLeader: boolean;
  /** As in `View`, for this server. Servers of 0.12.0 don't send it. */
  readonly isListInDoubt?: boolean;
  readonly streams: number;
  readonly led: number;
  readonly consumers: number;
  readonly fileBytes: number;
  readonly fileLimitBytes: number | undefined;
  readonly memoryLimitBytes: number | undefined;
  readonly diskFreeBytes: number | undefined;
  readonly diskTotalBytes: number | undefined;
  readonly connections: number;
  readonly inMessages: number;
  readonly outMessages: number;
  readonly inBytes: number;
  readonly outBytes: number;
  readonly residentBytes: number;
  readonly uptimeSeconds: number;
}

export interface ReplicaRow {
  readonly name: string;
  readonly state: 'leader' | 'current' | 'behind' | 'offline' | 'unknown';
  readonly lag: number;
  /** Set while the replica is sent a copy of the stream: how far that is, in words. */
  readonly copy?: string;
}

/** The figures are missing if the server that reports the stream has no replica of it. */
export interface StreamRow extends Ranked {
  readonly account: string;
  readonly name: string;
  /** Tells streams of the same name apart. */
  readonly created: string;
  readonly storage: string;
  readonly leader: string | undefined;
  readonly replicas: readonly ReplicaRow[];
  readonly origins: readonly {
    readonly kind: string;
    readonly name: string;
    readonly api?: string;
    readonly lag: number;
  }[];
  readonly conditions: readonly Condition[];
  readonly messages?: number;
  readonly bytes?: number;
  readonly firstSeq?: number;
  readonly lastSeq?: number;
  readonly consumers?: number;
  readonly maxBytes?: number;
  readonly maxMessages?: number;
}

export interface ConsumerRow extends Ranked {
  readonly account: string;
  readonly stream: string;
  readonly name: string;
  /** When the stream and the consumer were created. */
  readonly created: string;
  readonly consumerCreated: string;
  readonly isPaused: boolean;
  readonly isPush: boolean;
  readonly pending: number;
  readonly ackPending: number;
  readonly maxAckPending: number;
  readonly redelivered: number;
  readonly waiting: number;
  readonly deliveredSeq: number;
  readonly ackFloorSeq: number;
  readonly dropped?: { readonly count: number; readonly secondsAgo: number } | undefined;
  readonly oldestUndeliveredSeconds?: number | undefined;
  readonly deliveries: number;
  readonly conditions: readonly Condition[];
  /** The state to show if there is no condition. */
  readonly activity: 'working' | 'up to date' | 'device away';
}

export interface ConnectionRow extends Ranked {
  readonly node: string;
  readonly id: number;
  /** Changes with each start of the server, which then uses the same `id` again. */
  readonly serverId: string;
  readonly account: string;
  readonly user: string;
  readonly name: string;
  readonly program: string;
  readonly address: string;
  readonly isEncrypted: boolean;
  readonly sinceMs: number;
  readonly roundTripMs: number | undefined;
  readonly subscriptions: number;
  readonly pendingBytes: number;
  readonly inMessages: number;
  readonly outMessages: number;
  readonly inBytes: number;
  readonly outBytes: number;
  /** Messages per second, only in the list. Missing at the first look. */
  readonly inRate?: number;
  readonly outRate?: number;
  /** Bytes per second. Servers of 0.12.0 don't send them. */
  readonly inByteRate?: number;
  readonly outByteRate?: number;
  readonly isSlow: boolean;
}

export interface ConnectionDetails {
  readonly type: string;
  readonly activeMs: number;
  /** Undefined: the connection is open. */
  readonly closed: { readonly atMs: number; readonly reason: string } | undefined;
  /** The subscriptions that received most messages. */
  readonly busiest: readonly {
    readonly sid: string;
    readonly subject: string;
    readonly queue: string | undefined;
    readonly messages: number;
  }[];
}

/** A configuration in the form of the JetStream API. */
export type Config = Readonly<Record<string, unknown>>;

/** A field of a configuration, or a key of its metadata, that the user has changed. A missing value is not set. */
export interface ConfigEdit {
  readonly field: string;
  readonly isMetadata?: boolean;
  readonly from?: unknown;
  readonly to?: unknown;
}

/** The fields of `STREAM.INFO` that the console reads. */
export interface StreamInfo {
  readonly created: string;
  readonly config: Config &
    KeepingRules & {
      readonly name: string;
      readonly subjects?: readonly string[];
      readonly no_ack?: boolean;
      readonly max_msg_size?: number;
      readonly max_bytes?: number;
    };
  readonly state: StreamFacts['state'] & {
    readonly num_subjects?: number;
    readonly consumer_count: number;
    readonly last_seq: number;
    readonly last_ts: string;
  };
}

/** The fields of `CONSUMER.INFO` that the console reads. */
export interface ConsumerInfoJson extends ConsumerFacts {
  readonly created: string;
  readonly config: Config & {
    readonly ack_policy?: string;
    readonly ack_wait?: number;
    readonly max_deliver?: number;
    readonly deliver_subject?: string;
    readonly metadata?: Readonly<Record<string, string>>;
  };
  readonly paused?: boolean;
  readonly num_pending: number;
  readonly num_ack_pending: number;
  readonly num_waiting?: number;
  readonly push_bound?: boolean;
  readonly delivered: { readonly consumer_seq: number; readonly last_active?: string };
  readonly ack_floor: { readonly stream_seq: number; readonly last_active?: string };
  readonly millrace?: {
    readonly num_delayed?: number;
    readonly num_timed_out_in_buffer?: number;
    readonly num_blocked_keys?: number;
    readonly num_passed_over?: number;
    /** Missing without dead letters. */
    readonly dead_letters_sent?: number;
    readonly num_dead?: number;
    readonly dead_letter_problem?: string;
  };
}

/**
 * The outcome of terminating a message: it becomes a dead letter, or the stream's retention treats it as acknowledged.
 */
export type Termination = 'deadLetter' | 'workqueue' | 'interest' | 'limits';

export interface ConsumerDetails {
  readonly info: ConsumerInfoJson;
  readonly termination: Termination;
  readonly outstanding: readonly OutstandingMessage[];
  readonly pulls: readonly { readonly inbox: string; readonly wanted: number }[];
}

export interface OutstandingMessage {
  readonly seq: number;
  readonly deliveries: number;
  readonly ageSeconds: number;
  /** Time until the ack wait or the delay ends. Undefined: it never does. */
  readonly dueInMs: number | undefined;
  /** Time since the present attempt began. Undefined: the message waits for the next one. */
  readonly heldMs?: number | undefined;
  readonly worker?: string | undefined;
}

export interface BlockedKeyRow {
  readonly key: string;
  readonly waiting: number;
  /** 0: no message holds the key, and the next one waits for a worker. */
  readonly holderSeq: number;
}

export interface HistoryRow {
  readonly intervalMs: number;
  /** Lines of equal length, which end with the latest sample. Empty: the server's console is off, so it records none. */
  readonly lines: readonly (readonly (number | null)[])[];
  /** With the lines of a whole server: how many servers it saw up at each sample. */
  readonly serversUp?: readonly (number | null)[];
}

export interface ShownMessage {
  readonly seq: number;
  readonly subject: string;
  readonly time: string;
  /** The beginnings of the header block and of the payload, in base64. */
  readonly headers: string;
  readonly data: string;
  /** Their whole sizes. */
  readonly headerBytes: number;
  readonly bytes: number;
}

export interface MessagePage {
  readonly messages: readonly ShownMessage[];
  /** The sequence at which the next page begins. Missing: there are no further messages. */
  readonly next?: number;
}

/** The last messages of keys or objects. They are sorted by name if `unread` is given, and otherwise newest first. */
export interface EntryPage {
  readonly messages: readonly ShownMessage[];
  /** The subject after which the next page begins, or the sequence at which it does. Missing: this is the last one. */
  readonly next?: string | number;
  /** The number of later names, some of which may be deleted. */
  readonly unread?: number;
}

export interface SubjectsPage {
  readonly total: number;
  /** True if the subjects are those with most messages; false if there are too many to compare them. */
  readonly isRanked: boolean;
  readonly subjects: readonly { readonly subject: string; readonly messages: number }[];
}
