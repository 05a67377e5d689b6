/**
 * Types of the figures about a node's streams, consumers and storage, and the interface that returns them to the
 * monitoring documents, the metrics and the console. They can be read often: each call is cheap, and the caller may
 * yield to other work between two streams.
 */
import type { MqttSessionCounts } from '../base/api/mqtt-session-api.ts';
import type { LevelStatus } from '../cluster/index.ts';
import type { Termination } from '../console/shapes.ts';
import type {
  ConsumerAges,
  ConsumerInfo,
  ConsumerInspection,
  ConsumerProgress,
  DroppedMessages,
} from '../consumer/index.ts';
import type { ScrubStatus, StoreUsage } from '../raft/index.ts';
import type { LoginRefusal, PublishRefusal } from '../server/index.ts';
import type { StreamSummary } from '../jetstream/index.ts';
import type { StreamDrops } from '../stream/index.ts';
import type { ConnectionFacts } from './connection-facts.ts';

export interface LoadSources {
  /** Version of Millrace. */
  readonly version: string;
  connectionCount(): number;
  /** Open client connections, in any order. */
  connections(): Iterable<ConnectionFacts>;
  subscriptionCount(): number;
  /** The name by which consumers know the connection as a worker. Undefined while the node starts. */
  workerName(connectionId: number): string | undefined;
  /** Counts since the start. */
  refusedLogins(): Readonly<Record<LoginRefusal, number>>;
  refusedPublishes(): Readonly<Record<PublishRefusal, number>>;
  /** Undefined: JetStream is not configured, or not running yet. */
  storage(): StorageLoad | undefined;
  /** Undefined while the node starts. */
  memory(): MemoryLoad | undefined;
  /** The bytes in each share of the memory budget. */
  heldMemory(): Record<string, number>;
  /** For each listener with TLS, the time until the first of its certificates expires. */
  certificateSecondsLeft(): Readonly<Record<string, number>>;
  /** Undefined: the server has no MQTT broker. */
  mqtt(): MqttLoad | undefined;
  /** Usage of the accounts that have a storage limit, or of the one named. */
  accountQuotas(only?: string): readonly QuotaLoad[];
  /** All known servers of the cluster, including this one. Empty on a standalone server. */
  nodes(): readonly NodeLoad[];
  /** Leader of the meta group. Undefined on a standalone server. */
  metaLeader(): { readonly name: string | undefined } | undefined;
  /** Calls since the start, of one account or of all. */
  apiCalls(account?: string): { readonly total: number; readonly errors: number; readonly inflight: number };
  /** Counts since the start: direct gets that waited for the leader's index, and the questions for it. */
  linearizableGets(): { readonly confirmed: number; readonly refused: number; readonly questions: number };
  /** Undefined until the node has started, and on a single server without JetStream. */
  applyLevel(): LevelStatus | undefined;
  /** This server's role in the meta group. */
  metaRole(): ReplicaRole | undefined;
  /** All streams of the cluster, by account and name. */
  streams(): Iterable<StreamLoad>;
  /** The stream with this `id`. Undefined: it was deleted. */
  stream(id: number): StreamLoad | undefined;
  /** The replicas on this server, in any order. */
  replicas(): Iterable<ReplicaLoad>;
  /** Undefined: there is no such stream, or this server does not lead it. */
  ledReplica(account: string, name: string): ReplicaLoad | undefined;
}

/** Data in the JSON form of the protocol, which is shown unchanged. */
export type WireObject = Readonly<Record<string, unknown>>;

export type ReplicaRole = 'leader' | 'follower' | 'candidate';

export interface StorageLoad {
  /** Undefined if the system does not report it. */
  readonly disk: { readonly freeBytes: number; readonly totalBytes: number } | undefined;
  /** Walks over all streams and their blocks. */
  usage(): StoreUsage;
  readonly scrub: ScrubStatus;
  readonly limitBytes: Readonly<Record<'file' | 'memory', number>>;
  /** See `StoreLimits.fullness`. */
  readonly fullness: Readonly<Record<'file' | 'memory', number | undefined>>;
  /** Whether publishes to streams with this storage are refused, unless another replica has room. */
  readonly isFull: Readonly<Record<'file' | 'memory', boolean>>;
}

/** Bytes of the whole process, and of its JavaScript heap. */
export interface MemoryLoad {
  readonly used: Readonly<Record<'process' | 'heap', number>>;
  readonly limits: Readonly<Record<'process' | 'heap', number>>;
}

export interface QuotaLoad {
  readonly account: string;
  readonly storage: 'file' | 'memory';
  /** Usage in the whole cluster, with every replica counted. */
  readonly usedBytes: number;
  readonly limitBytes: number;
}

export interface NodeLoad {
  readonly name: string;
  readonly version: string;
  readonly isUp: boolean;
  /** Messages for the node that the router has dropped, and frames of any traffic that its link has. */
  readonly dropped: { readonly messages: number; readonly frames: number };
  readonly jetStream: boolean;
  /** One `host:port` that the node advertises to clients. */
  readonly clientUrl?: string | undefined;
}

