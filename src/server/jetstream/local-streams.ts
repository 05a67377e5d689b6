/**
 * Owns the streams with a replica on this node. Opens their groups according to the catalogue, passes configuration
 * changes on to them, and removes streams that were deleted.
 */
import type { NodeId, TimestampUs } from '../../base/brand.ts';
import type { Logger } from '../../base/logger.ts';
import type { Runtime } from '../../base/runtime.ts';
import { HeldGroups, type ClusterNode, type StreamAssignment } from '../../cluster/index.ts';
import { createConsumers, type ConsumerSet, type DeadLetterPort } from '../../consumer/index.ts';
import type { GroupId, GroupStatus, RaftHost, StateMachine, Term } from '../../raft/index.ts';
import {
  BatchBudget,
  ReadBudget,
  createStream,
  type AbandonReason,
  type BatchLimits,
  type CreatedStream,
  type StoreGate,
  type StreamInstance,
} from '../../stream/index.ts';
import { StreamSourcing } from '../../sourcing/index.ts';
import { assignedConfig } from '../api/index.ts';
import type { Router } from '../router/types.ts';
import { newestRulesAreKnown } from './apply-rules.ts';
import { RouterOutlet } from './consume/consumer-outlet.ts';
import { Republisher } from './publish/republisher.ts';
import type { UpstreamNetwork } from './upkeep/upstream-network.ts';

/** Revision of the configuration with which a stream's log starts. */
const FIRST_REVISION = 1;

export interface LocalStream {
  readonly assignment: StreamAssignment;
  readonly instance: StreamInstance;
  readonly consumers: ConsumerSet;
  readonly sourcing: StreamSourcing;
  /** Since when this node has known the current leader. */
  readonly leaderSinceUs: TimestampUs | undefined;
}

interface Options {
  readonly cluster: ClusterNode;
  readonly host: RaftHost;
  readonly router: Router;
  readonly runtime: Runtime;
  readonly logger: Logger;
  readonly domain: string;
  /** Form of the reply subjects on which clients answer consumers. */
  readonly replyLayout: 'short' | 'long';
  /** Limits what the stream's leader may store on this node. */
  readonly gate: (assignment: StreamAssignment) => StoreGate;
  readonly upstream: UpstreamNetwork;
  readonly deadLetters: (account: string) => DeadLetterPort;
  readonly batchLimits: Partial<BatchLimits>;
  /** An unfinished atomic batch was discarded. This node leads its stream. */
  readonly batchAbandoned: (assignment: StreamAssignment, batch: string, reason: AbandonReason) => void;
  /** A group's status changed on this node. */
  readonly statusChanged: (group: GroupId, status: GroupStatus) => void;
  /** This node became the stream's leader, and is ready. */
  readonly leads: (assignment: StreamAssignment, status: GroupStatus) => void;
  /** This node became the leader of a stream's consumer, which has this many replicas. */
  readonly leadsConsumer: (
    assignment: StreamAssignment,
    status: GroupStatus,
    consumer: string,
    replicas: number,
  ) => void;
  /** This node led a replicated consumer until its stream lost its majority. */
  readonly losesConsumer: Options['leadsConsumer'];
  /** This node led the stream until it lost the connection to a majority of the replicas. */
  readonly losesQuorum: (assignment: StreamAssignment, status: GroupStatus) => void;
}

export class LocalStreams {
  readonly #options: Options;
  readonly #open = new Map<GroupId, LocalStream>();
  /** Called when the status or configuration of their group has changed. */
  readonly #watchers = new Map<GroupId, Set<() => void>>();
  /** Replicas that joined, restarted or lost data, and are not up to date yet. They must not answer for the stream. */
  readonly #unreadable = new Set<GroupId>();
  readonly #leaders = new Map<GroupId, NodeId | undefined>();
  readonly #groups: HeldGroups;
  readonly #batches: BatchBudget;
  readonly #reads = new ReadBudget();

