/**
 * Watches this node's free disk space and memory, and reports them to the other nodes, so that new replicas are placed
 * where there is space. If disk space runs low, the node tells the operator and transfers leadership of the meta group.
 * It warns earlier if the limits promise more than the disk can keep.
 */
import { type Logger, logSentence } from '../../base/logger.ts';
import type { MemoryPressure } from '../../base/memory/memory-pressure.ts';
import type { Runtime, Timer } from '../../base/runtime.ts';
import type { ClusterNode } from '../../cluster/index.ts';
import { META_GROUP } from '../../raft/index.ts';
import type { ServerLimits } from '../../api/index.ts';
import type { LocalStreams } from '../local-streams.ts';
import { summaryOf, sumByStorage } from '../stream-summary.ts';
import { SPACE_POLL_MS } from '../time-limits.ts';
import type { Storage } from './store-totals.ts';

/** A change by less than this fraction of the last reported value is not reported. */
const MIN_REPORTED_CHANGE = 1 / 32;
const MIB = 1024 * 1024;

export interface NodeSpaceOptions {
  readonly cluster: ClusterNode;
  readonly streams: LocalStreams;
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** The current limits. A reload may raise them. */
  readonly serverLimits: Pick<ServerLimits, 'maxFileBytes' | 'maxMemoryBytes'>;
  readonly hasFileLimit: boolean;
  readonly keepableBytes: () => number | undefined;
  readonly lowOnSpace: () => boolean;
  /** True if this node stores no further data of this kind. */
  readonly isFull: (storage: Storage) => boolean;
  readonly memoryPressure: () => MemoryPressure;
  /** Called once when space runs low. */
  readonly outOfSpace: () => void;
}

export class NodeSpace {
  readonly #options: NodeSpaceOptions;
  #reported = { fileBytes: -Infinity, memoryBytes: -Infinity, filesFull: false, memoryFull: false };
  #reportedPressure: MemoryPressure = 'normal';
  #wasLow = false;
  /** The sizes that were last compared with the disk. */
  readonly #promised = new Map<string, number>();
  #timer: Timer | undefined;

  constructor(options: NodeSpaceOptions) {
    this.#options = options;
  }

  start(): void {
    this.review();
    this.#timer = this.#options.runtime.after(SPACE_POLL_MS, () => {
      this.start();
    });
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Checks the space now, and reports changes to the other nodes. */
  review(): void {
    const { cluster, serverLimits, lowOnSpace, isFull, outOfSpace } = this.#options;
    const { maxFileBytes, maxMemoryBytes } = serverLimits;
    const isLow = lowOnSpace();
    if (isLow && !this.#wasLow) outOfSpace();
    this.#wasLow = isLow;
    const meta = cluster.host.group(META_GROUP);
    if (isLow && meta?.status.role === 'leader') void meta.transferLeadership();
    const streams = Array.from(this.#options.streams.all(), summaryOf);
    if (this.#options.hasFileLimit) this.#checkPromise('max_file_store', maxFileBytes);
    this.#checkPromise(
      'the max_bytes of the streams on this server',
      sumByStorage(streams, ({ maxBytes }) => maxBytes).file,
    );
    // A stream takes what it stores or what it reserves, whichever is more.
    const taken = sumByStorage(streams, ({ bytes, maxBytes }) => Math.max(bytes, maxBytes));
    const fileBytes = isLow ? 0 : Math.max(0, maxFileBytes - taken.file);
    const memoryBytes = Math.max(0, maxMemoryBytes - taken.memory);
    const [filesFull, memoryFull] = [isFull('file'), isFull('memory')];
    const memoryPressure = this.#options.memoryPressure();
    const isNews =
      memoryPressure !== this.#reportedPressure ||
      filesFull !== this.#reported.filesFull ||
      memoryFull !== this.#reported.memoryFull ||
      Math.abs(fileBytes - this.#reported.fileBytes) > maxFileBytes * MIN_REPORTED_CHANGE ||
      Math.abs(memoryBytes - this.#reported.memoryBytes) > maxMemoryBytes * MIN_REPORTED_CHANGE;
    if (!isNews) return;
    this.#reported = { fileBytes, memoryBytes, filesFull, memoryFull };
    this.#reportedPressure = memoryPressure;
    cluster.setAvailable({
      ...this.#reported,
      memoryPressure,
      fileLimitBytes: maxFileBytes,
      memoryLimitBytes: maxMemoryBytes,
    });
  }

  /** Warns if a size has grown beyond what the disk can keep. */
  #checkPromise(what: string, bytes: number): void {
    const hasGrown = bytes > (this.#promised.get(what) ?? 0);
    this.#promised.set(what, bytes);
    const keepableBytes = hasGrown ? this.#options.keepableBytes() : undefined;
    if (keepableBytes === undefined || bytes <= keepableBytes) return;
    const text =
      `The disk can keep ${Math.floor(keepableBytes / MIB)} MiB of messages, which is less than ${what} ` +
      `(${Math.ceil(bytes / MIB)} MiB). Beyond that, publishes are refused, and "discard: old" drops nothing`;
    this.#options.logger.warn(logSentence(text, { bytes, keepableBytes }), 'disk.tooSmall');
  }
}
