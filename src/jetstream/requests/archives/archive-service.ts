/**
 * Starts and tracks the stream backups that this node sends, and the restores that it receives. Only the meta leader
 * that started a restore can complete it. A new meta leader deletes the streams of unfinished restores.
 */
import { settleAll } from '../../../base/caught-bugs.ts';
import type { Logger } from '../../../base/logger.ts';
import type { Runtime } from '../../../base/runtime.ts';
import type { ClusterNode, StreamAssignment } from '../../../cluster/index.ts';
import { META_GROUP, type GroupId } from '../../../raft/index.ts';
import type { StreamConfig } from '../../../stream/index.ts';
import type { ApiBackend, ApiStream, RestoreRequest, SnapshotRequest } from '../../../api/index.ts';
import type { Router } from '../../../router/index.ts';
import { RESTORE_CLEANING_RETRY_MS } from '../../time-limits.ts';
import type { Advisories } from '../../upkeep/advisories.ts';
import type { LeaderRoute } from '../../leader-route.ts';
import type { LocalStreams } from '../../local-streams.ts';
import { RestoreSession } from './restore-session.ts';
import { RestoreTarget } from './restore-target.ts';
import { SnapshotSession } from './snapshot-session.ts';

/** Memory of a backup or restore in progress: a chunk, a block, and their copies. */
const SESSION_BYTES = 2 * 1024 * 1024;

export interface ArchiveServiceOptions {
  readonly cluster: ClusterNode;
  readonly route: LeaderRoute;
  readonly router: Router;
  readonly runtime: Runtime;
  readonly logger: Logger;
  readonly streams: LocalStreams;
  readonly advisories: Advisories;
  readonly backend: ApiBackend;
}

export class ArchiveService {
  readonly #options: ArchiveServiceOptions;
  readonly #target: RestoreTarget;
  /** Current restores, by the group of their stream. */
  readonly #restores = new Map<GroupId, RestoreSession>();

  constructor(options: ArchiveServiceOptions) {
    this.#options = options;
    this.#target = new RestoreTarget(options);
  }

  /** From now on, streams of unfinished restores are deleted. */
  start(): void {
    const { cluster } = this.#options;
    cluster.leaders.onChange((group, leader) => {
      if (group !== META_GROUP) return;
      if (leader === cluster.node) this.#clean();
      else for (const session of this.#restores.values()) session.abandon('the restore was begun by another leader');
    });
    this.#clean();
  }

  send(local: ApiStream & { readonly account: string }, request: SnapshotRequest): void {
    const { router, runtime, advisories, logger } = this.#options;
    const { account, stream } = local;
    const { budget } = this.#options.backend.memory;
    const session = new SnapshotSession({ router, runtime, budget, account, local, request, id: advisories.newId() });
    const startUs = runtime.wallUs();
    advisories.snapshotCreated(account, stream.config.name, stream.state());
    budget.shares.archives.reserve(SESSION_BYTES);
    session
      .run()
      .finally(() => {
        budget.shares.archives.release(SESSION_BYTES);
      })
      .then((problem) => {
        advisories.snapshotCompleted(account, stream.config.name, { startUs, problem });
      })
      .catch((error: unknown) => {
        logger.error({ stream: stream.config.name, error: String(error) }, 'stream.snapshot_failed');
      });
  }

  receive(assignment: StreamAssignment, request: RestoreRequest): string {
    const { router, runtime, advisories, logger } = this.#options;
    const { account, name, group } = assignment;
    const deliverSubject = `$JS.SNAPSHOT.RESTORE.${name}.${advisories.newId()}`;
    const startUs = runtime.wallUs();
    const share = this.#options.backend.memory.budget.shares.archives;
    share.reserve(SESSION_BYTES);
    const ended = (problem: string | undefined, bytes: number): void => {
      share.release(SESSION_BYTES);
      this.#restores.delete(group);
      advisories.restoreCompleted(account, name, { startUs, bytes });
      if (problem === undefined) return;
      logger.warn({ account, stream: name, problem }, 'stream.restore_failed');
      this.#clean();
    };
    const session = new RestoreSession({
      router,
      runtime,
      logger,
      target: this.#target,
      share,
      assignment,
      request,
      deliverSubject,
      ended,
    });
    this.#restores.set(group, session);
    advisories.restoreCreated(account, name);
    return deliverSubject;
  }

  /** Deletes the streams whose restore can't be completed any more. */
  #clean(): void {
    const { node, meta } = this.#options.cluster;
    if (meta.status?.leader !== node) return;
    // A new leader may not have applied the beginning of a restore yet.
    if (!meta.status.ready) {
      this.#cleanLater();
      return;
    }
    const deletions = this.#abandoned().map(({ account, name }) =>
      meta.writer.change({ kind: 'deleteStream', account, name }),
    );
    void settleAll(deletions).then((results) => {
      if (results.some(({ status }) => status === 'rejected')) this.#cleanLater();
    });
  }

  #cleanLater(): void {
    this.#options.runtime.after(RESTORE_CLEANING_RETRY_MS, () => {
      this.#clean();
    });
  }

  #abandoned(): StreamAssignment[] {
    const { catalogue } = this.#options.cluster;
    return catalogue
      .accounts()
      .flatMap((account) => catalogue.streams(account))
      .filter(({ config, group }) => isRestoring(config) && !this.#restores.has(group));
  }
}

export function isRestoring(config: StreamAssignment['config']): boolean {
  return (config as Partial<StreamConfig>).restoring === true;
}
