/**
 * Rehearses restores, for a dry run or before a running stream makes way, and changes nothing. It works out
 * what the server would refuse. The result of a merge is also tried on the server (merge/trial.ts).
 */
import type { JetStreamAccountStats, StreamInfo, StreamState } from '@nats-io/jetstream';
import { SubjectOverlap } from '../../base/matching/subject-overlap.ts';
import { noAnswerFrom } from '../connection/index.ts';
import type { Context } from '../context.ts';
import { describe, ToolError } from '../failure.ts';
import { formatBytes } from '../units.ts';
import type { BackupConsumer } from '../backup/archive-content.ts';
import type { Run } from '../backup/chains.ts';
import { isClosed, openConfig } from '../streams/closed-stream.ts';
import { holdingConfig } from './safety-copies.ts';
import type { Merged } from './merge/merged-content.ts';
import { tryMerge } from './merge/trial.ts';
import type { StreamDocument } from '../streams/stream-config.ts';

/** The server as the restore would find it. */
interface Target {
  readonly streams: readonly StreamInfo[];
  readonly silent: readonly string[];
  readonly isSingle: boolean;
  readonly account: JetStreamAccountStats;
}

interface Sized {
  readonly config: StreamDocument;
  readonly bytes: number;
}

/** The running stream that would make way. */
export interface RecreatedStream {
  readonly info: StreamInfo;
  /** False if the merge is only rehearsed to see whether it can be advised. */
  readonly isAskedFor: boolean;
  /** True if it has messages that are in no holding stream yet. */
  readonly needsHolding: boolean;
  /** Plans the merge. `held`: the consumers that its holding would keep. Undefined if an earlier run has tried it. */
  readonly plan: (() => Promise<{ readonly merged: Merged; readonly held: readonly BackupConsumer[] }>) | undefined;
}

/** The running stream's subjects stay, and another stream may have taken those that it has given up. */
function withSubjectsOf(
  { config: { subjects }, state }: { config: StreamDocument; state: StreamState },
  config: StreamDocument,
  { backup }: Run,
): StreamDocument {
  const isChosen = String(config.subjects) !== String(backup.parts.at(-1)!.config.subjects);
  return subjects !== undefined && state.last_seq > 0 && !isChosen ? { ...config, subjects } : config;
}

function sizeOf({ config, bytes }: Sized): number {
  return bytes * Math.max(1, config.num_replicas ?? 1);
}

function conflictOf(
  { name, subjects = [] }: StreamDocument,
  others: readonly Pick<Sized, 'config'>[],
): string | undefined {
  const wanted = new SubjectOverlap(subjects);
  for (const { config: other } of others) {
    if (other.name === name) return `the name ${name!} is taken by another stream`;
    const taken = other.subjects?.find((subject) => wanted.find(subject) !== undefined);
    if (taken !== undefined) return `its subjects overlap ${taken} of ${other.name!}`;
  }
  return undefined;
}

export class Rehearsal {
  readonly #context: Context;
  readonly #target: Target | undefined;
  /** The streams that the restore would have created so far, and their sizes. */
  readonly #restored: Sized[] = [];
  /** Streams that the backup was made of, and that still exist. */
  readonly #originals: string[] = [];
  readonly #replaced = new Set<string>();

  /** Without `target`, names, subjects and limits are not checked. */
  constructor(context: Context, target?: Target) {
    this.#context = context;
    this.#target = target;
  }

  /** A backup can also be checked where no server runs, unless the command names one. */
  static async begin(context: Context): Promise<Rehearsal> {
    try {
      await context.connect();
    } catch (error) {
      if (context.options.server !== undefined) throw error;
      context.note(`Only the backup is checked, not the server: ${describe(error)}`);
      return new Rehearsal(context);
    }
    const api = await context.api();
    const { found: streams, silent } = await api.partialList<StreamInfo>('STREAM.LIST', 'streams');
    const account = await api.request<JetStreamAccountStats>('INFO');
    const { cluster, jetstream } = api.connection.info ?? {};
    // Behind a leaf link or an import, other servers than this one have the streams.
    const isSingle = cluster === undefined && jetstream === true && context.settings.apiPrefix === '$JS.API';
    return new Rehearsal(context, { streams, silent, isSingle, account });
  }

  get hasServer(): boolean {
    return this.#target !== undefined;
  }

  get streams(): readonly StreamInfo[] {
    return this.#target?.streams ?? [];
  }

