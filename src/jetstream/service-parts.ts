/** The options of this node's JetStream service, and the parts that stream-holder.ts and request-side.ts share. */
import type { MemoryBudget } from '../base/memory/memory-budget.ts';
import type { Logger } from '../base/logger.ts';
import type { NodeMemory } from '../base/memory/memory-pressure.ts';
import type { Runtime } from '../base/runtime.ts';
import type { ClusterNode } from '../cluster/index.ts';
import type { BatchLimits } from '../stream/index.ts';
import type { AccountLimits, ApiConditions, ServerLimits } from '../api/index.ts';
import type { RefusalCounts } from '../server/index.ts';
import type { Router, TurnEnd } from '../router/index.ts';
import type { AckBorders } from './consume/ack-borders.ts';
import type { DeliveringNodes } from './consume/delivering-nodes.ts';
import type { Advisories } from './upkeep/advisories.ts';
import type { LeaderRoute } from './leader-route.ts';
import type { LocalStreams } from './local-streams.ts';
import type { StreamFactories } from './stream-opener.ts';

export interface JetStreamServiceOptions {
  readonly cluster: ClusterNode;
  readonly router: Router;
  readonly turnEnd: TurnEnd;
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** JetStream domain. Empty: none. */
  readonly domain: string;
  /** The limit for the pending output of a client. */
  readonly maxPendingBytes: number;
  /** Layout of the subjects on which clients answer consumers. */
  readonly replyLayout: 'short' | 'long';
  /** Whether clients may get deliveries from another JetStream, through a leaf link of any node. */
  readonly mayBeLinked: () => boolean;
  readonly ackBorders: AckBorders;
  readonly serverVersion: string;
  readonly systemAccount: string;
  /**
   * The current accounts with their limits. Undefined: the account has no JetStream. Call `accountChanged` after a
   * change.
   */
  readonly accounts: ReadonlyMap<string, AccountLimits | undefined>;
  /** The accounts that currently use the API of another account instead of their own. */
  readonly importsApi: ReadonlySet<string>;
  /** `default_js_domain`: the domain for each account that has no JetStream on this server. */
  readonly defaultDomains: Readonly<Record<string, string>>;
  /** See `ApiBackend.strict`. */
  readonly strict: boolean;
  readonly serverLimits: ServerLimits;
  /** Whether leaders of streams are spread over the nodes by load. */
  readonly balancesLeaders: () => boolean;
  /** False: `maxFileBytes` is what was free on the disk at the start. */
  readonly hasFileLimit: boolean;
  /** Whether the disk is almost full. */
  readonly lowOnSpace: () => boolean;
  /** Bytes of messages that the disk can keep. Undefined: its size is not known. */
  readonly keepableBytes: () => number | undefined;
  readonly memory: NodeMemory;
  readonly factories?: StreamFactories | undefined;
  readonly memoryBudget: MemoryBudget;
  readonly batchLimits: Partial<BatchLimits>;
  /** Counts refused publishes. */
  readonly refusals: RefusalCounts;
  readonly conditions: ApiConditions;
}

/** The stream holder and the request side both use these. */
export interface SharedParts extends JetStreamServiceOptions {
  readonly streams: LocalStreams;
  readonly route: LeaderRoute;
  readonly advisories: Advisories;
  /** Undefined on a single server. */
  readonly deliveringNodes: DeliveringNodes | undefined;
}
