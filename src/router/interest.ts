/**
 * Holds the subscriptions to one subject filter in an account, and works out how many subscribers to announce for it to
 * other servers (its *interest*).
 */
import { NO_ITEMS } from '../base/collections/collections.ts';
import { type Reach, REACH_FROM } from './reach.ts';
import type { Handler, LinkPeer, NodePeer, Peer, Receiver, Subscription } from './subscription.ts';

/** Interest as a node announces it. If only spokes are interested, `leafs` names their cluster: see `Subscription`. */
export interface AnnouncedMembers {
  readonly members: number;
  readonly leafs?: string | undefined;
}

/** Whether a message may go on to the node or link of `to`. `spokeCluster`: see `Source`. */
export function mayReach(to: Subscription<Peer>, reach: Reach, spokeCluster: string): boolean {
  const { subscriber: peer, imported } = to;
  if (peer.kind === 'node') return reach.nodes !== 'no' && (spokeCluster === '' || to.leafs !== spokeCluster);
  if (imported !== undefined && !reach.importers) return false;
  if (peer.isHub) return reach.hubs;
  // The spoke's cluster has delivered the message itself, but only in the account in which it was published.
  return imported !== undefined || peer.spokeCluster !== spokeCluster;
}

const NO_MEMBERS: AnnouncedMembers = { members: 0 };

/**
 * The subscriptions with the same filter and queue name, or without a queue name, by the place of their receivers.
 * There may be a million of these with one subscriber each, so the other lists are allocated only when needed.
 */
export class Members {
  local: Subscription[] = [];
  /** The value that was last announced to other nodes. */
  announced = 0;
  announcedLeafs: string | undefined;
  /** The number of local subscriptions with `isWithdrawn`. */
  withdrawn = 0;
  #handlers: Subscription<Handler>[] | undefined;
  #far: Subscription<Peer>[] | undefined;

  get handlers(): readonly Subscription<Handler>[] {
    return this.#handlers ?? NO_ITEMS;
  }

  get far(): readonly Subscription<Peer>[] {
    return this.#far ?? NO_ITEMS;
  }

  get empty(): boolean {
    return this.local.length + this.handlers.length + this.far.length === 0;
  }

  /** Other nodes with interest. */
  get nodes(): NodePeer[] {
    return this.far.flatMap(({ subscriber }) => (subscriber.kind === 'node' ? subscriber : []));
  }

  /** Whether a server beyond a leaf link of any node has interest. */
  get isWantedBeyondLink(): boolean {
    return !this.far.every(isInCluster);
  }

  /** The number of subscribers in this cluster. */
  get members(): number {
    return this.local.length + membersOf(this.far.filter(isInCluster));
  }

  add(subscription: Subscription<Receiver>): void {
    // The first push to an empty array would reserve 17 slots. Matches share the array of a queue group, so that stays.
    if (this.local.length === 0 && subscription.rules.location === 'local' && subscription.queue === undefined) {
      this.local = [subscription as Subscription];
      subscription.position = 0;
      return;
    }
    subscription.position = this.#listOf(subscription).push(subscription) - 1;
  }

  /** Moves the last subscription of the list to the free slot. The order within a list has no meaning. */
  remove(subscription: Subscription<Receiver>): void {
    const list = this.#listOf(subscription);
    const last = list.pop()!;
    if (last !== subscription) {
      list[subscription.position] = last;
      last.position = subscription.position;
    }
    subscription.position = -1;
    if (subscription.isWithdrawn) this.withdrawn--;
  }

  /** Returns what to tell other nodes: the receivers that a message from them would reach here. */
  forNodes(): AnnouncedMembers {
    if (this.local.length > this.withdrawn) return { members: this.local.length - this.withdrawn };
    if (this.far.every(isNode)) return NO_MEMBERS;
    const spokes = this.far.filter((to) => mayReach(to, REACH_FROM.node, ''));
    const clusters = new Set(spokes.map(spokeClusterOf));
    return { members: membersOf(spokes), leafs: clusters.size > 1 ? '' : [...clusters][0] };
  }

  /** Returns the number of subscribers that a message from `link` would reach, here or on other servers. */
  wantedBy(link: LinkPeer): number {
    let members = this.local.length;
    for (const to of this.far) {
      if (!mayReach(to, link.reach, link.spokeCluster)) continue;
      if (!link.isolated || spokeClusterOf(to) === undefined) members += to.members;
    }
    return members;
  }

  #listOf(subscription: Subscription<Receiver>): Subscription<Receiver>[] {
    const { location } = subscription.rules;
    if (location === 'local') return this.local;
    return location === 'far' ? (this.#far ??= []) : (this.#handlers ??= []);
  }
}

export class QueueGroup extends Members {
  readonly name: string;
  readonly nameBytes: Buffer;
  /** `filter name` as bytes: the name of the group in messages between nodes. */
  readonly key: Buffer;

  constructor(filter: string, name: string) {
    super();
    this.name = name;
    this.key = Buffer.from(`${filter} ${name}`, 'latin1');
    this.nameBytes = this.key.subarray(filter.length + 1);
  }
}

const NO_QUEUES: ReadonlyMap<string, QueueGroup> = new Map();

/** Its own members are those without a queue name. */
export class Interest extends Members {
  /** A byte string. */
  readonly filter: string;
  readonly wildcard: boolean;
  #queues: Map<string, QueueGroup> | undefined;

  constructor(filter: string, wildcard: boolean) {
    super();
    this.filter = filter;
    this.wildcard = wildcard;
  }

  get queues(): ReadonlyMap<string, QueueGroup> {
    return this.#queues ?? NO_QUEUES;
  }

  /** Returns the members with this queue name, which are created on first use. */
  membersIn(queue: string | undefined): Members {
    if (queue === undefined) return this;
    this.#queues ??= new Map<string, QueueGroup>();
    if (!this.#queues.has(queue)) this.#queues.set(queue, new QueueGroup(this.filter, queue));
    return this.#queues.get(queue)!;
  }

  /** Empty queue groups are kept until other servers have been told that they are empty. */
  dropEmptyQueues(): void {
    for (const [name, group] of this.queues) if (group.empty) this.#queues?.delete(name);
  }

  subscriptions(): Subscription<Receiver>[] {
    return [this, ...this.queues.values()].flatMap(({ local, handlers, far }) => [...local, ...handlers, ...far]);
  }
}

/** Whether `to` stands for clients of another node, and not for receivers beyond a link. */
export function isInCluster(to: Subscription<Peer>): boolean {
  return to.subscriber.kind === 'node' && to.leafs === undefined;
}

function isNode({ subscriber }: Subscription<Peer>): boolean {
  return subscriber.kind === 'node';
}

function membersOf(subscriptions: readonly Subscription<Peer>[]): number {
  return subscriptions.reduce((sum, { members }) => sum + members, 0);
}

/** Returns the cluster whose own messages `to` must not get; empty for none. Undefined: `to` stands for no spoke. */
function spokeClusterOf({ subscriber: peer, leafs, imported }: Subscription<Peer>): string | undefined {
  if (peer.kind === 'node') return leafs;
  if (peer.isHub) return undefined;
  return imported === undefined ? peer.spokeCluster : '';
}
