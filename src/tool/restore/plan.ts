/**
 * Plans a restore, without any I/O: from the saved streams and what the server has, to steps or refusals. An origin and
 * its mirrors and sources are one *unit*, also across accounts, and so are the streams of an account's MQTT broker.
 * A unit with a refusal has no steps.
 */
import type { StreamInfo } from '@nats-io/jetstream';
import { MQTT_GATE_STREAM, MQTT_STREAM_PREFIX } from '../../base/api/mqtt-session-api.ts';
import { subjectsCollide } from '../../base/matching/subjects.ts';
import { AdvisedError, ApiRefusal, NAME_IN_USE } from '../failure.ts';
import type { BackupPart } from '../backup/chain-files.ts';
import { isClosed } from '../streams/closed-stream.ts';
import { hasCopied, MAKING_WAY, type Follower, type Lineage, type Occupant } from './recreated-streams.ts';
import { settingInForce } from '../streams/settings.ts';
import type { StreamDocument } from '../streams/stream-config.ts';
import { feedsOf, inOrder, isQueue, takesDeadLetters } from '../streams/stream-links.ts';

/** A saved stream, and what is known about it on the server. */
export interface Member {
  /** As the backup names it. */
  readonly account?: string | undefined;
  /** The name and configuration that it is to get. */
  readonly name: string;
  readonly config: StreamDocument;
  /** The names of its origins in its own account. */
  readonly origins: readonly string[];
  /** The last part of its backup. Undefined: that can't be read. */
  readonly part: Pick<BackupPart, 'identity' | 'state' | 'lineage'> | undefined;
  /** True if its backup is older than the run. */
  readonly isStale: boolean;
  /** The finished run that a stale backup is from. Two backups of one run fit each other. */
  readonly earlierRun?: string | undefined;
  readonly occupant: Occupant;
  /** True if an interrupted restore has sealed the occupant, or holds its content. */
  readonly isBegun: boolean;
  /** The mirrors and sources that have copied messages of the occupant. */
  readonly followers: readonly Follower[];
  /** Set if its MQTT sessions would replace newer ones with messages in their queues, and the user has not allowed it. */
  readonly lossOfQueues?: string | undefined;
  /** Found by reading the files, or by a rehearsal. */
  readonly obstacle: Obstacle | undefined;
}

/** The options by which a user accepts what a restore would otherwise refuse. */
const CONSENTS = ['merge', 'allow-repeats', 'drop-newer-queues', 'partial'] as const;

export interface Obstacle {
  /** An error or a text. */
  readonly reason: unknown;
  readonly remedy: (typeof CONSENTS)[number] | 'other name' | 'earlier run' | 'none';
}

export interface Step<M> {
  /**
   * `reserve`: like `make way`, but it first creates the stream if there is none. `await letters`: the remaining units with
   * dead letters are restored now. `keep`: it was restored before.
   */
  readonly action: 'reserve' | 'make way' | 'await letters' | 'restore' | 'replace' | 'merge' | 'keep' | 'verify';
  readonly member: M;
}

export interface Unit<M> {
  /** Origins first. */
  readonly members: readonly M[];
  readonly steps: readonly Step<M>[];
  readonly refusals: readonly (Obstacle & { readonly member: M })[];
}

export interface PlanOptions {
  readonly merge: boolean;
  readonly allowRepeats: boolean;
  readonly dryRun: boolean;
  /** Whether a stream that an earlier restore has brought back whole counts as restored, even without `merge`. */
  readonly keepsRestored?: boolean;
}

const ACCEPTING = 'To accept it as it is, add --merge.';
const ACTIONS = { none: 'restore', written: 'merge', restored: 'keep', original: 'verify', other: 'verify' } as const;

export function planRestore<M extends Member>(all: readonly M[], options: PlanOptions): Unit<M>[] {
  return unitsOf(all).map((members) => planUnit([members], all, options));
}

/** Plans a unit again with newer facts about its members. It stays one unit, even if these have split it into parts. */
export function planAgain<M extends Member>(members: readonly M[], options: PlanOptions): Unit<M> {
  return { ...planUnit(unitsOf(members), members, options), members };
}

function planUnit<M extends Member>(parts: readonly M[][], all: readonly M[], options: PlanOptions): Unit<M> {
  const members = parts.flat();
  const refusals = members.flatMap((member) => obstaclesOf(member, all, options).map((each) => ({ ...each, member })));
  if (refusals.length > 0) return { members, refusals, steps: [] };
  const steps = parts.flatMap(stepsOf);
  return { members, refusals, steps: hasDeadLetters({ members }) ? withPauseForLetters(steps) : steps };
}

export function hasDeadLetters({ members }: Pick<Unit<Member>, 'members'>): boolean {
  return members.some(({ config }) => takesDeadLetters(config));
}

