/**
 * Keeps the configuration in a stream's log equal to that in the catalogue. Changes normally go from the catalogue to the
 * stream. But a rescue may continue a stream with a later history than the catalogue's. The catalogue then adopts the
 * stream's configuration, because the messages were stored under its limits.
 */
import { reportIfBug } from '../../base/caught-bugs.ts';
import { assignedConfig, plainConfig } from '../../api/index.ts';
import type { Logger } from '../../base/logger.ts';
import { pause, type Runtime } from '../../base/runtime.ts';
import type { ClusterNode, Question, StreamAssignment } from '../../cluster/index.ts';
import { type GroupId, META_GROUP } from '../../raft/index.ts';
import { overlapWith, type StreamConfig, streamConfigsEqual, type StreamInstance } from '../../stream/index.ts';
import type { LocalStreams } from '../local-streams.ts';
import { CONFIG_RETRY_MS, ADOPTION_TIMEOUT_MS } from '../time-limits.ts';

/** Number of changes that fit into one entry of the catalogue, so that no client's edit can come between them. */
const REVISIONS_AT_ONCE = 256;

type InForce = Pick<StreamInstance, 'config' | 'configRevision'>;

export interface ConfigKeeperOptions {
  readonly cluster: ClusterNode;
  readonly streams: LocalStreams;
  readonly runtime: Runtime;
  readonly logger: Logger;
}

/** True if the stream has a configuration that the catalogue lacks, or has not shown on this node yet. */
function isAheadOf(assignment: StreamAssignment, { config, configRevision }: InForce): boolean {
  if (configRevision !== assignment.revision) return configRevision > assignment.revision;
  return !streamConfigsEqual(assignedConfig(assignment), config);
}

export class ConfigKeeper {
  readonly #options: ConfigKeeperOptions;
  /** The configuration in force that was last found equal to an assignment's. */
  readonly #confirmed = new WeakMap<StreamAssignment, StreamConfig>();
  readonly #offering = new Set<GroupId>();

  constructor(options: ConfigKeeperOptions) {
    this.#options = options;
    options.cluster.calls.serve('adoptConfig', (offer) => this.#adopt(offer));
  }

  /** True if the replica on this node has another configuration than the catalogue. */
  differs(group: GroupId): boolean {
    const local = this.#options.streams.get(group);
    if (local === undefined) return false;
    return local.instance.configRevision < local.assignment.revision || isAheadOf(local.assignment, local.instance);
  }

  /** Call it when the stream's status or its assignment has changed. It only acts on the stream's leader. */
  review(group: GroupId): void {
    const { streams, runtime, logger } = this.#options;
    const local = streams.get(group);
    if (local?.instance.status.ready !== true) return;
    const { assignment, instance } = local;
    const { revision } = assignment;
    if (instance.configRevision < revision) {
      instance.execute({ op: 'configure', config: assignedConfig(assignment), revision }).then(
        () => {
          streams.wake(group);
        },
        (error: unknown) => {
          reportIfBug(error);
          // An overloaded leader refuses too, and then no other will come and notice.
          logger.debug({ group, error: String(error) }, 'stream configuration deferred');
          runtime.after(CONFIG_RETRY_MS, this.review.bind(this, group));
        },
      );
    } else if (this.#confirmed.get(assignment) !== instance.config && !this.#offering.has(group)) {
      if (isAheadOf(assignment, instance)) void this.#offer(group);
      else this.#confirmed.set(assignment, instance.config);
    }
  }

  async #offer(group: GroupId): Promise<void> {
    const { cluster, streams, runtime, logger } = this.#options;
    const leader = cluster.leaders.leaderOf(META_GROUP) ?? cluster.node;
    const { assignment, instance } = streams.get(group)!;
    const config = Buffer.from(JSON.stringify(instance.config));
    const offer = { group, groupName: assignment.groupName, revision: instance.configRevision, config };
    this.#offering.add(group);
    await cluster.calls.call(leader, 'adoptConfig', offer, ADOPTION_TIMEOUT_MS).catch((error: unknown) => {
      reportIfBug(error);
      // The meta group has no leader.
      logger.debug({ group, error: String(error) }, 'stream.configNotAdopted');
    });
    await pause(runtime, CONFIG_RETRY_MS);
    this.#offering.delete(group);
    this.review(group);
  }

  async #adopt({ group, groupName, revision, config: json }: Question<'adoptConfig'>): Promise<void> {
    const { catalogue, meta } = this.#options.cluster;
    await meta.writer.barrier();
    const listed = catalogue.streamOfGroup(group);
    const offered = JSON.parse(json.toString()) as StreamConfig;
    if (listed?.groupName !== groupName || !isAheadOf(listed, { config: offered, configRevision: revision })) return;
    const { account, name } = listed;
    // The catalogue alone knows where the stream is, and whether other streams have taken its subjects.
    const { numReplicas, placement, subjects } = assignedConfig(listed);
    const overlaps = overlapWith(offered);
    const isTaken = catalogue.streams(account).some((other) => other !== listed && overlaps(assignedConfig(other)));
    const config = plainConfig({ ...offered, numReplicas, placement, ...(isTaken && { subjects }) });
    // Each update counts one revision, and the stream accepts only one that is higher than its own.
    const length = Math.min(revision + 1 - listed.revision, REVISIONS_AT_ONCE);
    await Promise.all(
      Array.from({ length }, (_, at) =>
        meta.writer.change({ kind: 'updateStream', account, name, config, expectedRevision: listed.revision + at }),
      ),
    );
    this.#options.logger.warn({ account, stream: name, revision }, 'stream.configAdopted');
  }
}
