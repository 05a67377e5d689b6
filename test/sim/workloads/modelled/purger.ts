/**
 * Purges a modelled stream through the API, and publishes on the same connection without waiting for the answer. A purge
 * removes all that was acknowledged before it, and nothing that its connection published later.
 */
import type { Client } from '../../clients/client.ts';
import { api } from '../../clients/jetstream.ts';
import { matchesPattern } from '../../models/subject-patterns.ts';
import type { Stage } from '../../stage.ts';
import type { Publisher } from './publisher.ts';
import type { WatchedStream } from './watched-stream.ts';

export interface Purge {
  readonly filter: string | undefined;
  readonly seq?: number | undefined;
  readonly keep?: number;
}

export class Purger {
  /** Number of purges that wait for an answer. */
  open = 0;
  readonly #stage: Stage;
  readonly #stream: WatchedStream;
  readonly #publisher: Publisher;
  readonly #client: Client;
  /** The payloads that were published after the latest purge. */
  readonly #later = new Set<string>();
  /** The connection of each purge that has not succeeded, and so may still take effect. */
  readonly #unconfirmed = new Map<Purge, number>();

  constructor(stage: Stage, stream: WatchedStream, publisher: Publisher) {
    this.#stage = stage;
    this.#stream = stream;
    this.#publisher = publisher;
    this.#client = stage.client('purger');
    stream.reference.onPurged = (payload) => {
      if (this.#later.has(payload)) stream.complain(`a purge removed ${payload}, which its connection sent later`);
    };
  }

  async purge(purge: Purge): Promise<void> {
    if (!this.#client.isConnected) return;
    this.open++;
    this.#later.clear();
    await Promise.all([this.#call(purge), this.#publishBehind()]);
    this.open--;
  }

  async #call(purge: Purge): Promise<void> {
    const { name, publishes, reference, complain } = this.#stream;
    const { model } = reference;
    const { filter = '>', seq = 0, keep } = purge;
    const end = Math.min(publishes.acknowledgedSeq + 1, seq || Infinity);
    this.#stage.history.note(name, `is purged through ${this.#client.node.name}`, purge);
    this.#unconfirmed.set(purge, this.#client.connections);
    if ((await api(this.#client, `STREAM.PURGE.${name}`, purge)) === undefined) return;
    this.#unconfirmed.delete(purge);
    // A memory stream that has begun again has a new model, and new sequences.
    if (keep !== undefined || model !== reference.model) return;
    const left = model.matching((subject) => matchesPattern(filter, subject)).filter((each) => each < end);
    if (left.length > 0) complain(`the purge left ${left.join(', ')}`);
  }

  async #publishBehind(): Promise<void> {
    const { world, random, history } = this.#stage;
    const client = this.#client;
    if (random.chance(0.5)) await world.sleep(50 * random.next());
    const isOwn = [...this.#unconfirmed.values()].every((connection) => connection === client.connections);
    if (!this.#publisher.mayPublish || !client.isConnected || !isOwn) return;
    for (let left = random.pick([0, 1, 4]); left > 0; left--) {
      this.#later.add(this.#publisher.publishThrough(client));
      history.count('publishes behind a purge');
    }
  }
}
