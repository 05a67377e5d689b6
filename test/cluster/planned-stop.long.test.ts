/**
 * Tests planned stops and changes of leader: a node answers every request that it has read before it closes a
 * connection, and publishes keep their order.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { PATIENT } from '../harness/patience.ts';
import type { ServerProcess } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { RawClient } from '../rig/raw-client.ts';
import { FAMILIES, type Client } from './client-families.ts';
import { readAll, withNodes } from './real-nodes.ts';

const TRIES = 3;
/** The time that a client needs between an answer and its next publish. */
const THINKING_MS = 50;
/** How many publishes of one busy client wait for answers at the same time. */
const IN_FLIGHT = 20;
const LEADER_CHANGES = 5;
/** Between two groups of publishes, so that a slow machine can keep up. */
const PAUSE_MS = 5;

/** Publishes one message after another, each after the answer to the last, until the server closes the connection. */
class SteadyPublisher {
  published = 0;
  answered = 0;
  readonly #client: RawClient;

  constructor(client: RawClient) {
    this.#client = client;
    client.listen('inbox.*', ({ payload }) => {
      if (!payload.includes('"seq":')) return;
      this.answered++;
      setTimeout(() => {
        this.#publish();
      }, THINKING_MS);
    });
    this.#publish();
  }

  get ended(): boolean {
    return this.#client.closed;
  }

  #publish(): void {
    if (!this.ended) this.#client.publish('s.x', 'x', { reply: `inbox.${++this.published}` });
  }
}

/** Publishes many messages at a time, each after an earlier answer. `finish` throws if a publish has failed. */
class BusyPublisher {
  readonly seqs: number[] = [];
  readonly #client: Client;
  #stopped = false;
  readonly #workers: Promise<unknown>;

  constructor(client: Client) {
    this.#client = client;
    this.#workers = Promise.all(Array.from({ length: IN_FLIGHT }, () => this.#work()));
    // `finish` reports a failure.
    this.#workers.catch(() => undefined);
  }

  async finish(): Promise<void> {
    this.#stopped = true;
    await this.#workers;
  }

  async #work(): Promise<void> {
    while (!this.#stopped) this.seqs.push((await this.#client.js.publish('s.busy', 'x')).seq);
  }
}

test('planned stops', (t) =>
  withNodes(3, async (running) => {
    const { servers, connection, jsm } = running;
    const { cluster } = await jsm.streams.add({ name: 'S', subjects: ['s.*'], num_replicas: 3 });
    const leader = servers.byName(cluster!.leader!);
    const follower = servers.nodes.find((node) => node !== leader)!;

    await t.test('a node that is told to stop answers every request before it closes a connection', async () => {
      for (const [node, signal] of [
        [follower, 'SIGTERM'],
        [leader, 'SIGINT'],
      ] as const) {
        const unanswered: number[] = [];
        // On a busy machine, a client may send its next publish just as the server closes the connection. This should
        // not happen every time.
        while (unanswered.length < TRIES && unanswered.at(-1) !== 0) {
          const client = new SteadyPublisher(await RawClient.connect(node.url));
          await waitFor('answers', () => client.answered > 3);
          assert.equal(await node.kill(signal), 0);
          await waitFor('the end of the connection', () => client.ended);
          unanswered.push(client.published - client.answered);
          node.start();
          await node.ready();
        }
        const which = node === leader ? 'the leader' : 'a follower';
        assert.equal(unanswered.at(-1), 0, `${signal} of ${which}: ${unanswered.join(', ')}`);
      }
    });

    await t.test('publishes under way at a stop are answered by the next node, and stored once', async () => {
      const { state: before, cluster: now } = await jsm.streams.info('S');
      const leading = servers.byName(now!.leader!);
      const seqs: number[] = [];
      for (const node of [leading, servers.nodes.find((other) => other !== leading)!]) {
        const clients = await Promise.all(FAMILIES.map((family) => family.connect(node.url)));
        const publishers = clients.map((client) => new BusyPublisher(client));
        await waitFor('answers', () => publishers.every((publisher) => publisher.seqs.length > IN_FLIGHT));
        assert.equal(await node.kill('SIGTERM'), 0);
        const counts = publishers.map((publisher) => publisher.seqs.length + IN_FLIGHT);
        await waitFor('answers at the next node', () => publishers.every(({ seqs }, i) => seqs.length > counts[i]!));
        for (const publisher of publishers) await publisher.finish();
        for (const client of clients) await client.connection.close();
        seqs.push(...publishers.flatMap((publisher) => publisher.seqs));
        node.start();
        await node.ready();
      }
      const { state } = await jsm.streams.info('S');
      assert.deepEqual([new Set(seqs).size, state.messages - before.messages], [seqs.length, seqs.length]);
    });

    await t.test('publishes of a connection keep their order while the leader changes', async () => {
      const client = await FAMILIES[0]!.connect(follower.url);
      const acked: number[] = [];
      let published = 0;
      const stop = new AbortController();
      // Each publish is sent without waiting for the answer to the one before it.
      const publishing = (async () => {
        const answers: Promise<unknown>[] = [];
        while (!stop.signal.aborted) {
          for (const until = published + IN_FLIGHT; published < until; published++) {
            const number = published;
            const answer = client.js.publish('s.ordered', String(number));
            answers.push(answer.then(() => acked.push(number)));
          }
          await delay(PAUSE_MS);
        }
        await Promise.all(answers);
      })();
      for (let change = 0; change < LEADER_CHANGES; change++) {
        const before = acked.length;
        await waitFor('acknowledgements by the leader', () => acked.length > before + IN_FLIGHT);
        await connection.request('$JS.API.STREAM.LEADER.STEPDOWN.S', '', PATIENT);
      }
      stop.abort();
      await publishing;
      await client.connection.close();
      const messages = await readAll(running, 'S');
      const stored = messages
        .filter(({ subject }) => subject === 's.ordered')
        .map((message) => Number(message.string()));
      assert.deepEqual(
        stored,
        Array.from({ length: published }, (_, number) => number),
      );
    });
  }));

test('the last member of a queue group leaves a stopping node only when another one has reconnected', () =>
  withNodes(3, async ({ servers }) => {
    const [stopping, other] = servers.nodes;
    const members: NatsConnection[] = [];
    const join = async ({ url }: ServerProcess): Promise<NatsConnection> => {
      const member = await connect({ servers: url, reconnect: false });
      members.push(member);
      member.subscribe('service', { queue: 'q', callback: (_, message) => void message.respond('done') });
      await member.flush();
      return member;
    };
    try {
      const leaving = [await join(stopping!), await join(stopping!)];
      const stopped = stopping!.kill('SIGTERM');
      await Promise.race(leaving.map((member) => member.closed()));
      const last = leaving.find((member) => !member.isClosed())!;
      assert.equal((await last.request('service', '', PATIENT)).string(), 'done');
      await join(other!);
      assert.equal(await stopped, 0);
    } finally {
      await Promise.all(members.map((member) => member.close()));
    }
  }));
