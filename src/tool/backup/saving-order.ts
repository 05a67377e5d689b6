/**
 * Decides in which order a run saves the streams of its accounts, so that it misses no message that moves between them. The
 * server stores such a message in its new stream before the old one lets it go. So the giver is saved before the receiver,
 * and the message is then in one backup or both.
 *
 * Redrives go against the way of the dead letters, so no fixed order serves both. A receiver that was saved too early is
 * saved again, if the counts of both streams allow that a message has moved in between. Those counts also change
 * when a limit drops letters, so before a run fails, it asks the receiver whether a redrive has reached it.
 */
import type { StreamInfo } from '@nats-io/jetstream';
import { subjectsCollide } from '../../base/matching/subjects.ts';
import type { Context } from '../context.ts';
import { mapConcurrently } from '../map-concurrently.ts';
import { ancestorsOf, hasCopied, lineageOf } from '../restore/recreated-streams.ts';
import { consumersOf } from '../streams/closed-stream.ts';
import { streamInfo } from '../streams/configure.ts';
import { settingInForce } from '../streams/settings.ts';
import type { StreamDocument } from '../streams/stream-config.ts';
import { feedsOf, inOrder, isQueue, takesDeadLetters } from '../streams/stream-links.ts';
import type { BackupPart } from './chain-files.ts';
import { openSnapshot } from './snapshot.ts';

/** Each round after the first adds a part to the chains that it saves again. */
const MAX_ROUNDS = 4;

type Cut = Pick<BackupPart, 'state' | 'redrives'>;

/** Resolves with undefined if the backup has failed. */
type Save<A> = (account: A, info: StreamInfo, isRepeated: boolean) => Promise<Cut | undefined>;

export interface SavedAccount {
  readonly context: Context;
  readonly streams: readonly StreamInfo[];
  /** Called at the end, for a stream that may still lack a message. */
  doubt(stream: string, reason: string): void;
}

interface Member<A extends SavedAccount = SavedAccount> {
  readonly account: A;
  readonly info: StreamInfo;
  /** The streams that are saved before this one, where no cycle prevents it. */
  readonly after: Member[];
  /** The streams that pass their messages on to this one, as opposed to those whose letters are redriven. */
  readonly feeders: Member[];
  /** The streams whose messages may move here, each with the count of `departuresOf` that this stream's backup covers. */
  readonly givers: Map<Member, number>;
  /** The stream's last cut, and until then its state at the start of the run. */
  cut: Cut;
  saves: number;
}

/** Calls `save` at least once for each stream. */
export async function saveInOrder<A extends SavedAccount>(accounts: readonly A[], save: Save<A>): Promise<void> {
  const members = accounts.flatMap((account) =>
    account.streams.map((info): Member<A> => ({
      account,
      info,
      after: [],
      feeders: [],
      givers: new Map(),
      cut: { state: info.state },
      saves: 0,
    })),
  );
  await linkCopies(members);
  for (const own of accounts)
    await linkDeadLetters(
      members.filter(({ account }) => account === own),
      own.context,
    );
  const order = ordered(members);
  for (let round = 0; round < MAX_ROUNDS; round++) {
    for (const member of order) {
      // Only Millrace makes increments.
      if (round > 0 && !(await member.account.context.api()).isOurs) continue;
      const isDue = round === 0 || (await mayLackMessages(member));
      const cut = isDue ? await save(member.account, member.info, round > 0) : member.cut;
      if (cut === undefined) order.delete(member);
      else member.cut = cut;
      member.saves += Number(isDue);
      for (const giver of member.givers.keys()) member.givers.set(giver, departuresOf(giver, member));
    }
  }
  for (const member of order) {
    if (!(await mayLackMessages(member))) continue;
    const suspects = suspectsOf(member);
    if (!suspects.some((giver) => member.feeders.includes(giver)) && !(await mayLackRedrives(member))) continue;
    const { name } = member.info.config;
    const givers = suspects.map(({ info }) => info.config.name);
    member.account.doubt(
      name,
      `${name} and ${givers.join(', ')} kept changing, so a message that moved between them may be missing`,
    );
  }
}

/** Returns a count that grows whenever the giver's backup may have let go of a message for the receiver. */
function departuresOf(giver: Member, receiver: Member): number {
  // A redrive removes its letter. Any other move may change nothing but a consumer's position.
  return receiver.feeders.includes(giver) ? giver.saves : giver.cut.state.last_seq - giver.cut.state.messages;
}

function suspectsOf(member: Member): Member[] {
  return [...member.givers]
    .filter(([giver, covered]) => departuresOf(giver, member) !== covered)
    .map(([giver]) => giver);
}

