/** Creates a source and a mirror for the runs with disasters, and checks them against their origins. */
import type { Client } from '../clients/client.ts';
import { addStream, streamInfo } from '../clients/jetstream.ts';
import type { Stage } from '../stage.ts';
import type { Ack, Ledger } from './ledger.ts';

/** A follower that has failed several times waits up to this long before it tries again. */
const CATCH_UP_MS = 90_000;
/** Most publishes to the origin that are stored and not acknowledged when a disaster strikes. */
const IN_FLIGHT = 2;

/** The origins of each follower, all by path. */
export const COPIES: Readonly<Record<string, readonly string[] | undefined>> = {
  'APP/ALL': ['APP/A'],
  'APP/COPY': ['APP/A'],
};

const CONFIGS = {
  ALL: { sources: [{ name: 'A' }] },
  COPY: { mirror: { name: 'A', subject_transforms: [{ src: 'A', dest: 'copied' }] } },
};

export class Followers {
  readonly #stage: Stage;
  readonly #ledger: Ledger;
  readonly #client: Client;
  /** The sequences that the origin has given again under one identity. The source takes them for known ones. */
  readonly #givenAgain = new Set<number>();

  constructor(stage: Stage, ledger: Ledger, client: Client) {
    this.#stage = stage;
    this.#ledger = ledger;
    this.#client = client;
  }

  async create(): Promise<void> {
    const [stage, client] = [this.#stage, this.#client];
    for (const [name, config] of Object.entries(CONFIGS)) {
      const replicas = Math.min(stage.random.pick([1, 3]), stage.world.nodes.length);
      await stage.eventually(`${name} exists`, async () => {
        return (
          (await streamInfo(client, name)) ?? (await addStream(client, name, { ...config, num_replicas: replicas }))
        );
      });
    }
  }

  /** `lost`: the acknowledged messages that had them. Those in flight beside them had the neighbouring ones. */
  sequencesGivenAgain(lost: readonly Ack[]): void {
    for (const { seq } of lost)
      for (let near = seq - IN_FLIGHT; near <= seq + IN_FLIGHT; near++) this.#givenAgain.add(near);
  }

  /** Call it while nothing is published. Streams that were lost with their nodes are left out. */
  async check(): Promise<void> {
    if (!(await this.#serves('A'))) return;
    const origin = await this.#ledger.contentOf(this.#client, 'A');
    if (await this.#serves('ALL')) await this.#checkSource(origin);
    if (await this.#serves('COPY')) await this.#checkMirror(origin);
  }

  async #serves(stream: string): Promise<boolean> {
    return (await streamInfo(this.#client, stream))?.cluster?.leader !== undefined;
  }

  /** The source has each message of the origin once. It may also have some that the origin has lost. */
  async #checkSource(origin: ReadonlyMap<number, string>): Promise<void> {
    const { world, history } = this.#stage;
    let lacking: string | undefined;
    const isComplete = async (): Promise<boolean> => {
      const taken = [...(await this.#ledger.contentOf(this.#client, 'ALL')).values()];
      const twice = taken.find((payload, at) => taken.indexOf(payload) < at);
      history.check(twice === undefined, () => `the source has taken ${twice} twice`);
      lacking = [...origin].find(([seq, payload]) => !taken.includes(payload) && !this.#givenAgain.has(seq))?.[1];
      return lacking === undefined;
    };
    await world.within(CATCH_UP_MS, () => `the source takes ${lacking}`, isComplete, 2000);
  }

  /** The mirror equals its origin, or it has stopped, and then only to keep a message that the origin lacks. */
  async #checkMirror(origin: ReadonlyMap<number, string>): Promise<void> {
    const isSettled = async (): Promise<boolean> => {
      const copied = await this.#ledger.contentOf(this.#client, 'COPY');
      if ([...copied].every(([seq, payload]) => origin.get(seq) === payload)) return copied.size === origin.size;
      return JSON.stringify((await streamInfo(this.#client, 'COPY')) ?? {}).includes('the mirror has stopped');
    };
    await this.#stage.world.within(CATCH_UP_MS, 'the mirror equals its origin, or keeps more', isSettled, 2000);
  }
}
