/**
 * Judges one disaster by content. Each acknowledged message that a present disk held is in its stream, or else set aside
 * for its own account. No stream has another one's messages, and no sequence has two contents under one identity.
 *
 * Whether a rule applies follows only from the simulator's facts (disks.ts) and from what clients were told (ledger.ts).
 */
import type { Client } from '../clients/client.ts';
import { api, STREAM_NOT_FOUND, type StreamInfo, tryApi } from '../clients/jetstream.ts';
import type { Stage } from '../stage.ts';
import type { Disk, Disks } from './disks.ts';
import type { DutyOperator } from './duty-operator.ts';
import { COPIES } from './followers.ts';
import { type Ack, type Ledger, pathOf } from './ledger.ts';

/**
 * The limits that docs/recovery.md and docs/rare-cases.md state. Nothing else excuses a loss, and a long run fails
 * unless two thirds of its rounds needed no excuse.
 */
export const EXCUSES = {
  lastSecond: "a disk's last second is lost",
  refusedDisk: 'messages are only on a disk that was taken away',
  deletedOffline: 'a client deleted a stream whose disks were all missing',
  keptIdentity: 'unaware disks keep an identity',
  twoHistories: 'two histories need a command',
  youngDisk: 'a young disk needs a command',
} as const;

export const ROUNDS = 'rounds of disaster';
export const STRICT_ROUNDS = 'rounds without an excuse';

export interface Evidence {
  readonly stage: Stage;
  readonly ledger: Ledger;
  readonly operator: DutyOperator;
  /** One for each account. */
  readonly clients: readonly Client[];
  readonly disks: Disks;
  readonly disasterMs: number;
  readonly isRelaxed: boolean;
  /** The acknowledgements of publishes that were sent before the disaster, and after it. */
  readonly before: readonly Ack[];
  readonly since: readonly Ack[];
  /** For some streams, by path: the identity before the disaster, and how many replicas elect a leader at the least. */
  readonly known: ReadonlyMap<string, { readonly identity: string; readonly quorum: number }>;
}

export class Verdict {
  /** The excuses that this round has needed. */
  readonly excuses = new Set<keyof typeof EXCUSES>();
  /** By path, the lost messages whose sequences a stream gives again, without its followers' noticing. */
  readonly givenAgain = new Map<string, readonly Ack[]>();
  readonly #evidence: Evidence;
  /** The payload of each sequence, by the path of the stream. */
  readonly #contents = new Map<string, ReadonlyMap<number, string>>();

  constructor(evidence: Evidence) {
    this.#evidence = evidence;
  }

  /** True if a disk that had lost writes may have served before another one came back. */
  get hasTwoHistories(): boolean {
    const { disks, disasterMs } = this.#evidence;
    const present = disks.all.filter(({ volume }) => volume !== undefined);
    const isOlder = (disk: Disk, other: Disk): boolean =>
      disk.completeUntilMs < disasterMs && disks.isLate(other, disk, disasterMs);
    return present.some((disk) => present.some((other) => isOlder(disk, other)));
  }

  async judge(): Promise<void> {
    const { stage, clients, operator, before, since } = this.#evidence;
    for (const client of clients) await this.#readAccount(client);
    const [setAside, takenAway] = [await this.#readSetAside(), await this.#readTakenAway()];
    for (const ack of [...before, ...since]) {
      if (!this.#isMissing(ack) || this.#wasDeleted(ack)) continue;
      const isEarlier = before.includes(ack);
      const holders = this.#evidence.disks.holdersOf(ack);
      if (isEarlier && holders.length === 0) continue;
      const present = holders.filter(({ node }) => !operator.givenUp.has(node) && !operator.misplaced.has(node));
      const isUnknown = isEarlier && this.#isOfLastSecond(ack, present);
      const what = `${ack.path} has lost ${JSON.stringify(ack)}`;
      if (setAside.has(ack.payload)) {
        const isJustified = this.hasTwoHistories || isUnknown || operator.hadWrongDisk;
        stage.history.check(isJustified, () => `${what}, and set it aside, although there was one history`);
      } else if (isEarlier ? present.length === 0 : takenAway.has(ack.payload)) this.excuses.add('refusedDisk');
      else if (isUnknown) this.excuses.add('lastSecond');
      else if (this.#wasDeletedOffline(ack)) this.excuses.add('deletedOffline');
      else stage.history.violation(`${what}, ${isEarlier ? 'which a present disk held' : 'from after the disaster'}`);
    }
    if (setAside.size > 0) stage.history.count('rounds that set messages aside');
    for (const client of clients) await this.#judgeIdentities(client);
  }

  #isMissing({ path, seq, payload }: Ack): boolean {
    return this.#contents.get(path)?.get(seq) !== payload;
  }

  /** A client that deletes a stream before any holder of a message is back can't have meant that message. */
  #wasDeleted(ack: Ack): boolean {
    const { ledger, disks, disasterMs } = this.#evidence;
    const starts = disks.holdersOf(ack).map((disk) => disks.startOf(disk, disasterMs));
    const backMs = ack.sentMs < disasterMs ? Math.min(...starts) : 0;
    return ledger.deletions.some(
      ({ path, sentMs, doneMs }) => path === ack.path && (sentMs < disasterMs || doneMs >= backMs),
    );
  }

  /** True if a client was told that the stream is deleted while no disk ran that had ever held a message of it. */
  #wasDeletedOffline({ path }: Ack): boolean {
    const { ledger, disks, disasterMs } = this.#evidence;
    const replicas = disks.all.filter(({ held, lost }) =>
      [...held, ...lost].some((one) => one.startsWith(`<${path}/`)),
    );
    const backMs = Math.min(...replicas.map((disk) => disks.startOf(disk, disasterMs)));
    return ledger.deletions.some((deletion) => deletion.path === path && deletion.doneMs < backMs);
  }