export interface StreamLoad {
  /** Differs between streams that had the same name one after the other. */
  readonly id: number;
  readonly createdUs: number;
  readonly account: string;
  readonly name: string;
  readonly storage: 'file' | 'memory';
  readonly members: readonly string[];
  /** Undefined: there is no leader that this server can reach. */
  readonly leader: string | undefined;
  /** Whether this server is a member. */
  readonly isHere: boolean;
  /** State of this server's replica. Undefined: there is none, or it is not open yet. */
  readonly replica: ReplicaLoad | undefined;
  /** Without a `replica`: why a member has none open. */
  readonly whyClosed?: string | undefined;
}

export interface ReplicaLoad extends StreamSummary {
  readonly groupName: string;
  readonly isReplicated: boolean;
  readonly role: ReplicaRole;
  /** False if the stream has no leader that this server can reach. */
  readonly hasLeader: boolean;
  /** Why the replica is not healthy. Undefined: it is. */
  readonly problem: string | undefined;
  /** 0: no limit. */
  readonly maxMessages: number;
  /** Whether a full stream refuses messages instead of removing old ones. */
  readonly refusesWhenFull: boolean;
  /** Lost work that no consumer counts. Undefined if there is none, or this server doesn't lead the stream. */
  readonly dropped?: (StreamDrops & { readonly secondsAgo: number }) | undefined;
  /** The other replicas. Only the leader knows them; empty on other servers. */
  readonly followers: readonly FollowerLoad[];
  /** Origins of a mirror or of a stream with sources. Only the leader knows them; empty on other servers. */
  readonly origins: readonly OriginLoad[];
  /** Consumers in any order. Only the leader knows them; empty on other servers. */
  consumers(): Iterable<ConsumerLoad>;
  /** Like `consumers`, but as the leader last recorded them, which every replica knows. */
  recordedConsumers(): Iterable<ConsumerLoad>;
  loadOf(consumer: ConsumerInfo): ConsumerLoad;
  /** Like `consumers`, but only the few figures for charts, of all consumers or of the one named. */
  progress(consumer?: string): Iterable<ConsumerProgress>;
  /** The reasons for which this server has refused publishes as the leader, unless they were the publisher's choice. */
  refusals(): readonly { readonly reason: string; readonly secondsAgo: number }[];
  /** Undefined unless this server leads a work queue that has jobs. It looks at each consumer. */
  strandedJobs(): StrandedJobs | undefined;
  /** Returns a consumer with lists of at most `limit` elements. Undefined: this server leads no such consumer. */
  inspect(consumer: string, limit: number): InspectedConsumer | undefined;
  /** Returns `{ created, config, state, cluster, mirror?, sources? }` as in `STREAM.INFO`. */
  info(): WireObject;
  /** The consumers with data on this replica, each with the name under which it appears as a Raft group. */
  consumerDocuments(): Iterable<{ readonly name: string; readonly groupName: string; info(): WireObject }>;
}

/** The jobs of a work queue that none of its consumers will deliver. */
export interface StrandedJobs {
  /** Jobs that are out of attempts. */
  readonly exhausted: number;
  /** Jobs that match no consumer's filter, or that their consumer has skipped. */
  readonly unmatched: number;
  readonly consumerCount: number;
}

export interface InspectedConsumer extends ConsumerInspection {
  /** As in `CONSUMER.INFO`. */
  readonly info: WireObject;
  readonly termination: Termination;
}

export interface FollowerLoad {
  readonly name: string;
  readonly isOffline: boolean;
  /** True if its node has stopped answering, which happens seconds before its link counts as broken. */
  readonly isSilent?: boolean;
  /** Whether it has all entries except the very latest. */
  readonly keepsUp: boolean;
  /** Number of entries that it lacks. */
  readonly lag: number;
  /** True if it has confirmed no entry to this leader, so that `lag` counts the whole log. */
  readonly isLagUnknown?: boolean;
  /** Set while it is sent a copy of the stream: how far that is, in words. */
  readonly copy?: string | undefined;
}

export interface OriginLoad {
  readonly kind: 'mirror' | 'source';
  readonly name: string;
  /** The API prefix by which an origin in another domain or account is reached. Empty for others. */
  readonly api: string;
  /** Number of messages that the origin has and this stream lacks. */
  readonly lag: number;
  /** Time since the last message from the origin. Undefined: there was none. */
  readonly silentMs: number | undefined;
  readonly error: string | undefined;
  /** True if a mirror copies nothing, because its origin has another history. */
  readonly isStopped?: boolean;
}

