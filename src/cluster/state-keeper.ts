/**
 * Keeps the node's durable state (node-state.ts) in memory. It is verified when loaded, and changes are saved one after
 * another. Those that wait for the disk together share one write.
 */
import { crc32c } from '../base/bytes/checksum.ts';
import { StorageError } from '../base/errors.ts';
import { EMPTY_NODE_STATE, type DurableState, type NodeState } from './node-state.ts';
import { decodeNodeState, encodeNodeState } from './wire/link-frames.ts';

const CHECKSUM_BYTES = 4;

export class StateKeeper {
  readonly #durable: DurableState;
  readonly #fatal: (error: Error) => void;
  #state: NodeState;
  #saved: Promise<void> = Promise.resolve();
  /** True while a write has been queued and has not begun. */
  #isQueued = false;

  private constructor(durable: DurableState, state: NodeState, fatal: (error: Error) => void) {
    this.#durable = durable;
    this.#state = state;
    this.#fatal = fatal;
  }

  /** Loads the stored state. @throws {StorageError} */
  static async open(durable: DurableState, fatal: (error: Error) => void): Promise<StateKeeper> {
    const stored = await durable.load((bytes) => decode(bytes) !== undefined);
    const state = stored === undefined ? EMPTY_NODE_STATE : decode(stored);
    if (state === undefined) {
      throw new StorageError(
        'STORAGE_CORRUPT',
        "the cluster's state file and its copy are damaged; if other nodes have replicas of all streams of this one, move " +
          'the content of its directory away and start it again: it fetches everything from them',
      );
    }
    return new StateKeeper(durable, state, fatal);
  }

  /** Current state, including changes that are still being saved. */
  get state(): NodeState {
    return this.#state;
  }

  /**
   * Changes the state. Resolves once the change is durable. A failure is fatal for the node: nothing is saved
   * afterwards.
   */
  async update(changes: Partial<NodeState>): Promise<void> {
    this.#state = { ...this.#state, ...changes };
    if (!this.#isQueued) this.#saved = this.#saved.then(() => this.#save());
    this.#isQueued = true;
    try {
      await this.#saved;
    } catch (error) {
      this.#fatal(error as Error);
      throw error;
    }
  }

  #save(): Promise<void> {
    this.#isQueued = false;
    const body = encodeNodeState(this.#state);
    const checksum = Buffer.alloc(CHECKSUM_BYTES);
    checksum.writeUInt32BE(crc32c(body));
    return this.#durable.save(Buffer.concat([checksum, body]));
  }
}

/** Undefined if the stored bytes are damaged. */
function decode(stored: Buffer): NodeState | undefined {
  const body = stored.subarray(CHECKSUM_BYTES);
  const intact = stored.length >= CHECKSUM_BYTES && stored.readUInt32BE(0) === crc32c(body);
  return intact ? decodeNodeState(body) : undefined;
}
