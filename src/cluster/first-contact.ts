/**
 * Detects when a starting node has reached all peers that are running: it has tried its routes once, and each node that
 * it has heard of has either sent its subscriptions or could not be connected.
 */
import type { NodeId } from '../base/brand.ts';
import { reportIfBug } from '../base/caught-bugs.ts';
import { UnavailableError } from '../base/errors.ts';
import type { Runtime, Timer } from '../base/runtime.ts';
import type { Calls } from './calls.ts';
import { ECHO_TIMEOUT_MS, FIRST_CONTACT_TIMEOUT_MS } from './time-limits.ts';

export interface FirstContactOptions {
  readonly runtime: Runtime;
  readonly calls: Pick<Calls, 'call' | 'serve'>;
  /** Returns the other nodes that this one has heard of. Undefined: its first search is still running. */
  readonly peers: () => readonly NodeId[] | undefined;
}

export class FirstContact {
  readonly #options: FirstContactOptions;
  readonly #reached: Promise<void>;
  #resolve: (() => void) | undefined;
  /** Nodes that need not be waited for any more. */
  readonly #settled = new Set<NodeId>();
  #timer: Timer | undefined;

  constructor(options: FirstContactOptions) {
    this.#options = options;
    this.#reached = new Promise((resolve) => (this.#resolve = resolve));
    // The router sends its frames at the end of the turn, and the reply must not overtake them.
    options.calls.serve(
      'echo',
      () =>
        new Promise<void>((resolve) => {
          options.runtime.defer(resolve);
        }),
    );
  }

  /** Resolves when the peers are reached, or after `FIRST_CONTACT_TIMEOUT_MS`. */
  reached(): Promise<void> {
    if (this.#resolve !== undefined) {
      this.#timer ??= this.#options.runtime.after(FIRST_CONTACT_TIMEOUT_MS, () => {
        this.stop();
      });
    }
    return this.#reached;
  }

  /** A node sends its interest before all other traffic, so any reply shows that the interest has arrived. */
  async up(node: NodeId): Promise<void> {
    while (this.#resolve !== undefined && !this.#settled.has(node)) {
      try {
        await this.#options.calls.call(node, 'echo', {}, ECHO_TIMEOUT_MS);
      } catch (error) {
        reportIfBug(error);
        if (error instanceof UnavailableError && error.reason === 'timeout') continue;
      }
      this.settle(node);
    }
  }

  /** Call this when a node could not be connected. */
  settle(node: NodeId): void {
    if (this.#resolve === undefined) return;
    this.#settled.add(node);
    this.review();
  }

  /** Call this when the known nodes have changed, or a search has ended. */
  review(): void {
    if (this.#resolve !== undefined && this.#options.peers()?.every((node) => this.#settled.has(node)) === true)
      this.stop();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#resolve?.();
    this.#resolve = undefined;
    this.#settled.clear();
  }
}
