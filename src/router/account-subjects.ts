/**
 * The subscriptions of one account. It keeps their filters in a trie, caches matches, and announces interest to other
 * nodes.
 */
import { classifySubject } from '../protocol/index.ts';
import { StreamImports } from './imports/stream-imports.ts';
import { Interest, isInCluster, type Members, type AnnouncedMembers } from './interest.ts';
import { DecidedPrefixes } from './match/decided-prefixes.ts';
import { MatchCache } from './match/match-cache.ts';
import { MatchResult } from './match/match-result.ts';
import { SubjectTrie } from '../base/matching/subject-trie.ts';
import { RouteTable } from './route-table.ts';
import type { SubjectMappings } from './subject-mappings.ts';
import { type Handler, type Peer, type Receiver, Subscription, type SubscriptionSettings } from './subscription.ts';
import type { Flushable, TurnEnd } from './turn-end.ts';
import type { AnnouncedInterest, Publisher } from './types.ts';

/** Tells other nodes how many subscribers this node has. */
export type Announce = (interest: AnnouncedInterest) => void;

const CHANGES_PER_TURN = 512;
const MAPPING: Handler = { kind: 'mapping', pendingBytes: 0, take: () => false };
const NO_CLIENT = { name: '', user: '', host: '', lang: '', version: '' };

/** Notified of every change at the end of its turn, before interest without subscribers is removed. */
export interface InterestWatcher {
  interestChanged(interest: Interest): void;
}

/** Counters for `/subsz`. */
export interface MatchStatistics {
  inserts: number;
  removes: number;
  /** Number of routed messages, with cached or newly computed matches. */
  matches: number;
  computed: number;
}

export class AccountSubjects implements Flushable {
  readonly name: string;
  readonly routes: RouteTable;
  readonly streamImports: StreamImports = new StreamImports(this);
  /** Publisher of the messages that the server itself creates. It has no connection, and is never paused. */
  readonly ownPublisher: Publisher;
  /** Like `ownPublisher`, for `Router.tellService`. */
  readonly directPublisher: Publisher;
  readonly statistics: MatchStatistics = { inserts: 0, removes: 0, matches: 0, computed: 0 };
  /** The messages of this account that went to other nodes, and came from them. */
  readonly routed = { inMessages: 0, inBytes: 0, outMessages: 0, outBytes: 0 };
  readonly #announce: Announce;
  readonly #turnEnd: TurnEnd;
  readonly #trie = new SubjectTrie<Interest>();
  readonly #cache = new MatchCache();
  readonly #services = new DecidedPrefixes();
  /** Increases when a change of interest may affect any subject. All earlier results are then invalid. */
  #generation = 0;
  /**
   * Interest that changed in this turn. At the end of the turn other nodes are told, and interest without subscribers
   * is removed.
   */
  readonly #changed = new Set<Interest>();
  /** The subscriptions of each node and link, by `filter` or `filter queue`. */
  readonly #byPeer = new Map<Peer, Map<string, Subscription<Peer>>>();
  /** Subjects of the subscriptions that were withdrawn. Undefined until this node stops. */
  #withdrawnSubjects: Set<string> | undefined;
  readonly #watchers = new Set<InterestWatcher>();
  readonly #found: Interest[] = [];
  #subscriptions = 0;
  #mappings: SubjectMappings | undefined;
  /** Each of these ends the interest in the source of a mapping. */
  #mappedFilters: (() => void)[] = [];
  /** Tracing of messages with a `traceparent` header. Undefined: the header has no effect. */
  trace: { readonly destination: string; readonly sampling: number } | undefined;

  constructor(name: string, options: { readonly announce: Announce; readonly turnEnd: TurnEnd }) {
    this.name = name;
    this.#announce = options.announce;
    this.#turnEnd = options.turnEnd;
    this.routes = new RouteTable(options.turnEnd);
    const ignore = (): void => undefined;
    this.ownPublisher = { connectionId: 0, account: name, pause: ignore, resume: ignore, description: NO_CLIENT };
    this.directPublisher = { ...this.ownPublisher, role: 'server' };
  }

  /** Undefined: the account has no subject mappings. */
  get mappings(): SubjectMappings | undefined {
    return this.#mappings;
  }

