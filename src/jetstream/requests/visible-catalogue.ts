/** The catalogue of streams as clients see it: without the streams that are being restored. */
import type { NodeId } from '../../base/brand.ts';
import type { Catalogue, StreamAssignment, StreamKind } from '../../cluster/index.ts';
import type { GroupId } from '../../raft/index.ts';
import { isRestoring } from './archives/archive-service.ts';

export class VisibleCatalogue implements Catalogue {
  readonly #whole: Catalogue;

  constructor(whole: Catalogue) {
    this.#whole = whole;
  }

  stream(account: string, name: string): StreamAssignment | undefined {
    return visible(this.#whole.stream(account, name));
  }

  streamOfGroup(group: GroupId): StreamAssignment | undefined {
    return visible(this.#whole.streamOfGroup(group));
  }

  streams(account: string): readonly StreamAssignment[] {
    const all = this.#whole.streams(account);
    return all.some(({ config }) => isRestoring(config)) ? all.filter(({ config }) => !isRestoring(config)) : all;
  }

  kinds(account: string): readonly StreamKind[] {
    return this.#whole.kinds(account).filter((kind) => !kind.isRestoring);
  }

  mirrorsOf(account: string, origin: string): readonly StreamAssignment[] {
    return this.#whole.mirrorsOf(account, origin).filter(({ config }) => !isRestoring(config));
  }

  /** Streams that are being restored count as well: they need the space. */
  reservedBytes(node: NodeId, storage: 'file' | 'memory'): number {
    return this.#whole.reservedBytes(node, storage);
  }

  accounts(): readonly string[] {
    return this.#whole.accounts();
  }

  nodes(): readonly NodeId[] {
    return this.#whole.nodes();
  }

  wasRemoved(node: NodeId): boolean {
    return this.#whole.wasRemoved(node);
  }
}

function visible(assignment: StreamAssignment | undefined): StreamAssignment | undefined {
  return assignment !== undefined && isRestoring(assignment.config) ? undefined : assignment;
}
