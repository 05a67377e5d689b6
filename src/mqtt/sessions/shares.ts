/** The shared MQTT subscriptions of QoS 1 in one account: their consumers, and this node's part of each. */
import { type Filter, shareKey, storedShares } from '../core/index.ts';
import type { BrokerContext } from '../context.ts';
import { rightsOf } from '../past-rights.ts';
import type { Consumers } from '../store/consumers.ts';
import { asStoreError } from '../store/store-error.ts';
import { loadRecord, type Records } from './claim.ts';
import type { Entry } from './directory.ts';
import { maySubscribe, mayReceive } from './readers.ts';
import { type Readership, Share, type ShareMember } from './share.ts';

export class Shares {
  readonly #context: BrokerContext;
  readonly #stores: Records & { readonly consumers: Consumers };
  /** The shared subscriptions that have members on this node, by key. */
  readonly #here = new Map<string, Share>();

  constructor(context: BrokerContext, stores: Records & { readonly consumers: Consumers }) {
    this.#context = context;
    this.#stores = stores;
  }

  /** Gives a connected session messages of the filter, until `detach`. */
  attach(member: ShareMember, filter: Filter): Share {
    const { streams, consumers } = this.#stores;
    const key = shareKey(filter);
    const share =
      this.#here.get(key) ??
      new Share(this.#context, streams.link, {
        consumer: consumers.nameOf(key),
        subject: consumers.deliverSubject(key),
        readership: this.#readership.bind(this, filter),
      });
    this.#here.set(key, share);
    share.add(member, filter);
    return share;
  }

  detach(member: ShareMember, filter: Filter): void {
    const key = shareKey(filter);
    if (this.#here.get(key)?.remove(member) === 0) this.#here.delete(key);
  }

  /** Call it after a record has ceased to name these filters. A failure leaves the work to the janitor. */
  async leave(filters: readonly Filter[]): Promise<void> {
    for (const filter of storedShares(filters)) await this.dropIfUnused(shareKey(filter)).catch(asStoreError);
  }

  /** A session that joins writes its record and then the consumer, so either a check or the deletion notices it. */
  async dropIfUnused(key: string): Promise<void> {
    const { consumers } = this.#stores;
    const isUnused = async (): Promise<boolean> => (await this.#anyMember(key)) === undefined;
    if (!(await isUnused())) return;
    await consumers.removeShare(consumers.nameOf(key), isUnused);
    // A store on nats-server or on 0.11.0 deletes the consumer whatever its description.
    const filter = await this.#anyMember(key);
    if (filter !== undefined) await consumers.putShare(filter);
  }

  async #anyMember(key: string): Promise<Filter | undefined> {
    for (const [hash] of await this.#members(key)) {
      const { record } = await loadRecord(this.#stores, hash);
      const filter = storedShares(record?.filters ?? []).find((each) => shareKey(each) === key);
      if (filter !== undefined) return filter;
    }
    return undefined;
  }

  /** @throws {StoreError} */
  async #readership(filter: Filter): Promise<Readership> {
    const { consumers } = this.#stores;
    const key = shareKey(filter);
    const [members, info] = await Promise.all([this.#members(key), consumers.info(consumers.nameOf(key))]);
    const entries = members.map(([, entry]) => entry);
    const unfinished = info?.num_ack_pending ?? 0;
    return {
      connectedMayRead: this.#mayRead(
        filter,
        entries.filter(({ connected }) => connected),
      ),
      absentMayRead: this.#mayRead(
        filter,
        entries.filter(({ connected }) => !connected),
      ),
      unfinished,
      excess: unfinished - consumers.maxDelayed,
    };
  }

  /** Returns a test whether any of the members may read a subject. */
  #mayRead(filter: Filter, members: readonly Entry[]): (subject: string) => boolean {
    const { name } = this.#stores.streams.link.account;
    const logins = new Map(members.map(({ login }) => [JSON.stringify(login), login!]));
    const users = [...logins.values()]
      .flatMap((login) => rightsOf(this.#context, name, login) ?? [])
      .filter((rights) => maySubscribe(rights, filter));
    return (subject) => users.some((rights) => mayReceive(rights, filter, subject));
  }

  async #members(key: string) {
    const { directory } = this.#stores;
    await directory.sync();
    return [...directory.entries].filter(([, { shares }]) => shares.includes(key));
  }
}
