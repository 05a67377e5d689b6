/** The state that a node of a cluster must remember across restarts, and the file that stores it. */
import type { NodeId } from '../base/brand.ts';
import { replaceDurably } from '../base/files/durable-files.ts';
import { StorageError, unlessReadFails } from '../base/errors.ts';
import type { FileSystem } from '../base/files/file-system.ts';
import { systemFiles } from '../base/platform/system-files.ts';
import type { Ballot, MetaGroup } from './meta/formation-protocol.ts';

export interface NodeState {
  readonly promised: Ballot | undefined;
  readonly acceptedBallot: Ballot | undefined;
  readonly accepted: MetaGroup | undefined;
  /** The meta group to which this node belongs, with the membership with which it was opened. */
  readonly formed: MetaGroup | undefined;
  /**
   * Last known addresses of other nodes. A restarted node finds them even if its routes no longer lead to any of them.
   */
  readonly addresses: ReadonlyMap<NodeId, string>;
  /** Earlier identities of the cluster, if it continued under a new one; usually empty. */
  readonly formerIds: readonly string[];
  /** Nodes that took part in the last rescue, and that were not seen with its identity yet. */
  readonly survivors: readonly NodeId[];
  /** The identity that a rescue has prepared. Its voters are the nodes that take part. */
  readonly next: MetaGroup | undefined;
  /** The first group that was created after this node had joined with an empty store; 0 if that is not known. */
  readonly firstGroup: number;
}

export const EMPTY_NODE_STATE: NodeState = {
  promised: undefined,
  acceptedBallot: undefined,
  accepted: undefined,
  formed: undefined,
  addresses: new Map(),
  formerIds: [],
  survivors: [],
  next: undefined,
  firstGroup: 0,
};

/** Stores a few bytes that survive power loss. */
export interface DurableState {
  /**
   * Returns the last saved bytes that `isWhole` accepts; damaged bytes if there are no others; undefined if nothing was
   * ever saved.
   */
  load(isWhole: (bytes: Buffer) => boolean): Promise<Buffer | undefined>;
  /**
   * Replaces the stored bytes. Resolves once `bytes` would survive power loss. Calls must not overlap.
   * @throws {StorageError} STORAGE_WRITE; either the old or the new bytes are then stored.
   */
  save(bytes: Buffer): Promise<void>;
}

/** State in memory, for a node that stores nothing. */
export function volatileState(): DurableState {
  let stored: Buffer | undefined;
  return {
    load: () => Promise.resolve(stored),
    save(bytes) {
      stored = bytes;
      return Promise.resolve();
    },
  };
}

/**
 * State in a file, with a copy that replaces the file if it is damaged. Each is written to a temporary file, synced and
 * renamed; then the directory is synced.
 */
export function fileState(path: string, files = systemFiles): DurableState {
  const copy = `${path}.copy`;
  return {
    async load(isWhole) {
      const bytes = await unlessReadFails(readIfThere(files, path), undefined);
      const second = await unlessReadFails(readIfThere(files, copy), undefined);
      if (bytes !== undefined && isWhole(bytes)) {
        // An earlier version, which knows no copy, may have written the file since.
        if (second?.equals(bytes) !== true) await replaceDurably(files, copy, bytes);
        return bytes;
      }
      if (second !== undefined && isWhole(second)) return second;
      // If neither file helps, a failed read must not pass for a missing file.
      await readIfThere(files, copy);
      return readIfThere(files, path);
    },
    async save(bytes) {
      try {
        await replaceDurably(files, path, bytes);
        await replaceDurably(files, copy, bytes);
      } catch (error) {
        throw new StorageError('STORAGE_WRITE', `${path} can't be written`, { cause: error });
      }
    },
  };
}

async function readIfThere(files: FileSystem, path: string): Promise<Buffer | undefined> {
  try {
    return await files.readFile(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw new StorageError('STORAGE_READ', `${path} can't be read`, { cause: error });
  }
}