  set mappings(mappings: SubjectMappings | undefined) {
    this.#mappings = mappings;
    for (const end of this.#mappedFilters) end();
    this.#mappedFilters = mappings?.filters.map((subject) => this.add(MAPPING, { subject })) ?? [];
  }

  /** Number of subscriptions of local clients. */
  get subscriptions(): number {
    return this.#subscriptions;
  }

  /** Number of subscriptions that stand for other nodes, and for servers beyond leaf links. */
  get farSubscriptions(): number {
    return [...this.#byPeer.values()].reduce((sum, { size }) => sum + size, 0);
  }

  /** Returns what another server has subscribed to, by `filter` or `filter queue`. */
  subscriptionsOf(peer: Peer): ReadonlyMap<string, Subscription<Peer>> {
    return this.#byPeer.get(peer) ?? new Map();
  }

  /** True if so much interest has changed in this turn that further subscriptions should wait for the next one. */
  get hasManyChanges(): boolean {
    return this.#changed.size >= CHANGES_PER_TURN;
  }

  get cachedMatches(): number {
    return this.#cache.size;
  }

  /** Returns the number of receivers in the cached matches: the largest, and the sum. */
  fanOut(): { readonly max: number; readonly sum: number } {
    return this.#cache.fanOut();
  }

  /** Whether `match` would return an equal result now. */
  isCurrent(result: MatchResult): boolean {
    return result.validAt(this.#generation);
  }

  /** Returns who receives messages to the subject in `buffer[start, end)`. */
  match(buffer: Buffer, start: number, end: number): MatchResult {
    const cached =
      this.#services.find(buffer, start, end, this.#generation) ??
      this.#cache.find(buffer, start, end, this.#generation);
    if (cached !== undefined) return cached;
    this.statistics.computed++;
    this.#found.length = 0;
    const scope = this.#trie.match(buffer, start, end, this.#found);
    const result = new MatchResult(this.#found, this.#generation);
    const { decidedBytes } = this.#trie;
    if (decidedBytes > 0 && result.handlers.some(({ subscriber }) => subscriber.kind === 'service')) {
      this.#services.add(Buffer.from(buffer.subarray(start, start + decidedBytes)), result);
      return result;
    }
    this.#cache.store(buffer, start, end, {
      result,
      byPrefix: scope === 'prefix',
      decidedBytes: scope === 'malformed' ? 0 : decidedBytes,
      generation: this.#generation,
    });
    return result;
  }

  /** Subscribes `receiver` until the returned function is called. */
  add(receiver: Receiver, settings: SubscriptionSettings): () => void {
    const subscription = new Subscription(receiver, settings);
    this.subscribe(subscription);
    return () => {
      this.unsubscribe(subscription);
    };
  }

  subscribe(subscription: Subscription<Receiver>): void {
    const interest = this.#obtain(subscription.subject);
    interest.membersIn(subscription.queue).add(subscription);
    this.#touch(interest);
    this.streamImports.follow(subscription);
    if (subscription.rules.location !== 'local') return;
    if (subscription.queue === undefined) this.routes.subscriberArrived(subscription.subject);
    this.#subscriptions++;
    this.statistics.inserts++;
  }

  unsubscribe(subscription: Subscription<Receiver>): void {
    const interest = this.#trie.get(subscription.subject);
    if (interest === undefined || subscription.position < 0) return;
    subscription.closed = true;
    interest.membersIn(subscription.queue).remove(subscription);
    this.#touch(interest);
    this.streamImports.leave(subscription);
    if (subscription.rules.location !== 'local') return;
    this.#subscriptions--;
    this.statistics.removes++;
  }

  /** Makes other nodes stop sending for a local subscription, which still gets the messages that are on their way. */
  withdraw(subscription: Subscription<Receiver>): void {
    const interest = this.#trie.get(subscription.subject);
    if (interest === undefined || subscription.position < 0 || subscription.isWithdrawn) return;
    subscription.isWithdrawn = true;
    (this.#withdrawnSubjects ??= new Set()).add(subscription.subject);
    interest.membersIn(subscription.queue).withdrawn++;
    this.#touch(interest);
    this.streamImports.withdraw(subscription);
  }

  /** True if a subscription to `subject` was withdrawn, even one that has ended since. */
  wasWithdrawn(subject: string): boolean {
    return this.#withdrawnSubjects?.has(subject) === true;
  }

  /** Sets the number of members that another node, or a server at the other end of a link, has. 0: none any more. */
  setPeerInterest(peer: Peer, subject: string, queue: string | undefined, { members, leafs }: AnnouncedMembers): void {
    const ofPeer = this.#byPeer.get(peer) ?? new Map<string, Subscription<Peer>>();
    this.#byPeer.set(peer, ofPeer);
    const key = queue === undefined ? subject : `${subject} ${queue}`;
    const before = ofPeer.get(key);
    if (before !== undefined) this.unsubscribe(before);
    ofPeer.delete(key);
    if (members === 0) return;
    const subscription = new Subscription(peer, { subject, queue, members, leafs });
    ofPeer.set(key, subscription);
    this.subscribe(subscription);
    const clientsBefore = before !== undefined && isInCluster(before) ? before.members : 0;
    if (queue === undefined && isInCluster(subscription) && members > clientsBefore)
      this.routes.subscriberArrived(subject);
  }

  /** Removes all interest of a link that has closed. */
  dropPeer(peer: Peer): void {
    for (const subscription of this.#byPeer.get(peer)?.values() ?? []) this.unsubscribe(subscription);
    this.#byPeer.delete(peer);
  }

  /** Like `dropPeer`, one subscription for each step. */
  *dropPeerStepwise(peer: Peer): Generator<void> {
    for (const subscription of this.#byPeer.get(peer)?.values() ?? []) {
      this.unsubscribe(subscription);
      yield;
    }
    this.#byPeer.delete(peer);
  }

  /** Call it when the node's `isStalled` or `isLost` has changed. */
  peerChanged(peer: Peer): void {
    if (!this.#byPeer.has(peer)) return;
    this.#generation++;
    this.routes.allChanged();
  }

  /** Informs `watcher` until the returned function is called. */
  watch(watcher: InterestWatcher): () => void {
    this.#watchers.add(watcher);
    return () => this.#watchers.delete(watcher);
  }

  /** Returns the interest with exactly this filter. */
  exact(filter: string): Interest | undefined {
    return this.#trie.get(filter);
  }

  /** Returns the interest of all filters, in no particular order. */
  interests(): Generator<Interest> {
    return this.#trie.values();
  }

  /** Tells other nodes what changed in this turn, and removes interest without subscribers. */
  flush(): void {
    const changed = [...this.#changed];
    this.#changed.clear();
    for (const interest of changed) {
      const { filter } = interest;
      this.#tell(interest, filter);
      for (const group of interest.queues.values()) this.#tell(group, filter, group.name);
      for (const watcher of this.#watchers) watcher.interestChanged(interest);
      interest.dropEmptyQueues();
      if (interest.empty && interest.queues.size === 0) this.#trie.delete(filter);
    }
  }

  /** Like `flush`, for callers that can't wait for the end of the turn. */
  flushChanges(): void {
    if (this.#changed.size > 0) this.flush();
  }

  #tell(group: Members, subject: string, queue?: string): void {
    const { members, leafs } = group.forNodes();
    if (group.announced === members && group.announcedLeafs === leafs) return;
    group.announced = members;
    group.announcedLeafs = leafs;
    this.#announce({ account: this.name, subject, queue, members, ...(leafs !== undefined && { leafs }) });
  }

  #invalidate(subject: Buffer): void {
    this.#cache.invalidate(subject);
    this.#services.invalidate(subject);
  }

  #obtain(filter: string): Interest {
    let interest = this.#trie.get(filter);
    if (interest === undefined) {
      interest = new Interest(filter, classifySubject(filter) !== 'literal');
      this.#trie.set(filter, interest);
    }
    return interest;
  }

  #touch(interest: Interest): void {
    if (this.#changed.size === 0) this.#turnEnd.addFirst(this);
    this.#changed.add(interest);
    if (interest.wildcard) this.#generation++;
    else this.#invalidate(Buffer.from(interest.filter, 'latin1'));
    this.routes.interestChanged(interest);
  }
}
