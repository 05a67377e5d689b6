/**
 * Keeps an account's routes, the handles that the server has on single subjects (route.ts), and notifies each when the
 * subscribers of its subject change.
 */
import { SmallSet } from '../base/collections/small-set.ts';
import type { Interest } from './interest.ts';
import { SubjectTrie } from '../base/matching/subject-trie.ts';
import type { Flushable, TurnEnd } from './turn-end.ts';

export interface WatchedRoute {
  /** A byte string without wildcards. */
  readonly subject: string;
  readonly closed: boolean;
  readonly onChange: () => void;
  /** See `RouteHandle`. */
  arrivals: number;
}

export class RouteTable implements Flushable {
  readonly #turnEnd: TurnEnd;
  readonly #bySubject = new SubjectTrie<SmallSet<WatchedRoute>>();
  /** Routes to be notified at the end of the turn. */
  readonly #changed = new Set<WatchedRoute>();

  constructor(turnEnd: TurnEnd) {
    this.#turnEnd = turnEnd;
  }

  add(route: WatchedRoute): void {
    const others = this.#bySubject.get(route.subject);
    if (others === undefined) this.#bySubject.set(route.subject, new SmallSet<WatchedRoute>().add(route));
    else others.add(route);
  }

  remove(route: WatchedRoute): void {
    this.#changed.delete(route);
    const routes = this.#bySubject.get(route.subject);
    routes?.delete(route);
    if (routes?.size === 0) this.#bySubject.delete(route.subject);
  }

  interestChanged(interest: Interest): void {
    if (this.#bySubject.size === 0) return;
    const before = this.#changed.size;
    if (interest.wildcard) {
      for (const routes of this.#bySubject.colliding(interest.filter)) this.#addAll(routes);
    } else {
      this.#addAll(this.#bySubject.get(interest.filter));
    }
    if (before === 0 && this.#changed.size > 0) this.#turnEnd.add(this);
  }

  /** Call it when a client of this cluster has subscribed to `filter` without a queue group. */
  subscriberArrived(filter: string): void {
    if (this.#bySubject.size === 0) return;
    const routes = this.#bySubject.get(filter);
    if (routes !== undefined) for (const route of routes) route.arrivals++;
  }

  /** Notifies all routes. */
  allChanged(): void {
    const before = this.#changed.size;
    for (const routes of this.#bySubject.values()) this.#addAll(routes);
    if (before === 0 && this.#changed.size > 0) this.#turnEnd.add(this);
  }

  flush(): void {
    const changed = [...this.#changed];
    this.#changed.clear();
    for (const route of changed) if (!route.closed) route.onChange();
  }

  #addAll(routes: Iterable<WatchedRoute> | undefined): void {
    if (routes !== undefined) for (const route of routes) this.#changed.add(route);
  }
}