async function mayLackMessages(member: Member): Promise<boolean> {
  if (suspectsOf(member).length === 0) return false;
  // A stream that doesn't answer may have got messages.
  const now = await streamInfo(await member.account.context.api(), member.info.config.name).catch(() => undefined);
  return now?.state.last_seq !== member.cut.state.last_seq;
}

/** False if no redrive has stored a job in the stream since its last cut. Other servers don't tell. */
async function mayLackRedrives({ account, info, cut }: Member): Promise<boolean> {
  if (cut.redrives === undefined) return true;
  try {
    const request = { consumers: false, startSeq: cut.state.last_seq + 1, cut: { with_cut: true } } as const;
    const transfer = await openSnapshot(await account.context.api(), info.config.name, request);
    for await (const _ of transfer.chunks);
    return transfer.cut()?.redrives !== cut.redrives;
  } catch {
    // A stream that doesn't answer may have got jobs.
    return true;
  }
}

function link(giver: Member, receiver: Member): void {
  receiver.after.push(giver);
  receiver.feeders.push(giver);
  receiver.givers.set(giver, 0);
}

/** Any origin but a queue keeps its messages, so its mirrors and sources fetch what they lack after a restore. */
async function linkCopies(members: readonly Member[]): Promise<void> {
  const byName = Map.groupBy(members, ({ info }) => info.config.name);
  for (const member of members) {
    const { config } = member.info;
    for (const { name, external } of feedsOf(config)) {
      const mayBeOrigin = (other: Member): boolean =>
        other !== member && (Boolean(external?.api) || other.account === member.account);
      for (const origin of await originsAmong(byName.get(name)?.filter(mayBeOrigin) ?? [], member)) {
        if (isQueue(origin.info.config)) link(origin, member);
        // A mirror that is ahead of its restored origin would stop.
        else if (config.mirror !== undefined) origin.after.push(member);
      }
    }
  }
}

/**
 * A configuration doesn't say to which account an import leads. Same-named streams are told apart by what the copy has
 * taken, since false links could form a cycle. If that proves nothing, all of them count.
 */
async function originsAmong(sameNamed: readonly Member[], copy: Member): Promise<readonly Member[]> {
  // A stream may have several sources of one name, and not have copied from each yet.
  if (sameNamed.length < 2 || copy.info.config.mirror === undefined) return sameNamed;
  try {
    const lineage = await lineageOf(await copy.account.context.api(), copy.info);
    const proven = await mapConcurrently(sameNamed, async (each) => {
      const [identity] = (await ancestorsOf(await each.account.context.api(), each.info)).at(-1) ?? [];
      return hasCopied(lineage, identity) ? [each] : [];
    });
    return proven.flat().length > 0 ? proven.flat() : sameNamed;
  } catch {
    // The stream that doesn't answer reports that when it is saved.
    return sameNamed;
  }
}

async function linkDeadLetters(members: readonly Member[], context: Context): Promise<void> {
  const holders = members.filter(({ info }) => takesDeadLetters(info.config));
  if (holders.length === 0) return;
  const filters = await mapConcurrently(members, ({ info }) => letterFiltersOf(info, context));
  for (const [at, member] of members.entries()) {
    for (const holder of holders.filter((each) => each !== member)) {
      const { subjects = [] } = holder.info.config as StreamDocument;
      const getsLetters = filters[at]!.some((filter) => subjects.some((subject) => subjectsCollide(filter, subject)));
      if (getsLetters) link(member, holder);
      // Letters can also return to a stream whose consumer no longer exists.
      if (member.info.config.mirror === undefined) member.givers.set(holder, 0);
    }
  }
}

/** Returns the subjects on which the consumers of a stream store their dead letters. */
async function letterFiltersOf({ config, state }: StreamInfo, context: Context): Promise<readonly string[]> {
  if (state.consumer_count === 0) return [];
  context.ignoreComplaints();
  try {
    const consumers = await consumersOf(await context.api(), config.name);
    const prefixes = consumers.flatMap((consumer) => settingInForce(consumer.config.metadata, 'dead_letter') ?? []);
    return [...new Set(prefixes)].map((prefix) => `${prefix}.>`);
  } catch {
    // A backup needs no permission to list consumers. Without the list, their letters may go anywhere.
    return ['>'];
  }
}

/**
 * Streams that exchange messages come first, so that little time passes between the start of the run and their cuts. Other
 * streams with sources come last, because they may hold what an origin's limits have dropped meanwhile.
 */
function ordered<M extends Member>(members: readonly M[]): Set<M> {
  const rankOf = ({ feeders, info }: Member): number => (feeders.length > 0 ? 0 : info.config.sources?.length ? 2 : 1);
  const ranked = members.toSorted((a, b) => rankOf(a) - rankOf(b));
  return inOrder(ranked, ({ after }) => after as M[]);
}
