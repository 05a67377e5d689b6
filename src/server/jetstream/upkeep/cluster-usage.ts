/** Owns adding up an account's stored bytes, consumers and API calls over all nodes. */
import type { ClusterNode } from '../../../cluster/index.ts';
import { NO_USAGE, sumOfUsage, tierName, type AccountUsage } from '../../../api/index.ts';
import type { LocalStreams } from '../local-streams.ts';
import { summaryOf } from '../stream-summary.ts';

const SERVICE = 'usage';
const TIMEOUT_MS = 2_000;

export class ClusterUsage {
  readonly #cluster: ClusterNode;
  readonly #streams: LocalStreams;
  /** Returns the account's calls that this node has handled. The API sets it when it starts. */
  callsHere: ((account: string) => AccountUsage['callsElsewhere']) | undefined;

  constructor(cluster: ClusterNode, streams: LocalStreams) {
    this.#cluster = cluster;
    this.#streams = streams;
    cluster.serve(SERVICE, (_from, body) => {
      const account = body.toString();
      return Promise.resolve(
        Buffer.from(JSON.stringify({ ...this.#here(account), callsElsewhere: this.callsHere?.(account) })),
      );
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
    const answers = others.map(({ node }) => this.#cluster.request(node, SERVICE, Buffer.from(account), TIMEOUT_MS));
    const answered = (await Promise.allSettled(answers)).filter((answer) => answer.status === 'fulfilled');
    return sumOfUsage(answered.map(({ value }) => JSON.parse(value.toString()) as AccountUsage));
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
      for (const [replicas, consumers] of leads ? local.consumers.countByReplicas() : []) {
        const counted = { ...NO_USAGE, consumers };
        parts.push({ ...counted, tiers: { [tierName(replicas)]: counted } });
      }
    }
    return sumOfUsage(parts);
  }
}