  /** True if other disks have lost the message, and those that hold it are too old to know that the others had it. */
  #isOfLastSecond(ack: Ack, holders: readonly Disk[]): boolean {
    const { disks } = this.#evidence;
    const isLost = disks.all.some(({ volume, lost }) => volume !== undefined && lost.has(ack.payload));
    return isLost && holders.every((disk) => !disks.remembers(disk, ack));
  }

  async #readAccount(client: Client): Promise<void> {
    const { stage, ledger } = this.#evidence;
    const listed = await stage.eventually('the streams are listed', () =>
      api<{ streams: string[] | null }>(client, 'STREAM.NAMES'),
    );
    for (const stream of listed.streams ?? []) {
      if (!(await this.#serves(client, stream))) continue;
      const [path, content] = [pathOf(client, stream), await ledger.contentOf(client, stream)];
      this.#contents.set(path, content);
      this.#checkOwner(path, content.values());
      const named = await stage.eventually(`the consumers of ${path} are listed`, () =>
        api<{ consumers: string[] | null }>(client, `CONSUMER.NAMES.${stream}`),
      );
      const foreign = named.consumers?.find((name) => name.includes('_') && !name.startsWith(consumerPrefix(path)));
      stage.history.check(foreign === undefined, () => `${path} has the consumer ${foreign} of another stream`);
    }
  }

  #checkOwner(path: string, payloads: Iterable<string>): void {
    const origins = COPIES[path] ?? [path];
    const foreign = [...payloads].find((payload) => !origins.some((origin) => payload.startsWith(`<${origin}/`)));
    this.#evidence.stage.history.check(foreign === undefined, () => `${path} has ${foreign} of another stream`);
  }

  /** False if the stream was lost with all its nodes, or is deleted just now. */
  async #serves(client: Client, stream: string): Promise<boolean> {
    const { operator, stage } = this.#evidence;
    const { info } = await stage.eventually(`${stream} is known or not`, async () => {
      const outcome = await tryApi<StreamInfo>(client, `STREAM.INFO.${stream}`);
      if (outcome.kind === 'done') return { info: outcome.value };
      const isUnknown = outcome.kind === 'refused' && outcome.error?.err_code === STREAM_NOT_FOUND;
      return (isUnknown || operator.gone.size > 0) && { info: undefined };
    });
    return info !== undefined && (operator.gone.size === 0 || info.cluster?.leader !== undefined);
  }

  /** Sources and mirrors only hold copies, so what they set aside saves no message. */
  async #readSetAside(): Promise<Set<string>> {
    const saved = new Set<string>();
    for (const { path, payloads } of await this.#evidence.operator.readSetAside()) {
      this.#checkOwner(path, payloads);
      if (COPIES[path] === undefined) for (const payload of payloads) saved.add(payload);
    }
    return saved;
  }

  async #readTakenAway(): Promise<Set<string>> {
    const { ledger, operator } = this.#evidence;
    const payloads = new Set<string>();
    for (const [name, volume] of operator.takenAway) {
      for (const payload of await ledger.heldBy(name, volume)) payloads.add(payload);
    }
    return payloads;
  }

  async #judgeIdentities(client: Client): Promise<void> {
    const { stage, ledger, known, before } = this.#evidence;
    for (const [path, { identity, quorum }] of known) {
      const stream = path.split('/')[1]!;
      const lost = before.filter((ack) => ack.path === path && this.#isMissing(ack));
      if (path !== pathOf(client, stream) || !this.#contents.has(path) || lost.length === 0) continue;
      const { sharedSeq } = await ledger.lineageOf(client, stream, identity);
      const twice = lost.find(({ seq }) => seq <= sharedSeq);
      if (twice === undefined) continue;
      this.givenAgain.set(path, lost);
      if (this.#unawareOf(path) >= quorum) this.excuses.add('keptIdentity');
      else stage.history.violation(`${path} gives ${JSON.stringify(twice)} again under one identity`);
    }
  }

  /**
   * Counts the stream's replicas that start without any sign of a loss: no disk that is there by then remembers more of
   * them. With relaxed syncs, the crash itself is such a sign.
   */
  #unawareOf(path: string): number {
    const { disks, disasterMs, before, isRelaxed } = this.#evidence;
    const isTold = (disk: Disk): boolean => {
      // A stream that moved to the disk has brought older messages, which say nothing about when it wrote them.
      const forgotten = before.find(
        ({ payload, ackedMs }) => disk.lost.has(payload) && ackedMs >= disk.completeUntilMs,
      );
      const tells = (other: Disk): boolean =>
        other !== disk && disks.remembers(other, forgotten!) && !disks.isLate(other, disk, disasterMs);
      return forgotten !== undefined && disks.all.some(tells);
    };
    const replicas = disks.all.filter(({ held }) => [...held].some((payload) => payload.startsWith(`<${path}/`)));
    return isRelaxed ? 0 : replicas.filter((disk) => !isTold(disk)).length;
  }
}

/** The names of a stream's consumers begin with this. */
export function consumerPrefix(path: string): string {
  return `${path.replace('/', '_')}_`;
}
