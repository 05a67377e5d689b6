/**
 * Finds the mirrors that may answer direct gets for their origin: those with `mirrorDirect`. The map by origin follows
 * the catalogue, so that a request needs only one look-up.
 *
 * Only a mirror's leader knows how much it lags. So while the origin itself can answer, no other replica of a mirror
 * answers for it. If the origin is unavailable, any replica's data is better than none. No mirror answers for an
 * origin whose own gets are linearizable, as they are by default.
 */
import type { Catalogue, ClusterNode, StreamAssignment } from '../../cluster/index.ts';
import { readsLinearizably, type StreamConfig, type StreamInstance, type StreamSource } from '../../stream/index.ts';
import { assignedConfig } from '../../api/index.ts';
import type { LocalStream, LocalStreams } from '../local-streams.ts';

const NO_MIRRORS: readonly StreamAssignment[] = [];

export class DirectMirrors {
  readonly #cluster: ClusterNode;
  readonly #catalogue: Catalogue;
  readonly #streams: LocalStreams;
  /** Mirrors by account and origin. There are no empty lists. */
  readonly #byOrigin = new Map<string, Map<string, readonly StreamAssignment[]>>();

  /** `catalogue`: the streams that clients can see. */
  constructor(options: {
    readonly cluster: ClusterNode;
    readonly catalogue: Catalogue;
    readonly streams: LocalStreams;
  }) {
    this.#cluster = options.cluster;
    this.#catalogue = options.catalogue;
    this.#streams = options.streams;
  }

  start(): void {
    const { catalogue } = this.#cluster;
    for (const account of catalogue.accounts()) {
      for (const assignment of catalogue.streams(account)) this.#add(assignment);
    }
    this.#cluster.catalogue.onChange(({ previous, current }) => {
      if (previous !== undefined) this.#remove(previous);
      if (current !== undefined) this.#add(current);
    });
  }

  /** Returns the mirrors, on any node, that may answer for the origin. */
  of(account: string, origin: string): readonly StreamAssignment[] {
    const mirrors = this.#all(account, origin);
    const assignment = mirrors.length === 0 ? undefined : this.#catalogue.stream(account, origin);
    return assignment !== undefined && forbidsStaleGets(assignedConfig(assignment)) ? NO_MIRRORS : mirrors;
  }

  #all(account: string, origin: string): readonly StreamAssignment[] {
    return this.#byOrigin.get(account)?.get(origin) ?? NO_MIRRORS;
  }

  /** Returns a replica on this node of a mirror that may answer for the origin now. */
  local(account: string, origin: string): StreamInstance | undefined {
    for (const { group } of this.of(account, origin)) {
      if (!this.#streams.isReadable(group)) continue;
      const local = this.#streams.get(group);
      if (local !== undefined && this.#answers(local)) return local.instance;
    }
    return undefined;
  }

  #answers({ instance, sourcing }: LocalStream): boolean {
    const { mirror } = instance.config;
    if (mirror === undefined || instance.state().lastSeq === 0) return false;
    const progress = sourcing.mirrorProgress();
    if (progress === 'behind') return false;
    const origin = this.#catalogue.stream(instance.account, mirror.name);
    if (progress === 'caughtUp') return isWhole(mirror) || !this.#originAnswers(origin);
    // Only the leader knows that a mirror has stopped. One without a message of the present origin may have.
    return instance.state().lastTimestampUs >= (origin?.createdUs ?? 0) && !this.#originAnswers(origin);
  }

  #originAnswers(assignment: StreamAssignment | undefined): boolean {
    if (assignment === undefined || !assignedConfig(assignment).allowDirect) return false;
    return this.#cluster.nodes().some(({ node, up }) => up && assignment.members.includes(node));
  }

  #add(assignment: StreamAssignment): void {
    const origin = originOf(assignedConfig(assignment));
    if (origin === undefined) return;
    const { account } = assignment;
    const origins = this.#byOrigin.get(account) ?? new Map<string, readonly StreamAssignment[]>();
    this.#byOrigin.set(account, origins.set(origin, [...this.#all(account, origin), assignment]));
  }

  #remove(assignment: StreamAssignment): void {
    const origin = originOf(assignedConfig(assignment));
    const origins = this.#byOrigin.get(assignment.account);
    if (origin === undefined || origins === undefined) return;
    const others = this.#all(assignment.account, origin).filter(({ group }) => group !== assignment.group);
    if (others.length > 0) origins.set(origin, others);
    else origins.delete(origin);
    if (origins.size === 0) this.#byOrigin.delete(assignment.account);
  }
}

/** An origin without direct gets leaves them to its mirrors, unless it expressly asks for linearizable ones. */
function forbidsStaleGets(origin: StreamConfig): boolean {
  return origin.allowDirect ? readsLinearizably(origin) : origin.linearizableReads === true;
}

/** Returns the stream for which a mirror answers direct gets. Undefined: for none. */
function originOf({ mirror, mirrorDirect, restoring }: StreamConfig): string | undefined {
  return mirrorDirect && mirror?.external === undefined && restoring !== true ? mirror?.name : undefined;
}

/**
 * Whether the mirror has all messages of its origin under the same subjects. Otherwise a message that it lacks may
 * still exist.
 */
function isWhole({ filterSubject, subjectTransforms, optStartSeq, optStartTimeUs }: StreamSource): boolean {
  return filterSubject === '' && subjectTransforms.length === 0 && optStartSeq === 0 && optStartTimeUs === undefined;
}
