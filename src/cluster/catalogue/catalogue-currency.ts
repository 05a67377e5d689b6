/**
 * Owns the confirmation that this node's catalogue is at least as new as the start of its process. A restarted node
 * first has the catalogue of its last checkpoint, until the meta group sends the rest. With the old one it might
 * consider a group new that it had held, and left, before.
 */
import type { NodeId } from '../../base/brand.ts';
import { UnavailableError } from '../../base/errors.ts';
import type { Runtime } from '../../base/runtime.ts';
import type { GroupStatus } from '../../raft/index.ts';
import type { Requests } from '../requests.ts';

const SERVICE = 'cluster.catalogueIndex';
const TIMEOUT_MS = 2_000;
const RETRY_MS = 50;
const INDEX_BYTES = 8;
const NO_BODY = Buffer.alloc(0);

export interface CatalogueCurrencyOptions {
  readonly runtime: Runtime;
  readonly requests: Pick<Requests, 'request' | 'serve'>;
  readonly status: () => GroupStatus | undefined;
  readonly leader: () => NodeId | undefined;
  /** Confirms that the writer's reads are linearizable on the leader. @throws {UnavailableError} */
  readonly barrier: () => Promise<void>;
}

export class CatalogueCurrency {
  readonly #options: CatalogueCurrencyOptions;
  #current: Promise<void> | undefined;
  #stopped = false;

  constructor(options: CatalogueCurrencyOptions) {
    this.#options = options;
    options.requests.serve(SERVICE, () => this.#answer());
  }

  /**
   * Resolves once the catalogue is current, and stays resolved. Never resolves if no meta leader is found before the
   * node stops.
   */
  whenCurrent(): Promise<void> {
    this.#current ??= this.#find();
    return this.#current;
  }

  stop(): void {
    this.#stopped = true;
  }

  async #find(): Promise<void> {
    const { leader, requests, status } = this.#options;
    let index: number | undefined;
    while (!this.#stopped) {
      const node = leader();
      if (index === undefined && node !== undefined) {
        // The node may not lead any more. The next attempt asks the current leader.
        const answer = await requests.request(node, SERVICE, NO_BODY, TIMEOUT_MS).catch(() => undefined);
        if (answer?.length === INDEX_BYTES) index = Number(answer.readBigUInt64BE());
      }
      if (index !== undefined && (status()?.lastApplied ?? 0) >= index) return;
      await new Promise<void>((resolve) => this.#options.runtime.after(RETRY_MS, resolve));
    }
    await new Promise<never>(() => undefined);
  }

  async #answer(): Promise<Buffer> {
    await this.#options.barrier();
    const status = this.#options.status();
    if (status === undefined) throw new UnavailableError('notLeader', 'there is no meta group here');
    const answer = Buffer.alloc(INDEX_BYTES);
    answer.writeBigUInt64BE(BigInt(status.lastApplied));
    return answer;
  }
}