  constructor(options: Options) {
    this.#options = options;
    const { cluster, host, logger } = options;
    this.#groups = new HeldGroups({
      node: cluster.node,
      catalogue: cluster.catalogue,
      host,
      logger,
      catalogueIsCurrent: () => cluster.catalogueIsCurrent(),
      machine: (assignment, group) => this.#createStream(assignment, group),
      opened: ({ group }) => {
        const current = cluster.catalogue.streamOfGroup(group);
        if (current !== undefined) this.#changed(current);
      },
      leaving: (group) => {
        this.#open.delete(group);
        this.#unreadable.delete(group);
        this.#leaders.delete(group);
        cluster.groupClosed(group);
      },
    });
    this.#batches = new BatchBudget(options.batchLimits);
  }

  /** From now on, streams that the catalogue assigns to this node are opened. */
  start(): void {
    this.#options.cluster.onCatalogueChange(({ previous, current }) => {
      if (previous !== undefined && previous.group !== current?.group) this.#deleted(previous);
      if (current === undefined) return;
      this.#changed(current);
      this.#groups.review(current.group);
    });
    void this.#groups.start();
  }

  /** See `HeldGroups.prefer`. */
  prefer(group: GroupId): void {
    this.#groups.prefer(group);
  }

  get(group: GroupId): LocalStream | undefined {
    return this.#open.get(group);
  }

  isReadable(group: GroupId): boolean {
    return !this.#unreadable.has(group);
  }

  find(account: string, name: string): LocalStream | undefined {
    const assignment = this.#options.cluster.catalogue.stream(account, name);
    return assignment && this.#open.get(assignment.group);
  }

  all(): Iterable<LocalStream> {
    return this.#open.values();
  }

  /**
   * Resolves when this node leads the stream, is ready and has applied configuration `revision`. Resolves with
   * undefined after `timeoutMs`.
   */
  whenReady(group: GroupId, revision: number, timeoutMs: number): Promise<LocalStream | undefined> {
    const ready = (): LocalStream | undefined => {
      const local = this.#open.get(group);
      return local !== undefined && local.instance.status.ready && local.instance.configRevision >= revision
        ? local
        : undefined;
    };
    const now = ready();
    if (now !== undefined) return Promise.resolve(now);
    return new Promise((resolve) => {
      const watchers = this.#watchers.get(group) ?? new Set();
      this.#watchers.set(group, watchers);
      const finish = (local: LocalStream | undefined): void => {
        watchers.delete(look);
        if (watchers.size === 0) this.#watchers.delete(group);
        timer.cancel();
        resolve(local);
      };
      const look = (): void => {
        const local = ready();
        if (local !== undefined) finish(local);
      };
      const timer = this.#options.runtime.after(timeoutMs, () => {
        finish(undefined);
      });
      watchers.add(look);
    });
  }

  #createStream(assignment: StreamAssignment, group: Parameters<typeof createStream>[0]['group']): StateMachine {
    const { runtime, router, domain, replyLayout } = this.#options;
    const logger = this.#options.logger.child({ account: assignment.account, stream: assignment.name });
    const outlet = new RouterOutlet(router, assignment.account);
    const deadLetters = this.#options.deadLetters(assignment.account);
    let consumers: ConsumerSet | undefined;
    let sourcing: StreamSourcing | undefined = undefined;
    let ledTerm: Term | undefined;
    const elected = (name: string, replicas: number): void => {
      const current = this.#open.get(assignment.group)?.assignment ?? assignment;
      this.#options.leadsConsumer(current, instance.status, name, replicas);
    };
    const lost = (name: string, replicas: number): void => {
      const current = this.#open.get(assignment.group)?.assignment ?? assignment;
      this.#options.losesConsumer(current, instance.status, name, replicas);
    };
    const { instance, machine }: CreatedStream = createStream({
      account: assignment.account,
      // Not the current configuration: the log starts with the first one, and contains all later changes.
      config: assignedConfig({ config: assignment.firstConfig ?? assignment.config }),
      revision: FIRST_REVISION,
      createdUs: assignment.createdUs,
      domain,
      group,
      runtime,
      logger,
      createExtension: (host) =>
        (consumers = createConsumers(host, {
          runtime,
          outlet,
          deadLetters,
          logger,
          domain,
          replyLayout,
          elected,
          lost,
        })),
      watcher: new Republisher({ router, runtime, account: assignment.account, config: () => instance.config }),
      batches: this.#batches,
      reads: this.#reads,
      knowsRules: (members, level) => newestRulesAreKnown(members, this.#options.cluster.nodes(), level),
      gate: this.#options.gate(assignment),
      events: {
        configChanged: () => {
          sourcing?.configChanged();
        },
        closed: () => {
          sourcing?.close();
        },
        batchAbandoned: (batch, reason) => {
          this.#options.batchAbandoned(assignment, batch, reason);
        },
        statusChanged: (status) => {
          sourcing?.statusChanged(status);
          this.#noteView(assignment.group, status);
          this.#options.statusChanged(assignment.group, status);
          if (status.ready) this.#configureIfOutdated(assignment.group);
          const current = this.#open.get(assignment.group)?.assignment ?? assignment;
          if (status.ready && status.role === 'leader' && status.term !== ledTerm) {
            ledTerm = status.term;
            this.#options.leads(current, status);
          } else if (status.term === ledTerm && this.#gaveUp(status)) {
            ledTerm = undefined;
            this.#options.losesQuorum(current, status);
            consumers?.quorumLost();
          }
          this.#wake(assignment.group);
        },
      },
    });
    const port = this.#options.upstream.portFor(assignment.account);
    sourcing = new StreamSourcing({ stream: instance, port, runtime, logger, domain });
    this.#unreadable.add(assignment.group);
    const local = { assignment, instance, consumers: consumers!, sourcing, leaderSinceUs: undefined };
    this.#open.set(assignment.group, local);
    return machine;
  }

  /**
   * True if the leader stepped down because it had no majority: no other leader is known, and this node can still vote.
   */
  #gaveUp({ role, leader, repairing, voters }: GroupStatus): boolean {
    return role !== 'leader' && leader === undefined && !repairing && voters.includes(this.#options.cluster.node);
  }

  #noteView(group: GroupId, { leader, current }: GroupStatus): void {
    if (current) this.#unreadable.delete(group);
    else this.#unreadable.add(group);
    const local = this.#open.get(group);
    if (local === undefined || this.#leaders.get(group) === leader) return;
    this.#leaders.set(group, leader);
    const leaderSinceUs = leader === undefined ? undefined : this.#options.runtime.wallUs();
    this.#open.set(group, { ...local, leaderSinceUs });
  }

  #changed(assignment: StreamAssignment): void {
    const local = this.#open.get(assignment.group);
    if (local === undefined) return;
    this.#open.set(assignment.group, { ...local, assignment });
    this.#configureIfOutdated(assignment.group);
  }

  /**
   * The leader copies a new configuration from the catalogue to the stream's log. It takes effect when that entry is
   * applied.
   */
  #configureIfOutdated(group: GroupId): void {
    const local = this.#open.get(group);
    if (local === undefined || !local.instance.status.ready) return;
    const { revision } = local.assignment;
    if (local.instance.configRevision >= revision) return;
    local.instance
      .execute({ op: 'configure', config: assignedConfig(local.assignment), revision })
      .then(() => {
        this.#wake(group);
      })
      .catch((error: unknown) => {
        // The next leader will notice that the stream's configuration is out of date, and change it then.
        this.#options.logger.debug({ group, error: String(error) }, 'stream configuration deferred');
      });
  }

  #wake(group: GroupId): void {
    const watchers = this.#watchers.get(group);
    if (watchers !== undefined) for (const look of [...watchers]) look();
  }

  #deleted({ group }: StreamAssignment): void {
    const local = this.#open.get(group);
    local?.sourcing.deleted();
    local?.consumers.streamDeleted();
    this.#open.delete(group);
    this.#groups.review(group);
  }
}