export interface ConsumerLoad {
  readonly name: string;
  readonly createdUs: number;
  /** Whether it is made to outlast its client, or has existed for a while. */
  readonly isLasting: boolean;
  /** Whether it is deleted soon after its client has left. */
  readonly isTransient: boolean;
  readonly isOfBroker: boolean;
  /** Whether its stream keeps the messages that consumers are done with. */
  readonly keepsFinished: boolean;
  /** One of its filters that no message of its stream can match. */
  readonly unmatchedFilter?: string | undefined;
  readonly isPaused: boolean;
  readonly isPush: boolean;
  /** Whether a client subscribes to the deliveries of a push consumer. */
  readonly isBound: boolean;
  /** Whether it keeps the messages of an MQTT session or shared subscription that has no connection. */
  readonly isAbsentDevice: boolean;
  /** Whether a client asks for messages, and a rate or the pace of a replay may hold them back. */
  readonly isPaced: boolean;
  /** Whether `maxAckPending` allows no further delivery. */
  readonly isAtAckLimit: boolean;
  /** All deliveries so far, including repeated ones. */
  readonly deliveries: number;
  /** Times of the latest delivery, and of the latest ack or `+WPI`. Before the first one: the time of the consumer's creation. */
  readonly deliveredUs: number;
  readonly ackedUs: number;
  /** Time of the latest nak with a delay; 0 if there was none. */
  readonly putOffUs: number;
  /** See `Ledger.retryingSinceUs`. */
  readonly retryingSinceUs: number;
  /** When its leader was elected, or its pause has ended. Workers need a moment after either. */
  readonly servingSinceUs: number;
  /** Messages not delivered yet. */
  readonly pending: number;
  /** Messages delivered but not acknowledged. */
  readonly ackPending: number;
  /** The part of `ackPending` whose next attempt is due. */
  readonly overdue: number;
  readonly redelivered: number;
  /** Messages that are out of attempts, and still in the stream. */
  readonly exhausted: number;
  /** Pull requests that wait for messages. */
  readonly waiting: number;
  readonly maxAckPending: number;
  readonly deliveredSeq: number;
  readonly ackFloorSeq: number;
  /** The message that the consumer waits for, because no replica can read it now. */
  readonly unreadableSeq?: number | undefined;
  /** Undefined: no limit has removed an unfinished message. */
  readonly dropped?: (DroppedMessages & { readonly secondsAgo: number }) | undefined;
  /** See `ConsumerAges`. They are only known on the leader, and not for consumers that end with their client. */
  readonly oldestOpenSeconds?: number | undefined;
  readonly oldestUndeliveredSeconds?: number | undefined;
  readonly heldSeconds?: number | undefined;
  readonly mostTried?: ConsumerAges['mostTried'];
  /** Undefined: the consumer has no job settings. */
  readonly jobs?: JobLoad | undefined;
}

export interface JobLoad {
  /** Messages that wait after a nak with a delay. */
  readonly delayed: number;
  /** Messages that timed out while their worker was busy with earlier ones, since this server leads the consumer. */
  readonly timedOutInBuffer?: number;
  /** Undefined: the consumer keeps no order by key. */
  readonly order: OrderLoad | undefined;
  /** Undefined: the consumer sends no dead letters. */
  readonly deadLetters: DeadLetterLoad | undefined;
}

export interface OrderLoad {
  /** Messages that wait for their key, and the number of these keys. */
  readonly passedOver: number;
  readonly blockedKeys: number;
  /** Share of the window that passed-over messages take. */
  readonly windowShare: number;
  /** Passed-over messages of the key that has most. Undefined while the window is far from full. */
  readonly fullestKeyMessages: number | undefined;
}

export interface DeadLetterLoad {
  /** Dead messages whose copy is not stored yet. */
  readonly waiting: number;
  /** Stored copies and failed attempts, since this server leads the consumer. */
  readonly sent: number;
  readonly failed: number;
  readonly isFailing: boolean;
}

export interface MqttLoad {
  readonly counters: {
    /** Open connections by protocol version. */
    readonly connections: Readonly<Record<string, number>>;
    /** Messages by QoS. */
    readonly received: readonly number[];
    readonly sent: readonly number[];
    /** By reason. */
    readonly refusedConnects: Readonly<Record<string, number>>;
    readonly dropped: Readonly<Record<string, number>>;
    readonly storeFailures: number;
    readonly protocolErrors: number;
    readonly takeovers: number;
    readonly wills: number;
    readonly expiredSessions: number;
  };
  /** The sessions in the whole cluster, for each account that has had MQTT clients on this server. */
  sessionCounts(): readonly MqttSessionCounts[];
}

/** Returns how full a stream is, from 0 to 1. Undefined: it never refuses messages because it is full. */
export function fullness({ refusesWhenFull, maxBytes, maxMessages, bytes, messages }: ReplicaLoad): number | undefined {
  if (!refusesWhenFull || maxBytes + maxMessages === 0) return undefined;
  return Math.max(maxBytes > 0 ? bytes / maxBytes : 0, maxMessages > 0 ? messages / maxMessages : 0);
}
