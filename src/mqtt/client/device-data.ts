/**
 * Charges the memory budget for the data that the broker keeps for one MQTT connection: the fields of CONNECT, topic
 * aliases, and the session's record while the session is being resumed.
 */
import type { MemoryBudget } from '../../base/memory/memory-budget.ts';
import type { Connect } from '../core/index.ts';

/** A device may keep this much even if the node is short of memory. */
const FEW_BYTES = 16 * 1024;
/** The will and the names are also in the session's record, of which each write makes copies. */
const RECORD_COPIES = 3;

export class DeviceData {
  readonly #budget: MemoryBudget;
  #bytes = 0;

  constructor(budget: MemoryBudget) {
    this.#budget = budget;
  }

  /** Like `keep`, for a CONNECT of `packetBytes`. */
  keepConnect({ password }: Connect, packetBytes: number): boolean {
    return this.keep(packetBytes + RECORD_COPIES * (packetBytes - password.length));
  }

  /** `bytes` is negative if the data shrinks. False: the node can't afford them. */
  keep(bytes: number): boolean {
    const { kept, isShort } = this.#budget;
    if (isShort && bytes > 0 && this.#bytes + bytes > FEW_BYTES) return false;
    this.#bytes += bytes;
    if (bytes > 0) kept.charge(bytes);
    else kept.release(-bytes);
    return true;
  }

  release(): void {
    this.keep(-this.#bytes);
  }
}
