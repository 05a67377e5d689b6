/**
 * An account whose streams are drawn at random, and the programs that work in it. Each payload is unique, so what a
 * consumer is owed follows from the streams' content and from the acks that the programs have sent.
 */
import assert from 'node:assert/strict';
import type { Client } from '../clients/client.ts';
import { api, fetch, outcomeOf, storedPayloads, streamInfo } from '../clients/jetstream.ts';
import type { Random } from '../random.ts';
import { createStream } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const RETENTIONS = ['limits', 'workqueue', 'interest'] as const;
/** Within this time, messages pass through all mirrors and sources that have room, and are confirmed. */
const SETTLE_MS = 6000;
const ACK_WAIT_NS = 2e9;

export interface DrawnStream {
  readonly name: string;
  readonly kind: 'published' | 'letters' | 'mirror' | 'source';
  readonly retention: (typeof RETENTIONS)[number];
  readonly origins: readonly DrawnStream[];
}

export interface StreamFacts {
  readonly stored: readonly string[];
  /** The stored payloads, and those that wait for the stream in its origins. */
  readonly offered: readonly string[];
  /** The offered payloads that the stream's worker has not finished. */
  readonly owed: readonly string[];
}

/** Has the streams that exist. */
export type AccountFacts = ReadonlyMap<DrawnStream, StreamFacts>;

/** The stream and all that it copies, directly or not. */
export function upstreamOf(stream: DrawnStream): DrawnStream[] {
  return [stream, ...stream.origins.flatMap(upstreamOf)];
}

/** Origins come before their copies, and names in any order. No message reaches a stream by two paths. */
function drawStreams(random: Random): DrawnStream[] {
  const names = random.shuffled(['A', 'B', 'C', 'D', 'E', 'F']);
  const streams: DrawnStream[] = [];
  const add = (kind: DrawnStream['kind'], origins: DrawnStream[] = []): void => {
    const retention = kind === 'published' || kind === 'source' ? random.pick(RETENTIONS) : 'limits';
    streams.push({ name: names.pop()!, kind, retention, origins });
  };
  for (let left = random.integer(1, 3); left > 0; left--) add('published');
  for (let left = random.pick([0, 1, 1, 2, 3]); left > 0; left--) {
    const origin = random.pick(streams);
    const unrelated = streams.filter((each) => each.kind === 'published' && !upstreamOf(origin).includes(each));
    if (random.chance(0.3)) add('mirror', [origin]);
    else add('source', [origin, ...unrelated.filter(() => random.chance(0.3))]);
  }
  if (random.chance(0.5)) add('letters');
  return streams;
}

export class DrawnAccount {
  readonly streams: readonly DrawnStream[];
  /** The streams that have the consumer `worker`. Each of the others is read only by its mirrors and sources. */
  readonly worked: readonly DrawnStream[];
  readonly #stage: Stage;
  readonly #random: Random;
  /** Since each stream was created: the payloads that its worker has finished, and those that it has held. */
  readonly #pasts = new Map<DrawnStream, { readonly finished: Set<string>; readonly held: Set<string> }>();
  #published = 0;

  constructor(stage: Stage, random: Random) {
    this.#stage = stage;
    this.#random = random;
    this.streams = drawStreams(random);
    this.worked = this.streams.filter((stream) => this.downstreamOf(stream).length === 1 || random.chance(0.5));
  }

