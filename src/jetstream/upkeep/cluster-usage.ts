/** Owns adding up an account's stored bytes, consumers and API calls over all nodes. */
import { SLOW_NODE_ANSWER_MS } from '../../base/time-limits.ts';
import type { ClusterNode } from '../../cluster/index.ts';
import { assignedConfig, NO_USAGE, sumOfUsage, tierName, type AccountUsage } from '../../api/index.ts';
import type { LocalStreams } from '../local-streams.ts';
import { summaryOf } from '../stream-summary.ts';
import { ALL_STREAMS, type Storage } from './store-totals.ts';

const SERVICE = 'usage';

interface NodeUsage extends AccountUsage {
  /** The sizes of the node's streams without `max_bytes`, by group. Nodes of version 0.2 don't report them. */
  readonly unlimited?: readonly (readonly [group: number, bytes: number])[];
}

export class ClusterUsage {
  readonly #cluster: ClusterNode;
  readonly #streams: LocalStreams;
  /** By account: the latest `unlimited` of the other nodes. Missing if one of them did not report that. */
  readonly #unlimited = new Map<string, ReadonlyMap<number, number>>();
  /** Returns the account's calls that this node has handled. The API sets it when it starts. */
  callsHere: ((account: string) => AccountUsage['callsElsewhere']) | undefined;

  constructor(cluster: ClusterNode, streams: LocalStreams) {
    this.#cluster = cluster;
    this.#streams = streams;
    cluster.serve(SERVICE, (_from, body) => {
      const account = body.toString();
      const unlimited = [...streams.all()]
        .filter(({ instance }) => instance.account === account && instance.config.maxBytes <= 0)
        .map(({ assignment, instance }) => [assignment.group, instance.state().bytes] as const);
      const usage = { ...this.#here(account), callsElsewhere: this.callsHere?.(account), unlimited };
      return Promise.resolve(Buffer.from(JSON.stringify(usage)));
    });
  }

  async total(account: string): Promise<AccountUsage> {
    return sumOfUsage([this.#here(account), await this.elsewhere(account)]);
  }

  /** The sum over all other nodes that answer. */
  async elsewhere(account: string): Promise<AccountUsage> {
    const others = this.#cluster
      .nodes()
      .filter(({ node }) => node !== this.#cluster.node && this.#cluster.isResponsive(node));
    const answers = others.map(({ node }) =>
      this.#cluster.request(node, SERVICE, Buffer.from(account), SLOW_NODE_ANSWER_MS),
    );
    const answered = (await Promise.allSettled(answers)).filter((answer) => answer.status === 'fulfilled');
    const usages = answered.map(({ value }) => JSON.parse(value.toString()) as NodeUsage);
    if (usages.some(({ unlimited }) => unlimited === undefined)) this.#unlimited.delete(account);
    else this.#unlimited.set(account, new Map(usages.flatMap(({ unlimited = [] }) => unlimited)));
    return sumOfUsage(usages);
  }

  /** Returns the usage of the account's streams with `tier` replicas, counting those with `max_bytes` as full. */
  whenFull(account: string, storage: Storage, tier: number): number {
    const told = this.#unlimited.get(account);
    let sum = 0;
    for (const stream of this.#cluster.catalogue.streams(account)) {
      const { maxBytes, numReplicas } = assignedConfig(stream);
      if (stream.storage !== storage || (tier !== ALL_STREAMS && tier !== numReplicas)) continue;
      const held = this.#streams.get(stream.group)?.instance.state().bytes;
      const bytes = maxBytes > 0 ? maxBytes : (held ?? (told === undefined ? Infinity : (told.get(stream.group) ?? 0)));
      sum += bytes * numReplicas;
    }
    return sum;
  }

  #here(account: string): AccountUsage {
    const parts: AccountUsage[] = [];
    for (const local of this.#streams.all()) {
      if (local.instance.account !== account) continue;
      const { storage, bytes, leads } = summaryOf(local);
      const usage = {
        memoryBytes: storage === 'memory' ? bytes : 0,
        storageBytes: storage === 'file' ? bytes : 0,
        consumers: 0,
      };
      parts.push({ ...usage, tiers: { [tierName(local.instance.config.numReplicas)]: usage } });
      for (const [replicas, consumers] of leads ? local.consumers.registry.countByReplicas() : []) {
        const counted = { ...NO_USAGE, consumers };
        parts.push({ ...counted, tiers: { [tierName(replicas)]: counted } });
      }
    }
    return sumOfUsage(parts);
  }
}
