/**
 * Owns the confirmation that this node's catalogue is at least as new as the start of its process. A restarted node
 * first has the catalogue of its last checkpoint, until the meta group sends the rest. With the old one it might
 * consider a group new that it had held, and left, before.
 *
 *     question   one byte; earlier versions send none, and get only the index
 *     answer     u64 index that the meta leader has applied | u32 id of the next group
 */
import type { NodeId } from '../../base/brand.ts';
import { UnavailableError } from '../../base/errors.ts';
import { pause, type Runtime } from '../../base/runtime.ts';
import type { GroupId, GroupStatus } from '../../raft/index.ts';
import type { Requests } from '../requests.ts';
import { CATALOGUE_RETRY_MS, CATALOGUE_TIMEOUT_MS } from '../time-limits.ts';

const SERVICE = 'cluster.catalogueIndex';
const INDEX_BYTES = 8;
const ANSWER_BYTES = 12;
const QUESTION = Buffer.from([1]);

export interface CatalogueCurrencyOptions {
  readonly runtime: Runtime;
  readonly requests: Pick<Requests, 'request' | 'serve'>;
  readonly status: () => GroupStatus | undefined;
  readonly leader: () => NodeId | undefined;
  /** Confirms that the writer's reads are linearizable on the leader. @throws {UnavailableError} */
  readonly barrier: () => Promise<void>;
  /** Returns the id that the catalogue on this node would give to the next group. */
  readonly nextGroup: () => GroupId;
  /** See `RaftHost.newGroupsBeginAt`. Called before `whenCurrent` resolves. */
  readonly newGroupsBeginAt: (first: GroupId) => void;
}

export class CatalogueCurrency {
  readonly #options: CatalogueCurrencyOptions;
  #current: Promise<void> | undefined;
  #stopped = false;

  constructor(options: CatalogueCurrencyOptions) {
    this.#options = options;
    options.requests.serve(SERVICE, (_from, question) => this.#answer(question));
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
    const { leader, requests, status, nextGroup, newGroupsBeginAt } = this.#options;
    let index: number | undefined;
    while (!this.#stopped) {
      const node = leader();
      if (index === undefined && node !== undefined) {
        // The node may not lead any more. The next attempt asks the current leader.
        const answer = await requests.request(node, SERVICE, QUESTION, CATALOGUE_TIMEOUT_MS).catch(() => undefined);
        if (answer !== undefined && answer.length >= INDEX_BYTES) index = Number(answer.readBigUInt64BE());
        // Streams that are created while this node catches up are new to it, too.
        if (answer?.length === ANSWER_BYTES) newGroupsBeginAt(answer.readUInt32BE(INDEX_BYTES) as GroupId);
      }
      if (index !== undefined && (status()?.lastApplied ?? 0) >= index) {
        newGroupsBeginAt(nextGroup());
        return;
      }
      await pause(this.#options.runtime, CATALOGUE_RETRY_MS);
    }
    await new Promise<never>(() => undefined);
  }

  async #answer(question: Buffer): Promise<Buffer> {
    await this.#options.barrier();
    const status = this.#options.status();
    if (status === undefined) throw new UnavailableError('notLeader', 'there is no meta group here');
    const answer = Buffer.alloc(ANSWER_BYTES);
    answer.writeBigUInt64BE(BigInt(status.lastApplied));
    answer.writeUInt32BE(this.#options.nextGroup(), INDEX_BYTES);
    return question.length === 0 ? answer.subarray(0, INDEX_BYTES) : answer;
  }
}
