/**
 * Keeps the cluster's identity in this node's durable state, and replaces it in two steps during a rescue. Every member
 * prepares the new identity before any takes it. So one that crashes in between recognises the others, and follows
 * them.
 */
import type { NodeId } from '../../base/brand.ts';
import { reportIfBug } from '../../base/caught-bugs.ts';
import type { Logger } from '../../base/logger.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { KnownNodes } from '../known-nodes.ts';
import type { NodeState } from '../node-state.ts';
import type { StateKeeper } from '../state-keeper.ts';

/** A node with an older identity is still refused, but no longer told why. */
const MAX_FORMER_IDS = 32;

export interface StoredIdentityOptions {
  readonly knownNodes: KnownNodes;
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** Called when this node has taken a new identity. */
  readonly changed: () => void;
}

export class StoredIdentity {
  /** When this process last took a new identity. */
  changedUs: number | undefined;
  readonly #keeper: StateKeeper;
  readonly #options: StoredIdentityOptions;
  /** Resolves when the latest identity is durable, and the other nodes were told. */
  #taken: Promise<void> | undefined;

  constructor(keeper: StateKeeper, options: StoredIdentityOptions) {
    this.#keeper = keeper;
    this.#options = options;
  }

  get hasChanged(): boolean {
    return this.#keeper.state.formerIds.length > 0;
  }

  /** Shows the stored identity to the other nodes. This node must have a meta group. */
  present(): void {
    const { knownNodes } = this.#options;
    const { formed, formerIds, survivors, next } = this.#keeper.state;
    knownNodes.identity.setRefounding({ nextId: next?.id, formerIds, survivors });
    if (knownNodes.self.metaId !== formed!.id) knownNodes.present({ metaId: formed!.id });
  }

  /** Stores the identity that a rescue with these members is about to give to the cluster. */
  prepare(id: string, members: readonly NodeId[]): Promise<void> {
    return this.#update({ next: { id, voters: [...members], learners: [] } });
  }

  /** Takes the prepared identity. Does nothing if this node has not prepared it, or has taken it already. */
  async commit(id: string): Promise<void> {
    if (this.#keeper.state.next?.id === id) this.#taken = this.#take();
    await this.#taken;
  }

  /** Call it when another node has reported something new. A failed write is reported as fatal by the keeper. */
  review(): void {
    const { knownNodes } = this.#options;
    const { next, survivors, formed } = this.#keeper.state;
    const idOf = (node: NodeId): string | undefined => knownNodes.descriptionOf(node)?.metaId;
    // A node that has shown the new identity must not be admitted with the former one again: that is another disk.
    const awaited = survivors.filter((node) => idOf(node) !== formed?.id);
    if (next?.voters.some((node) => idOf(node) === next.id) === true) {
      void this.commit(next.id).catch(reportIfBug);
    } else if (awaited.length < survivors.length && knownNodes.self.metaId === formed?.id) {
      void this.#update({ survivors: awaited }).catch(reportIfBug);
    }
  }

  async #take(): Promise<void> {
    const { knownNodes, runtime, logger, changed } = this.#options;
    const { formed, formerIds, next } = this.#keeper.state;
    const { id, voters: nodes } = next!;
    await this.#update({
      formed: { ...formed!, id },
      formerIds: [...formerIds, formed!.id].slice(-MAX_FORMER_IDS),
      survivors: nodes.filter((node) => node !== knownNodes.self.node),
      next: undefined,
    });
    this.changedUs = runtime.wallUs();
    logger.error({ metaId: id, nodes }, 'cluster.rescued');
    changed();
  }

  async #update(changes: Partial<NodeState>): Promise<void> {
    await this.#keeper.update(changes);
    this.present();
  }
}
