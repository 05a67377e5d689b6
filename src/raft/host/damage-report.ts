/** Logs what happens to the damaged entries of one group. Entries that are found or mended together share a line. */
import type { Logger } from '../../base/logger.ts';
import type { Runtime } from '../../base/runtime.ts';
import { IndexRanges } from '../../storage/index.ts';
import type { Group } from '../group/group.ts';
import { DAMAGE_LINE_MS, LASTING_FAILURE_MS, LOSS_GATHERING_MS, REPAIR_AGAIN_MS } from '../time-limits.ts';

/** A line names the messages of at most this many entries. */
const MAX_REPORTED = 4096;

export class DamageReport {
  readonly #runtime: Runtime;
  readonly #logger: Logger;
  readonly #group: Group;
  /** The entries that wait for the next line of each kind. */
  #found = new IndexRanges();
  #repaired = new IndexRanges();
  #lost = new IndexRanges();
  /** The entries that the log has named as unreadable, and as probably lost. */
  #overdue = new IndexRanges();
  #doubted = new IndexRanges();
  #lastFindingMs = -Infinity;
  #lastLineMs = -Infinity;
  /** When a read was last seen hanging. */
  #hungMs = -Infinity;
  /** True if the last `flush` has logged a repair. */
  #hasLoggedRepair = false;

  constructor({ runtime, logger }: { readonly runtime: Runtime; readonly logger: Logger }, group: Group) {
    this.#runtime = runtime;
    this.#logger = logger;
    this.#group = group;
  }

  found(entries: IndexRanges): void {
    this.#lastFindingMs = this.#runtime.monotonicMs();
    this.#found.addAll(entries);
    if (this.#lastFindingMs - this.#lastLineMs >= DAMAGE_LINE_MS) this.flush();
  }

  repaired(entries: IndexRanges): void {
    this.#repaired.addAll(entries);
  }

  /** The entries were repaired, or are no longer needed. */
  forget(entries: IndexRanges): void {
    this.#overdue = this.#overdue.without(entries);
    this.#doubted = this.#doubted.without(entries);
  }

  /** No damage is left to mend now. The first such moment is logged at once, and later ones with `flush`. */
  mendingEnded(): void {
    if (!this.#hasLoggedRepair) this.flush();
  }

  /** Logs what was found and repaired since the last line. Call it about once a second. */
  flush(): void {
    const { id: group, name, isInUse, machine } = this.#group;
    if (!this.#found.isEmpty) {
      const isSmall = isInUse && this.#found.size <= MAX_REPORTED;
      const content = isSmall ? machine.records?.contentOf?.(this.#found.lowest(MAX_REPORTED)) : undefined;
      const { messages, sequences } = content ?? {};
      this.#logger.error({ group, name, ...extentOf(this.#found), messages, sequences }, 'record.damaged');
      this.#found = new IndexRanges();
      this.#lastLineMs = this.#runtime.monotonicMs();
    }
    this.#hasLoggedRepair = !this.#repaired.isEmpty;
    if (this.#hasLoggedRepair) this.#logger.info({ group, ...extentOf(this.#repaired) }, 'record.repaired');
    this.#repaired = new IndexRanges();
  }

  /** No replica has these entries. */
  lost(entries: IndexRanges): void {
    if (this.#lost.isEmpty && !entries.isEmpty) this.#runtime.after(LOSS_GATHERING_MS, this.#logLoss);
    this.#lost.addAll(entries);
  }

  readonly #logLoss = (): void => {
    const { id: group, isInUse, machine } = this.#group;
    const indexes = this.#lost.lowest(MAX_REPORTED);
    const rest = this.#lost.without(IndexRanges.of(indexes));
    this.#lost = new IndexRanges();
    if (!isInUse) return;
    this.lost(rest);
    const content = machine.records?.contentOf?.(indexes);
    if (content !== undefined) this.#logger.error({ group, ...content, isCertain: true }, 'messages.lost');
  };

  /** Names the messages that are neither repaired nor lost, once, with the command that gives them up. */
  stillUnreadable(entries: IndexRanges): void {
    const { id: group, machine, members, storage } = this.#group;
    const waitedMs = this.#runtime.monotonicMs() - this.#lastFindingMs;
    const report = (reported: IndexRanges, fields: object, event: string): void => {
      const news = entries.without(reported).lowest(MAX_REPORTED);
      reported.addAll(IndexRanges.of(news));
      const content = machine.records?.contentOf?.(news);
      if (content !== undefined) this.#logger.error({ group, ...content, ...fields }, event);
    };
    if (waitedMs > REPAIR_AGAIN_MS) report(this.#overdue, {}, 'messages.unreadable');
    // A disk that has not answered yet has lost nothing.
    if (storage.node.disk.hasHangingRead === true) this.#hungMs = this.#runtime.monotonicMs();
    if (this.#runtime.monotonicMs() - this.#hungMs < LASTING_FAILURE_MS) return;
    // No peer can help, so the operator should look for a backup before that expires. Readers still wait.
    if (members.isAlone && waitedMs > LASTING_FAILURE_MS) report(this.#doubted, { isCertain: false }, 'messages.lost');
  }
}

function extentOf(entries: IndexRanges): object {
  const [index, lastIndex] = [entries.first![0], entries.highest];
  return { index, ...(lastIndex > index && { lastIndex }), entries: entries.size };
}
