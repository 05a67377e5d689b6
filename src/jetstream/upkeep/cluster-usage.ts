/** Adds up an account's stored bytes, consumers and API calls over all nodes. */
import { settleAll } from '../../base/caught-bugs.ts';
import { SLOW_NODE_ANSWER_MS } from '../../base/time-limits.ts';
import { type ClusterNode, peersToAsk } from '../../cluster/index.ts';
import { assignedConfig, sumOfUsage, type AccountUsage } from '../../api/index.ts';
import type { LocalStreams } from '../local-streams.ts';
import { LocalUsage } from './local-usage.ts';
import { ALL_STREAMS, type Storage } from './store-totals.ts';

export class ClusterUsage {
  readonly local: LocalUsage;
  readonly #cluster: ClusterNode;
  readonly #streams: LocalStreams;
  /** By account: the latest `streamBytes` of the other nodes. Missing until they were asked. */
  readonly #streamBytes = new Map<string, Readonly<Partial<Record<string, number>>>>();
  /** Returns the account's calls that this node has handled. The API sets it when it starts. */
  callsHere: ((account: string) => AccountUsage['callsElsewhere']) | undefined;

  constructor(cluster: ClusterNode, streams: LocalStreams) {
    this.#cluster = cluster;
    this.#streams = streams;
    this.local = new LocalUsage(streams);
    cluster.calls.serve('usage', ({ account, totalsOnly }) => {
      const streamBytes = totalsOnly ? {} : this.#streamBytesHere(account);
      const { tiers = {}, ...usage } = this.local.of(account);
      return { ...usage, tiers, callsElsewhere: this.callsHere?.(account), streamBytes };
    });
  }

  async total(account: string): Promise<AccountUsage> {
    const others = await this.#ask({ account, totalsOnly: true }, 'client');
    return sumOfUsage([this.local.of(account), ...others]);
  }

  /** The sum over all other nodes that answer. It also renews what `whenFull` knows of their streams. */
  async elsewhere(account: string): Promise<AccountUsage> {
    const usages = await this.#ask({ account, totalsOnly: false }, 'upkeep');
    this.#streamBytes.set(
      account,
      Object.fromEntries(usages.flatMap(({ streamBytes }) => Object.entries(streamBytes))),
    );
    return sumOfUsage(usages);
  }

  async byStream(account: string): Promise<ReadonlyMap<number, number>> {
    const others = await this.#ask({ account, totalsOnly: false }, 'client');
    const reports = [this.#streamBytesHere(account), ...others.map(({ streamBytes }) => streamBytes)];
    const most = new Map<number, number>();
    for (const [group, bytes] of reports.flatMap((report) => Object.entries(report))) {
      most.set(Number(group), Math.max(bytes, most.get(Number(group)) ?? 0));
    }
    return most;
  }

  /** Returns the usage of the account's streams with `tier` replicas, counting those with `max_bytes` as full. */
  whenFull(account: string, storage: Storage, tier: number): number {
    const reported = this.#streamBytes.get(account);
    let sum = 0;
    for (const stream of this.#cluster.catalogue.streams(account)) {
      const { maxBytes, numReplicas } = assignedConfig(stream);
      if (stream.storage !== storage || (tier !== ALL_STREAMS && tier !== numReplicas)) continue;
      const held = this.#streams.get(stream.group)?.instance.state().bytes;
      const bytes =
        maxBytes > 0 ? maxBytes : (held ?? (reported === undefined ? Infinity : (reported[stream.group] ?? 0)));
      sum += bytes * numReplicas;
    }
    return sum;
  }

  #streamBytesHere(account: string): Readonly<Record<number, number>> {
    const own = [...this.#streams.all()].filter(({ instance }) => instance.account === account);
    return Object.fromEntries(own.map(({ assignment, instance }) => [assignment.group, instance.state().bytes]));
  }

  async #ask(question: { readonly account: string; readonly totalsOnly: boolean }, waiter: 'client' | 'upkeep') {
    // A sick node gets the full time only if no client waits for the answer.
    const answers = peersToAsk(this.#cluster, SLOW_NODE_ANSWER_MS).map(({ node, timeoutMs }) =>
      this.#cluster.calls.call(node, 'usage', question, waiter === 'client' ? timeoutMs : SLOW_NODE_ANSWER_MS),
    );
    const answered = (await settleAll(answers)).filter((answer) => answer.status === 'fulfilled');
    return answered.map(({ value }) => value);
  }
}
