/**
 * Waits until this node's catalogue has a revision of a stream. The meta leader answers a change as soon as a majority
 * has it, and until this node has it too, it does not capture the stream's new subjects.
 */
import { type Runtime, waitAtMost } from '../../base/runtime.ts';
import type { StreamRevision } from '../../api/index.ts';
import type { WatchedCatalogue } from '../../cluster/index.ts';
import { OWN_CATALOGUE_MS } from '../time-limits.ts';

type Revisions = Pick<WatchedCatalogue, 'isGone' | 'streamOfGroup' | 'onChange'>;

export class RevisionWaits {
  readonly #catalogue: Revisions;
  readonly #runtime: Runtime;
  /** The function that ends each wait. */
  readonly #waits = new Map<StreamRevision, () => void>();

  constructor(catalogue: Revisions, runtime: Runtime) {
    this.#catalogue = catalogue;
    this.#runtime = runtime;
    catalogue.onChange(() => {
      for (const [wanted, end] of this.#waits) if (this.#has(wanted)) end();
    });
  }

  /** Also resolves after `OWN_CATALOGUE_MS`, because the change has been made, and its client must hear that. */
  async until(wanted: StreamRevision): Promise<void> {
    if (this.#has(wanted)) return;
    const arrival = new Promise<void>((resolve) => this.#waits.set(wanted, resolve));
    await waitAtMost(this.#runtime, OWN_CATALOGUE_MS, arrival);
    this.#waits.delete(wanted);
  }

  #has({ group, revision }: StreamRevision): boolean {
    const known = this.#catalogue.streamOfGroup(group);
    return known === undefined ? this.#catalogue.isGone(group) : known.revision >= revision;
  }
}