/** A configuration doesn't say to which account an import leads, so there it takes the origin's identity as proof. */
export function copies(copy: Member, origin: Member): boolean {
  if (copy.account === origin.account) return copy.origins.includes(origin.name);
  const isNamed = feedsOf(copy.config).some(({ name, external }) => name === origin.name && external?.api);
  // The copy's position may be older than a crash of the origin. But a mirror's ancestors include its own origin.
  const { ancestors = [] }: Lineage = origin.config.mirror === undefined ? (origin.part?.lineage ?? {}) : {};
  const identities = [origin.part?.identity, ...ancestors.map(([identity]) => identity)];
  return isNamed && identities.some((identity) => hasCopied(copy.part?.lineage ?? {}, identity));
}

export function makesWay({ action }: Step<Member>): boolean {
  return action === 'reserve' || action === 'make way';
}

/** True if options would overcome all of the unit's refusals. */
export function isFeasible({ refusals }: Unit<Member>): boolean {
  return refusals.every(({ remedy }) => CONSENTS.some((consent) => consent === remedy));
}

/**
 * The broker's streams come first, with its gate as the last of them, so that it pauses as briefly as possible. Dead
 * letters must be back before a queue can send more. Recreated mirrors and sources follow, because they can make way
 * only until they get their first message.
 */
function rankOf(member: Member): number {
  if (isBrokers(member)) return member.name === MQTT_GATE_STREAM ? 1 : 0;
  if (takesDeadLetters(member.config)) return 2;
  return member.occupant.kind === 'recreated' && feedsOf(member.config).length > 0 ? 3 : 4;
}

function unitsOf<M extends Member>(all: readonly M[]): M[][] {
  const ranked = all.toSorted((a, b) => rankOf(a) - rankOf(b));
  const linkable = ranked.filter((each) => !standsAlone(each, all));
  const byName = Map.groupBy(linkable, ({ name }) => name);
  const sameNamedAs = ({ origins, config }: M): M[] =>
    [...new Set([...origins, ...feedsOf(config).map(({ name }) => name)])].flatMap((name) => byName.get(name) ?? []);
  const brokers = linkable.filter(isBrokers);
  const neighbours = new Map(all.map((member): [M, M[]] => [member, []]));
  for (const member of linkable) {
    const ownBrokers = isBrokers(member) ? brokers.filter(({ account }) => account === member.account) : [];
    for (const other of [...sameNamedAs(member).filter((each) => copies(member, each)), ...ownBrokers]) {
      neighbours.get(member)!.push(other);
      neighbours.get(other)!.push(member);
    }
  }
  // An external origin may be in this account after all, by way of imports.
  const ordered = inOrder(ranked, (member) =>
    sameNamedAs(member).filter((each) => each.account === member.account || copies(member, each)),
  );
  const units = new Map<M, M[]>();
  for (const member of ordered) {
    const unit = units.get(member) ?? [];
    if (unit.length === 0)
      for (const other of inOrder([member], (each) => neighbours.get(each)!)) units.set(other, unit);
    unit.push(member);
  }
  return [...new Set(units.values())];
}

/**
 * A stream that has the backup's history already doesn't hold up the rest of its unit. Nor does a deleted stream, whose
 * backup a version before 0.3 has left beside that of its successor.
 */
function standsAlone(member: Member, all: readonly Member[]): boolean {
  const { occupant, part, config } = member;
  if (occupant.kind === 'original' || occupant.kind === 'restored') return true;
  const overlaps = (subject: string): boolean => (config.subjects ?? []).some((own) => subjectsCollide(own, subject));
  const isBeside = (other: Member): boolean => other !== member && other.account === member.account;
  return part?.identity === undefined && all.some((other) => isBeside(other) && other.config.subjects?.some(overlaps));
}

function isBrokers({ name }: Member): boolean {
  return name.startsWith(MQTT_STREAM_PREFIX);
}

/**
 * All streams make way before any is restored, or a mirror or source would take the messages of its restored origin, and
 * delete its consumer there. Origins are restored first, since a source without its origin would lose its position. The
 * broker pauses while its gate is sealed, and so never sees sessions without their queues.
 *
 * A running queue makes way before its copies, or it could drop a new message. Any other origin does so after them: it can
 * still be merged if a message arrives meanwhile, and is untouched if a copy has come into use.
 */
function stepsOf<M extends Member>(members: readonly M[]): Step<M>[] {
  const early = members.length === 1 ? [] : members;
  const isGate = ({ name }: M): boolean => name === MQTT_GATE_STREAM;
  const isRunningQueue = ({ occupant, config }: M): boolean =>
    isQueue('info' in occupant ? occupant.info.config : config);
  const leaving = [...early.filter(isRunningQueue), ...early.filter((each) => !isRunningQueue(each)).reverse()];
  return [
    ...early.filter(isGate).map((member) => ({ action: 'reserve' as const, member })),
    ...leaving.filter((each) => !isGate(each)).map((member) => ({ action: 'make way' as const, member })),
    ...members.map((member) => ({ action: actionOf(member), member })),
  ];
}

/** Units with dead letters come first. But such a unit may have a queue too, whose letters belong to a later one. */
function withPauseForLetters<M extends Member>(steps: readonly Step<M>[]): readonly Step<M>[] {
  const at = steps.findIndex((step) => !makesWay(step) && !takesDeadLetters(step.member.config));
  return at < 0 ? steps : steps.toSpliced(at, 0, { action: 'await letters', member: steps[at]!.member });
}

