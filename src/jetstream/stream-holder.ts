/**
 * Assembles the side of JetStream that holds streams: the replicas on this node, and the limits on the disk and memory
 * that they take.
 */
import { assignedConfig } from '../api/index.ts';
import type { SharedParts } from './service-parts.ts';
import { StreamOpener } from './stream-opener.ts';
import { AccountQuotas } from './upkeep/account-quotas.ts';
import { ClusterPressure } from './upkeep/cluster-pressure.ts';
import { DeadLetterRoute } from './dead/dead-letter-route.ts';
import { ClusterUsage } from './upkeep/cluster-usage.ts';
import { LeaderBalancer } from './upkeep/leader-balancer.ts';
import { NodeSpace } from './upkeep/node-space.ts';
import { StoreTotals } from './upkeep/store-totals.ts';
import { StoreLimits } from './upkeep/store-limits.ts';
import { StreamHandover } from './upkeep/stream-handover.ts';
import { UpstreamNetwork } from './upkeep/upstream-network.ts';

export class StreamHolder {
  readonly pressure: ClusterPressure;
  readonly usage: ClusterUsage;
  readonly quotas: AccountQuotas;
  readonly limits: StoreLimits;
  readonly balancer: LeaderBalancer;
  readonly opener: StreamOpener;
  readonly #parts: SharedParts;
  readonly #space: NodeSpace;
  readonly #handover: StreamHandover;

  constructor(parts: SharedParts) {
    this.#parts = parts;
    const { cluster, streams, advisories, memory, runtime, logger } = parts;
    const totals = new StoreTotals();
    this.pressure = new ClusterPressure(cluster, memory, runtime);
    this.usage = new ClusterUsage(cluster, streams);
    this.quotas = new AccountQuotas({
      runtime,
      limits: parts.accounts,
      totals,
      usedElsewhere: (account) => this.usage.elsewhere(account),
      usedWhenFull: (account, storage, tier) => this.usage.whenFull(account, storage, tier),
    });
    this.limits = new StoreLimits({
      ...parts,
      totals,
      quotas: this.quotas,
      pressureOf: (group) => this.pressure.ofGroup(group),
    });
    this.#space = new NodeSpace({
      ...parts,
      isFull: (storage) => this.limits.isFull(storage),
      memoryPressure: () => memory.pressure,
      outOfSpace: () => {
        advisories.outOfStorage();
      },
    });
    memory.onChange(() => {
      this.#space.review();
    });
    this.#handover = this.#makeHandover();
    this.opener = this.#makeOpener();
    this.balancer = new LeaderBalancer({ cluster, streams, runtime, logger, isEnabled: parts.balancesLeaders });
    cluster.catalogue.onChange(({ previous, current }) => {
      if (previous !== undefined && previous.group !== current?.group) this.#handover.forget(previous.group);
    });
  }

  startUpkeep(): void {
    if (this.#parts.cluster.clustered) this.balancer.start();
    this.#space.start();
    this.quotas.start();
  }

  stopUpkeep(): void {
    this.balancer.stop();
    this.#space.stop();
    this.quotas.stop();
  }

  #makeOpener(): StreamOpener {
    const { cluster, route, streams, accounts } = this.#parts;
    const deadLetters = new DeadLetterRoute({
      cluster,
      route,
      localStream: (group) => streams.get(group)?.instance,
      hasJetStream: (account) => accounts.get(account) !== undefined,
    });
    return new StreamOpener({
      ...this.#parts,
      upstream: new UpstreamNetwork(this.#parts),
      deadLetters: (account) => deadLetters.portFor(account),
      gate: ({ account, group, storage }) => {
        const replicas = (): number => {
          const assignment = cluster.catalogue.streamOfGroup(group);
          return assignment === undefined ? 1 : assignedConfig(assignment).numReplicas;
        };
        const hasMaxBytes = (): boolean => (cluster.catalogue.streamOfGroup(group)?.config.maxBytes ?? 0) > 0;
        const seekCapacity = (): boolean => this.#handover.seekCapacity(group, storage);
        const isLedHere = (): boolean => {
          const status = this.#parts.streams.get(group)?.instance.status;
          return status?.role === 'leader' && status.ready;
        };
        const name = (): string | undefined => cluster.catalogue.streamOfGroup(group)?.name;
        const gate = this.limits.gate({
          account,
          name,
          group,
          storage,
          replicas,
          hasMaxBytes,
          isLedHere,
          seekCapacity,
        });
        const holds = (bytes: number): void => {
          gate.holds(bytes);
          this.usage.local.changed(group);
        };
        return { ...gate, holds };
      },
      statusChanged: (group, status, groupName) => {
        cluster.groupStatusChanged(group, status, groupName);
        route.leaderChanged(group);
      },
    });
  }

  #makeHandover(): StreamHandover {
    const { cluster, streams, runtime, logger } = this.#parts;
    return new StreamHandover({
      runtime,
      membersWithCapacity: (group, storage) => {
        // The other nodes must know that this node is full before they look for space themselves.
        this.#space.review();
        const members = cluster.catalogue.streamOfGroup(group)?.members ?? [];
        return cluster.host.fitness.withCapacity(
          members.filter((node) => node !== cluster.node),
          storage,
        );
      },
      transfer: (group, to) => {
        logger.info({ group, to }, 'stream.seeksRoom');
        return streams.get(group)?.instance.transferLeadership(to) ?? Promise.resolve(false);
      },
    });
  }
}
