/**
 * Owns telling the other side of a leaf connection which subjects are wanted on this side, here or beyond other
 * connections, as far as the connection's rules allow. After the start it sends only changes.
 */
import type { Runtime } from '../../base/runtime.ts';
import type { AccountSubjects, Interest, InterestWatcher, LeafPeer, QueueGroup } from '../router/index.ts';
import { interestLine } from './link-writer.ts';
import type { OwnServices } from './own-services.ts';
import type { SubjectGate } from './subject-gate.ts';

/** The number of subjects sent per turn at the start, so that a million of them don't block the event loop. */
const TOLD_PER_TURN = 5_000;
/** Above this amount of unsent data, the rest waits until the other side has read. */
const MAX_PENDING_BYTES = 8 * 1024 * 1024;
const PENDING_CHECK_MS = 5;

export interface ToldInterestOptions {
  readonly runtime: Runtime;
  readonly account: AccountSubjects;
  readonly peer: LeafPeer;
  readonly gate: SubjectGate;
  readonly services: OwnServices;
  readonly write: (line: string) => void;
}

export class ToldInterest implements InterestWatcher {
  readonly #options: ToldInterestOptions;
  /** The number of members last sent, by `subject` or `subject queue`. */
  readonly #told = new Map<string, number>();
  readonly #endings: (() => void)[] = [];
  #ended = false;

  constructor(options: ToldInterestOptions) {
    this.#options = options;
  }

  /** Sends all current interest, and from then on every change. */
  begin(): void {
    const { account, services, peer } = this.#options;
    this.#endings.push(
      account.watch(this),
      services.watch(peer, {
        changed: (subject, wanted) => {
          this.#tell(subject, undefined, wanted ? 1 : 0);
        },
        review: () => {
          for (const interest of account.interests()) if (hasServices(interest)) this.interestChanged(interest);
        },
      }),
    );
    this.#tellFrom(
      Array.from(account.interests(), ({ filter }) => filter),
      0,
    );
  }

  end(): void {
    this.#ended = true;
    for (const end of this.#endings) end();
  }

  interestChanged(interest: Interest): void {
    const { filter } = interest;
    this.#tell(filter, undefined, this.#isWanted(interest) ? 1 : 0);
    for (const group of interest.queues.values()) this.#tell(filter, group.name, this.#membersOf(group));
  }

  #tellFrom(filters: readonly string[], from: number): void {
    if (this.#ended) return;
    const { account, peer, runtime } = this.#options;
    const to = Math.min(filters.length, from + TOLD_PER_TURN);
    for (const filter of filters.slice(from, to)) {
      const interest = account.exact(filter);
      if (interest !== undefined) this.interestChanged(interest);
    }
    if (to === filters.length) return;
    const tellNext = (): void => {
      if (peer.pendingBytes > MAX_PENDING_BYTES) runtime.after(PENDING_CHECK_MS, tellNext);
      else this.#tellFrom(filters, to);
    };
    runtime.defer(tellNext);
  }

  #tell(subject: string, queue: string | undefined, members: number): void {
    const key = queue === undefined ? subject : `${subject} ${queue}`;
    const before = this.#told.get(key) ?? 0;
    if (before === members) return;
    if (members > 0 && !this.#options.gate.passesInterest(subject, queue)) return;
    if (members === 0) this.#told.delete(key);
    else this.#told.set(key, members);
    this.#options.write(interestLine(subject, queue, members));
  }

  /** True if a plain subscriber wants these messages that the other side can't reach without this server. */
  #isWanted(interest: Interest): boolean {
    const { peer, services } = this.#options;
    if (interest.plain.length > 0 || (hasServices(interest) && services.tells(peer, interest))) return true;
    for (const link of interest.far?.links.keys() ?? []) if (peer.hearsOf(link)) return true;
    // The other nodes in this cluster have their own connections to the hub.
    if (peer.isHub) return false;
    for (const node of interest.peers.keys()) {
      const spokes = interest.far?.nodes.get(node);
      if (spokes === undefined || this.#hearsOfCluster(spokes.cluster)) return true;
    }
    return false;
  }

  #membersOf({ local, members, far }: QueueGroup): number {
    const { peer } = this.#options;
    let sum = peer.isHub ? local.length : members;
    for (const [link, count] of far?.links ?? []) if (peer.hearsOf(link)) sum += count;
    if (peer.isHub) return sum;
    for (const spokes of far?.nodes.values() ?? []) if (this.#hearsOfCluster(spokes.cluster)) sum += spokes.members;
    return sum;
  }

  /** True if the other side is told about interest from this cluster, which is connected to other nodes. */
  #hearsOfCluster(cluster: string): boolean {
    const { peer } = this.#options;
    return !peer.isolated && cluster !== peer.cluster;
  }
}

function hasServices({ services, captures }: Interest): boolean {
  return services.length > 0 || captures.length > 0;
}