  /** Begins another rehearsal, on the server as this one has found it. */
  again(): Rehearsal {
    return new Rehearsal(this.#context, this.#target);
  }

  /** Like `again`, as if these streams were deleted. */
  without(names: ReadonlySet<string>): Rehearsal {
    if (this.#target === undefined) return this.again();
    const { streams, account } = this.#target;
    const left = streams.filter(({ config }) => !names.has(config.name));
    const count = account.streams - streams.length + left.length;
    return new Rehearsal(this.#context, { ...this.#target, streams: left, account: { ...account, streams: count } });
  }

  /** Call it if the server has no such stream. It may have had one when the rehearsal began. */
  forget(name: string): void {
    if (this.streams.some(({ config }) => config.name === name)) this.#replaced.add(name);
  }

  /** @throws {ToolError} if it would be refused */
  async restore(config: StreamDocument, run: Run, recreated: RecreatedStream | undefined): Promise<void> {
    this.#place(recreated ? withSubjectsOf(recreated.info, config, run) : config, run, recreated);
    if (recreated?.plan !== undefined) {
      const { merged, held } = await recreated.plan();
      await tryMerge(await this.#context.api(), recreated.info, merged, held, recreated.isAskedFor);
    }
  }

  /**
   * For the dry run before a move, after which a closed stream is reopened. A successor among the `saved` streams is no
   * obstacle, since it had the subjects already. @throws {ToolError} if another stream of the server has them
   */
  checkReopening(config: StreamDocument, saved: ReadonlySet<string>): void {
    const others = this.streams.filter((other) => !saved.has(other.config.name));
    const problem = isClosed(config) ? conflictOf(openConfig(config), others) : undefined;
    if (problem !== undefined) throw new ToolError(`it could not be reopened: ${problem}`);
  }

  /** Counts a stream as created, or returns why it doesn't fit beside the others. */
  add(config: StreamDocument, ownBytes: number): string | undefined {
    const bytes = sizeOf({ config, bytes: ownBytes });
    const problem = this.#conflict(config) ?? this.#lack(config, bytes);
    if (problem === undefined) this.#restored.push({ config, bytes });
    return problem;
  }

  /** Counts the stream as restored. @throws {ToolError} if it doesn't fit beside the others */
  #place(config: StreamDocument, { backup }: Run, recreated: RecreatedStream | undefined): void {
    const replaces = recreated !== undefined;
    const newerBytes = recreated?.info.state.bytes ?? 0;
    const holding = recreated?.needsHolding
      ? { config: holdingConfig(recreated.info, config.name!, newerBytes), bytes: newerBytes }
      : undefined;
    const noCapacity = holding && (this.#conflict(holding.config) ?? this.#lack(holding.config, sizeOf(holding)));
    if (noCapacity !== undefined)
      throw new ToolError(`the newer messages need a stream of their own meanwhile: ${noCapacity}`);
    if (replaces) this.#replaced.add(config.name!);
    const present = this.#target?.streams.find((stream) => stream.config.name === config.name);
    if (present !== undefined && present.created === backup.created) {
      this.#originals.push(config.name!);
      return;
    }
    // It was left behind by a move, which this restore takes back.
    if (present !== undefined && !this.#replaced.has(config.name!) && isClosed(config)) {
      const state = isClosed(present.config) ? 'closed' : 'open, so it may have messages that the backup lacks';
      this.#context.note(`${config.name!} is still there, and ${state}. Back it up and delete it before the restore.`);
      this.#replaced.add(config.name!);
    }
    const problem = this.add(config, backup.parts.at(-1)!.state.bytes + (holding?.bytes ?? 0));
    if (problem !== undefined) throw new ToolError(problem);
  }

  /**
   * Reports what concerns no single stream. The originals are no failure, so that the dry run can check a backup of a
   * running server. @throws {ToolError} if a stream of the server did not answer
   */
  end(): void {
    const originals = this.#originals.sort().join(', ');
    if (originals !== '') this.#context.note(`A restore would refuse the streams that still exist: ${originals}`);
    const silent = this.#target?.silent ?? [];
    if (silent.length > 0) throw new ToolError(`${noAnswerFrom(silent)}, so conflicts can't be ruled out`);
  }

  #conflict(wanted: StreamDocument): string | undefined {
    const staying = this.streams.filter(({ config }) => !this.#replaced.has(config.name));
    return conflictOf(wanted, [...staying, ...this.#restored]);
  }

  #lack({ num_replicas: replicas = 1, storage }: StreamDocument, bytes: number): string | undefined {
    if (this.#target === undefined) return undefined;
    const { isSingle, account } = this.#target;
    if (replicas > 1 && isSingle) return `it has ${replicas} replicas, and this is a single server`;
    // An account with tiers has no limits in general.
    if (account.tiers !== undefined) return undefined;
    const { max_streams: maxStreams, max_memory: maxMemory, max_storage: maxStorage } = account.limits;
    const streams = account.streams - this.#replaced.size + this.#restored.length;
    if (maxStreams > 0 && streams >= maxStreams) return `the account may have only ${maxStreams} streams`;
    const [limit, used] = storage === 'memory' ? [maxMemory, account.memory] : [maxStorage, account.storage];
    const alike = this.#restored.filter(({ config }) => config.storage === storage);
    const freed = this.#target.streams
      .filter(({ config }) => this.#replaced.has(config.name) && config.storage === storage && isClosed(config))
      .reduce((sum, { config, state }) => sum + sizeOf({ config, bytes: state.bytes }), 0);
    const free = Math.max(0, limit - used + freed - alike.reduce((sum, each) => sum + each.bytes, 0));
    return limit >= 0 && bytes > free
      ? `not enough room: ${formatBytes(bytes)} needed, ${formatBytes(free)} free`
      : undefined;
  }
}
