/**
 * Adds up what each account stores on this node, and the consumers of the streams that it leads. A question looks only
 * at the streams that have changed since the last one.
 */
import { NO_USAGE, sumOfUsage, tierName, type AccountUsage } from '../../api/index.ts';
import type { GroupId } from '../../raft/index.ts';
import type { LocalStream, LocalStreams } from '../local-streams.ts';
import { summaryOf } from '../stream-summary.ts';

const NOTHING = sumOfUsage([]);

export class LocalUsage {
  readonly #streams: LocalStreams;
  readonly #accounts = new Map<string, AccountUsage>();
  /** The usage that each stream has added to its account. */
  readonly #counted = new Map<GroupId, { readonly account: string; readonly usage: AccountUsage }>();
  readonly #changed = new Set<GroupId>();

  constructor(streams: LocalStreams) {
    this.#streams = streams;
    streams.onListed((group) => {
      this.changed(group);
    });
  }

  /** Call it when the stream has applied entries, or has another status. */
  changed(group: GroupId): void {
    if (this.#streams.get(group) === undefined) this.#recount(group);
    else this.#changed.add(group);
  }

  of(account: string): AccountUsage {
    for (const group of this.#changed) this.#recount(group);
    return this.#accounts.get(account) ?? NOTHING;
  }

  #recount(group: GroupId): void {
    const [before, local] = [this.#counted.get(group), this.#streams.get(group)];
    this.#changed.delete(group);
    this.#counted.delete(group);
    if (before !== undefined) this.#add(before.account, negated(before.usage));
    if (local === undefined) return;
    const now = { account: local.instance.account, usage: usageOf(local) };
    this.#counted.set(group, now);
    this.#add(now.account, now.usage);
  }

  #add(account: string, usage: AccountUsage): void {
    const sum = sumOfUsage([this.#accounts.get(account) ?? NOTHING, usage]);
    if (sum.memoryBytes + sum.storageBytes + sum.consumers > 0) this.#accounts.set(account, sum);
    else this.#accounts.delete(account);
  }
}

function negated({ memoryBytes, storageBytes, consumers, tiers = {} }: AccountUsage): AccountUsage {
  return {
    memoryBytes: -memoryBytes,
    storageBytes: -storageBytes,
    consumers: -consumers,
    tiers: Object.fromEntries(Object.entries(tiers).map(([name, usage]) => [name, negated(usage)])),
  };
}

function usageOf(local: LocalStream): AccountUsage {
  const { storage, bytes, leads } = summaryOf(local);
  const stored = {
    memoryBytes: storage === 'memory' ? bytes : 0,
    storageBytes: storage === 'file' ? bytes : 0,
    consumers: 0,
  };
  const parts: AccountUsage[] = [{ ...stored, tiers: { [tierName(local.instance.config.numReplicas)]: stored } }];
  for (const [replicas, consumers] of leads ? local.consumers.registry.countByReplicas() : []) {
    const counted = { ...NO_USAGE, consumers };
    parts.push({ ...counted, tiers: { [tierName(replicas)]: counted } });
  }
  return sumOfUsage(parts);
}