function actionOf({ occupant }: Member): Step<Member>['action'] {
  if (occupant.kind !== 'recreated') return ACTIONS[occupant.kind];
  return occupant.info.state.last_seq > 0 ? 'merge' : 'replace';
}

function obstaclesOf(member: Member, all: readonly Member[], options: PlanOptions): Obstacle[] {
  const { name, occupant, obstacle, isStale } = member;
  if (obstacle !== undefined) return [obstacle];
  if (isTaken(member, options)) return [{ reason: nameInUse(member), remedy: 'other name' }];
  if (!options.merge && !member.isBegun && isAheadOfOrigin(member, all)) {
    const reason = inUse(name, "was restored before, and has newer messages than its origin's backup", ACCEPTING);
    return [{ reason, remedy: 'other name' }];
  }
  const found: Obstacle[] = [];
  if ((occupant.kind === 'recreated' || occupant.kind === 'written') && !member.isBegun)
    found.push(...member.followers.flatMap((follower) => harmOfMerge(member, occupant.info, follower, options) ?? []));
  if (occupant.kind === 'written')
    found.push({ reason: `the name ${name} is taken by another stream, which has stored messages`, remedy: 'merge' });
  if (member.lossOfQueues !== undefined) found.push({ reason: member.lossOfQueues, remedy: 'drop-newer-queues' });
  if (isStale && all.some((other) => other !== member && mayExchange(member, other)))
    found.push({
      reason: 'its backup is from an earlier run, and may lack messages that have moved',
      remedy: 'partial',
    });
  return found;
}

/** A dry run may check the backup of a running server, or a move back to the server that still has the closed stream. */
function isTaken(
  { occupant, config, isBegun }: Member,
  { merge, dryRun, keepsRestored = false }: PlanOptions,
): boolean {
  if (occupant.kind === 'original') return !dryRun;
  const isInTheWay =
    occupant.kind === 'restored'
      ? !(merge || isBegun || (keepsRestored && occupant.isWhole))
      : occupant.kind === 'other';
  return isInTheWay && !(dryRun && isClosed(config));
}

/** A mirror stops, and a source repeats messages, if it has copied more than its origin is about to get back. */
function isAheadOfOrigin(copy: Member, all: readonly Member[]): boolean {
  const { occupant, part } = copy;
  if (occupant.kind !== 'restored' || occupant.info.state.last_seq === part?.state.last_seq) return false;
  return all.some((other) => copies(copy, other) && !['restored', 'original'].includes(other.occupant.kind));
}

function inUse(name: string, reason: string, advice: string): AdvisedError {
  return new AdvisedError(new ApiRefusal(`stream name already in use: ${name} ${reason}`, NAME_IN_USE), advice);
}

function nameInUse({ name, occupant, config }: Member): AdvisedError {
  const refusal = (reason: string, advice: string): AdvisedError => inUse(name, reason, advice);
  if (occupant.kind === 'original') return refusal('still exists', MAKING_WAY);
  if (occupant.kind !== 'restored') return refusal('is taken by another stream', MAKING_WAY);
  if (occupant.info.config.mirror !== undefined && config.mirror === undefined)
    return refusal('is taken by a mirror', MAKING_WAY);
  const error = occupant.info.mirror?.error;
  if (error !== undefined) return refusal(`was restored before, but isn't copying: ${error.description}`, ACCEPTING);
  const difference = occupant.isWhole
    ? ''
    : ', but from another run, or messages, subjects or consumers have been removed since';
  return refusal(`was restored before${difference}`, ACCEPTING);
}

/** A merge gives the newer messages other sequences, so a follower finds a history that it doesn't know. */
function harmOfMerge(
  { name, part }: Member,
  running: StreamInfo,
  { info: { config, state }, seq }: Follower,
  { allowRepeats }: PlanOptions,
): Obstacle | undefined {
  if (config.mirror !== undefined) {
    const isCache = settingInForce(config.metadata, 'follow_new_origin') === 'true';
    if (isCache || state.messages === 0 || running.config.storage === 'memory') return undefined;
    const reason = `a merge into ${name} would stop its mirror ${config.name}; if you can do without the mirror's messages, delete it first`;
    return { reason, remedy: 'other name' };
  }
  const repeatsNewer = running.state.messages > 0 && running.state.first_seq <= seq;
  // A queue's backup has the position of the source's consumer.
  const repeatsSaved = !isQueue(running.config) && part!.state.messages > 0;
  if (allowRepeats || !(repeatsNewer || repeatsSaved)) return undefined;
  return { reason: `after a merge, ${config.name} would store messages of ${name} again`, remedy: 'allow-repeats' };
}

function mayExchange(stale: Member, other: Member): boolean {
  if (stale.earlierRun !== undefined && stale.earlierRun === other.earlierRun) return false;
  if (copies(stale, other) || copies(other, stale)) return true;
  if (stale.account !== other.account) return false;
  return takesDeadLetters(stale.config) || (isQueue(stale.config) && takesDeadLetters(other.config));
}
