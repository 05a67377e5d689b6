/**
 * Tells the other server of a leaf link which subjects have subscribers on this side, including those behind further
 * links, as far as the link's permissions allow. It sends the whole list once, and then only changes.
 */
import type { Runtime } from '../base/runtime.ts';
import { SHORT_POLL_MS } from '../base/time-limits.ts';
import type { AccountSubjects, Interest, InterestWatcher, LeafPeer } from '../router/index.ts';
import { interestLine } from './link-writer.ts';
import type { OwnServices } from './own-services.ts';
import type { SubjectGate } from './subject-gate.ts';

/** The number of subjects sent per turn at the start, so that a million of them don't block the event loop. */
const ANNOUNCED_PER_TURN = 5_000;
/** Above this amount of unsent data, the rest waits until the other side has read. */
const MAX_PENDING_BYTES = 8 * 1024 * 1024;

export interface AnnouncedInterestOptions {
  readonly runtime: Runtime;
  readonly account: AccountSubjects;
  readonly peer: LeafPeer;
  readonly gate: SubjectGate;
  readonly services: OwnServices;
  readonly write: (line: string) => void;
}

export class AnnouncedInterest implements InterestWatcher {
  readonly #options: AnnouncedInterestOptions;
  /** The number of members last sent, by `subject` or `subject queue`. */
  readonly #announced = new Map<string, number>();
  /** The subjects that this side's streams want. Subscribers and further links may want the same ones. */
  readonly #ofStreams = new Set<string>();
  readonly #endings: (() => void)[] = [];
  #ended = false;

  constructor(options: AnnouncedInterestOptions) {
    this.#options = options;
  }

  /** Sends all current interest, and from then on every change. */
  begin(): void {
    const { account, services, peer } = this.#options;
    this.#endings.push(
      account.watch(this),
      services.watch(peer, {
        changed: (subject, wanted) => {
          if (wanted) this.#ofStreams.add(subject);
          else this.#ofStreams.delete(subject);
          this.#announcePlain(subject, account.exact(subject));
        },
        review: () => {
          for (const interest of account.interests()) if (interest.handlers.length > 0) this.interestChanged(interest);
        },
      }),
    );
    this.#announceFrom(
      Array.from(account.interests(), ({ filter }) => filter),
      0,
    );
  }

  /** Also frees the tables, because the router's outdated matches may refer to the link for a long time. */
  end(): void {
    this.#ended = true;
    for (const end of this.#endings.splice(0)) end();
    this.#announced.clear();
    this.#ofStreams.clear();
  }

  interestChanged(interest: Interest): void {
    const { filter } = interest;
    this.#announcePlain(filter, interest);
    for (const group of interest.queues.values())
      this.#announce(filter, group.name, group.wantedBy(this.#options.peer));
  }

  #announceFrom(filters: readonly string[], from: number): void {
    if (this.#ended) return;
    const { account, peer, runtime } = this.#options;
    const to = Math.min(filters.length, from + ANNOUNCED_PER_TURN);
    for (const filter of filters.slice(from, to)) {
      const interest = account.exact(filter);
      if (interest !== undefined) this.interestChanged(interest);
    }
    if (to === filters.length) return;
    const announceNext = (): void => {
      if (peer.pendingBytes > MAX_PENDING_BYTES) runtime.after(SHORT_POLL_MS, announceNext);
      else this.#announceFrom(filters, to);
    };
    runtime.defer(announceNext);
  }

  #announcePlain(subject: string, interest: Interest | undefined): void {
    const isWanted = this.#ofStreams.has(subject) || (interest !== undefined && this.#isWanted(interest));
    this.#announce(subject, undefined, isWanted ? 1 : 0);
  }

  #announce(subject: string, queue: string | undefined, members: number): void {
    const key = queue === undefined ? subject : `${subject} ${queue}`;
    const before = this.#announced.get(key) ?? 0;
    if (before === members) return;
    if (members > 0 && !this.#options.gate.passesInterest(subject)) return;
    if (members === 0) this.#announced.delete(key);
    else this.#announced.set(key, members);
    this.#options.write(interestLine(subject, queue, members));
  }

  /** True if a message from the other side would reach a receiver without a queue group. */
  #isWanted(interest: Interest): boolean {
    const { peer, services } = this.#options;
    return interest.local.length > 0 || services.announcesTo(peer, interest) || interest.wantedBy(peer) > 0;
  }
}