  get #client(): Client {
    return this.#stage.operator.admin;
  }

  /** The stream and all that copy it, directly or not. */
  downstreamOf(stream: DrawnStream): DrawnStream[] {
    return this.streams.filter((each) => upstreamOf(each).includes(stream));
  }

  /** All streams that mirrors and sources connect with this one, by way of those that count. */
  unitOf(stream: DrawnStream, counts: (stream: DrawnStream) => boolean = () => true): DrawnStream[] {
    const unit = new Set([stream]);
    for (const member of unit) {
      const copies = this.streams.filter(({ origins }) => origins.includes(member));
      for (const other of [...member.origins, ...copies].filter(counts)) unit.add(other);
    }
    return [...unit];
  }

  async existing(): Promise<DrawnStream[]> {
    const { streams } = (await api<{ streams: string[] | null }>(this.#client, 'STREAM.NAMES'))!;
    return this.streams.filter(({ name }) => streams?.includes(name));
  }

  /** Creates those of the streams that are missing, as programs do when they start. */
  async declare(streams: readonly DrawnStream[]): Promise<void> {
    const existing = await this.existing();
    const hasLetters = this.streams.some(({ kind }) => kind === 'letters');
    for (const stream of streams.filter((each) => !existing.includes(each))) {
      const config = this.#configOf(stream);
      this.#stage.history.note('PROGRAM', `creates ${JSON.stringify(config)}`);
      await createStream(this.#stage, stream.name, config);
      this.#pasts.set(stream, { finished: new Set(), held: new Set() });
      if (!this.worked.includes(stream)) continue;
      const metadata = hasLetters && stream.kind === 'published' ? { 'millrace.dead_letter': 'dead' } : {};
      await this.#stage.addConsumer(`${stream.name}.worker`, { ack_wait: ACK_WAIT_NS, metadata });
    }
    await this.settle();
  }

  /** A day's work. It leaves jobs with their workers, and messages that wait for a source that is full. */
  async playDay(): Promise<void> {
    const random = this.#random;
    for (const stream of await this.existing()) if (random.chance(0.15)) await this.removeWithMirrors(stream);
    await this.declare(this.streams);
    await this.makeRoom();
    await this.publish(this.streams);
    // No source is full, so a message that one lacks now has passed through it.
    for (const [stream, { offered }] of await this.facts())
      for (const payload of offered) this.#pasts.get(stream)!.held.add(payload);
    for (const stream of this.worked) await this.#work(stream);
    for (const stream of this.streams) if (random.chance(0.15)) await this.purge(stream);
    await this.settle();
    for (const stream of this.streams) if (stream.kind === 'source' && random.chance(0.7)) await this.#fillUp(stream);
    await this.publish(this.streams);
    const unwanted = this.downstreamOf(random.pick(this.streams));
    if (random.chance(0.2) && !unwanted.includes(this.streams[0]!)) {
      for (const stream of unwanted) await this.remove(stream);
      await this.settle();
    }
  }

  /** Publishes a few messages to each of the streams that takes any. Resolves with their payloads. */
  async publish(streams: readonly DrawnStream[]): Promise<Map<DrawnStream, string[]>> {
    const sent = new Map<DrawnStream, string[]>();
    for (const stream of streams.filter(({ kind }) => kind === 'published')) {
      const payloads = Array.from({ length: this.#random.integer(1, 6) }, () => `${stream.name}${++this.#published}`);
      this.#stage.history.note('PROGRAM', `publishes ${payloads.join()}`);
      for (const payload of payloads)
        assert.equal(outcomeOf(await this.#client.request(stream.name, payload)).kind, 'done', `${payload} is refused`);
      sent.set(stream, payloads);
    }
    await this.settle();
    return sent;
  }

  purge({ name }: DrawnStream): Promise<void> {
    return this.#change(`STREAM.PURGE.${name}`);
  }

  async remove(stream: DrawnStream): Promise<void> {
    if ((await this.existing()).includes(stream)) await this.#change(`STREAM.DELETE.${stream.name}`);
  }

  /** A mirror would stop at a new origin. */
  async removeWithMirrors(stream: DrawnStream): Promise<void> {
    const mirrors = this.streams.filter(({ kind, origins }) => kind === 'mirror' && origins.includes(stream));
    for (const mirror of mirrors) await this.removeWithMirrors(mirror);
    await this.remove(stream);
  }

  /** Lifts the limits of the sources. */
  async makeRoom(): Promise<void> {
    for (const stream of await this.existing())
      if (stream.kind === 'source') await this.#change(`STREAM.UPDATE.${stream.name}`, this.#configOf(stream));
  }

  settle(): Promise<void> {
    return this.#stage.world.sleep(SETTLE_MS);
  }

  /** Call it while no message is on its way, and not after a restore. */
  async facts(): Promise<AccountFacts> {
    const facts = new Map<DrawnStream, StreamFacts>();
    for (const stream of await this.existing()) {
      const { finished, held } = this.#pasts.get(stream)!;
      const origins = stream.origins.flatMap((origin) => facts.get(origin) ?? []);
      const stored = await storedPayloads(this.#client, stream.name);
      for (const payload of stored) held.add(payload);
      const waiting = origins.flatMap((origin) => origin.offered).filter((payload) => !held.has(payload));
      const offered = [...stored, ...waiting];
      facts.set(stream, { offered, stored, owed: offered.filter((payload) => !finished.has(payload)) });
    }
    return facts;
  }

  /** Differs if the stream or its worker was changed or replaced. */
  async description({ name }: DrawnStream): Promise<string> {
    const stream = await api<Record<string, unknown>>(this.#client, `STREAM.INFO.${name}`);
    const worker = await api<Record<string, unknown>>(this.#client, `CONSUMER.INFO.${name}.worker`);
    const settings = [stream, worker].map((info) => [info?.['created'], info?.['config'], info?.['num_pending']]);
    return JSON.stringify([settings, await storedPayloads(this.#client, name)]);
  }

  /** Finishes all that the stream's worker gets now, and resolves with the payloads. */
  async drain({ name }: DrawnStream): Promise<string[]> {
    const jobs = await fetch(this.#stage.world, this.#client, {
      consumer: `${name}.worker`,
      batch: 500,
      expiresMs: 50,
    });
    for (const { reply } of jobs) this.#client.publish(reply, '+ACK');
    return jobs.map(({ payload }) => payload);
  }

  async #work(stream: DrawnStream): Promise<void> {
    const request = { consumer: `${stream.name}.worker`, batch: this.#random.pick([1, 4, 50]), expiresMs: 50 };
    const fates = this.#random.fork();
    for (const { reply, payload } of await fetch(this.#stage.world, this.#client, request)) {
      const answer = fates.pick(['+ACK', '+ACK', '+TERM', '+TERM', undefined]);
      if (answer === undefined) continue;
      assert.ok(await this.#client.request(reply, answer));
      this.#pasts.get(stream)!.finished.add(payload);
    }
  }

  async #fillUp(stream: DrawnStream): Promise<void> {
    const { messages } = (await streamInfo(this.#client, stream.name))!.state;
    const limit = { max_msgs: Math.max(1, messages + this.#random.below(2)) };
    await this.#change(`STREAM.UPDATE.${stream.name}`, { ...this.#configOf(stream), ...limit });
  }

  async #change(call: string, body?: object): Promise<void> {
    this.#stage.history.note('PROGRAM', `${call} ${JSON.stringify(body ?? {})}`);
    assert.ok(await api(this.#client, call, body), call);
  }

  #configOf({ name, kind, retention, origins }: DrawnStream): object {
    const sources = origins.map((origin) => ({ name: origin.name }));
    const byKind = {
      published: { subjects: [name] },
      letters: { subjects: ['dead.>'], metadata: { 'millrace.accept_dead_letters': 'true' } },
      mirror: { mirror: sources[0] },
      source: { sources, discard: 'new' },
    };
    return { name, retention, num_replicas: this.#stage.world.nodes.length, ...byKind[kind] };
  }
}
