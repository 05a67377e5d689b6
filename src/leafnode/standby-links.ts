/**
 * Chooses one of several leaf links that this server has opened into the same account of one cluster. Each of them
 * would carry every message. So one is used, and the others stay open as standbys until it closes.
 */
import type { Runtime } from '../base/runtime.ts';
import type { LinkSettings } from './link-settings.ts';
import { STANDBY_REVIEW_MS } from './time-limits.ts';

const DOUBLED = 'Another link leads to the same cluster';

export interface StandbyLink {
  readonly settings: LinkSettings;
  /** The subjects for detecting loops that the other side has announced. */
  readonly loopSubjects: ReadonlySet<string>;
  /** Starts the exchange of interest, and with it that of messages. */
  carry(): void;
  readonly connection: { close(reason: string): void };
}

export class StandbyLinks {
  readonly #runtime: Runtime;
  /** Each link that this server has opened, with the link for which it is a standby, if it is not in use. */
  readonly #links = new Map<StandbyLink, { readonly key: string; readonly twin: StandbyLink | undefined }>();
  #isReviewDue = false;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Uses the link now, or keeps it as a standby. */
  add(link: StandbyLink): void {
    if (link.settings.identity === undefined) this.#assignRole(link);
    else link.carry();
  }

  /** Call this when the link has closed. */
  remove(link: StandbyLink): void {
    this.#links.delete(link);
    for (const [standby, { twin }] of this.#links) if (twin === link) this.#assignRole(standby);
  }

  #assignRole(link: StandbyLink): void {
    const key = keyOf(link.settings);
    const similar = this.#usedWith(key);
    const twin = similar.find((each) => compare(link, each) !== 'apart');
    this.#links.set(link, { key, twin });
    if (twin === undefined) link.carry();
    if (similar.length > 0) this.#reviewLater();
  }

  #usedWith(key: string): StandbyLink[] {
    return [...this.#links].filter(([, each]) => each.key === key && each.twin === undefined).map(([link]) => link);
  }

  #reviewLater(): void {
    if (this.#isReviewDue) return;
    this.#isReviewDue = true;
    this.#runtime.after(STANDBY_REVIEW_MS, () => {
      this.#isReviewDue = false;
      for (const [link, { key, twin }] of this.#links) {
        const others = this.#usedWith(key).filter((each) => each !== link);
        if (others.length > 0) this.#reviewLater();
        if (twin !== undefined && compare(link, twin) === 'apart') this.#assignRole(link);
        // The other cluster was split, and is whole again. The link comes back as a standby.
        if (twin === undefined && others.some((each) => compare(link, each) === 'same')) link.connection.close(DOUBLED);
      }
    });
  }
}

/** Links with different rules carry different messages, so each of them is used. */
function keyOf({ account, far, isHub, isolated, outgoing, incoming, announced }: LinkSettings): string {
  return JSON.stringify([
    account,
    far.cluster,
    far.account,
    far.domain,
    isHub,
    isolated,
    outgoing,
    incoming,
    announced,
  ]);
}

/** Separate clusters may have the same name. Their subjects for detecting loops then have nothing in common. */
function compare(one: StandbyLink, other: StandbyLink): 'same' | 'apart' | 'unknown' {
  if (one.loopSubjects.size === 0 || other.loopSubjects.size === 0) return 'unknown';
  return [...one.loopSubjects].some((subject) => other.loopSubjects.has(subject)) ? 'same' : 'apart';
}
