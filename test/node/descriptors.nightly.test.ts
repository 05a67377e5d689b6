import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmodSync, writeFileSync } from 'node:fs';
import { connect as connectSocket, type Socket } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { PATIENT } from '../harness/patience.ts';
import { MILLRACE, startServers } from '../harness/server-process.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';
import { RawClient } from '../rig/raw-client.ts';

const MAX_OPEN_FILES = 150;
const CLIENTS = 400;
const MESSAGES_PER_SECOND = 400;
const TICK_MS = 25;
/**
 * More messages than fit into half a segment of the log, so the next segment is created while there are too many
 * clients.
 */
const MESSAGE = new Uint8Array(16 * 1024);
const MESSAGES = 2_400;

/** A client that connects and disconnects, and tries again immediately when it is refused. */
class Visitor {
  readonly #url: string;
  #client: RawClient | undefined;
  #stopped = false;
  /** How often the server has accepted it, and how often it has refused it with an error. */
  welcomed = 0;
  refused = 0;

  constructor(url: string) {
    this.#url = url;
    void this.#keepComing();
  }

  async #keepComing(): Promise<void> {
    while (!this.#stopped) {
      try {
        this.#client = await RawClient.connect(this.#url);
        this.welcomed++;
        await delay(200 + Math.random() * 400);
        this.#client.close();
      } catch (error) {
        if (String(error).includes('maximum connections exceeded')) this.refused++;
      }
      await delay(50 + Math.random() * 100);
    }
  }

  stop(): void {
    this.#stopped = true;
    this.#client?.close();
  }
}

/** Publishes MESSAGES at their rate. Each must be acknowledged and stored. */
async function store(connection: NatsConnection): Promise<void> {
  const manager = await jetstreamManager(connection, PATIENT);
  await manager.streams.add({ name: 'S', subjects: ['s'] });
  const js = jetstream(connection, PATIENT);
  const acks: Promise<unknown>[] = [];
  await new Promise<void>((resolve) => {
    const timer = setInterval(() => {
      for (let i = 0; i < (MESSAGES_PER_SECOND * TICK_MS) / 1000; i++) acks.push(js.publish('s', MESSAGE, PATIENT));
      if (acks.length < MESSAGES) return;
      clearInterval(timer);
      resolve();
    }, TICK_MS);
  });
  await Promise.all(acks);
  const { state } = await manager.streams.info('S');
  assert.equal(state.messages, acks.length);
}

/** Returns a program that starts the server with a limit of MAX_OPEN_FILES. */
function withFewFiles(): string {
  const directory = temporaryDirectory('descriptors');
  const binary = join(directory, 'millrace');
  writeFileSync(binary, `#!/bin/sh\nulimit -n ${MAX_OPEN_FILES}\nexec "${MILLRACE}" "$@"\n`);
  chmodSync(binary, 0o755);
  return binary;
}

test('if more clients connect than files may be open, streams still work, and new clients are accepted when others leave', async () => {
  const servers = await startServers({ nodes: 1, binary: withFewFiles() });
  const server = servers.first;
  let visitors: Visitor[] = [];
  try {
    const publisher = await connect({ servers: server.url, ...PATIENT });
    const stored = store(publisher);
    visitors = Array.from({ length: CLIENTS }, () => new Visitor(server.url));
    await stored;
    await publisher.close();
    await waitFor('a client being turned away', () => visitors.some(({ refused }) => refused > 0));
    await waitFor('room for every client when others leave', () => {
      for (const visitor of visitors) if (visitor.welcomed > 0) visitor.stop();
      return visitors.every(({ welcomed }) => welcomed > 0);
    });
    const last = await connect({ servers: server.url, waitOnFirstConnect: true, ...PATIENT });
    await last.close();
    const log = await server.log();
    assert.match(log, /\[WRN\] client\.refused .*maxOpenFiles=150/);
    assert.doesNotMatch(log, /\[(ERR|FTL)\]/);
    assert.equal(await server.kill('SIGTERM'), 0);
  } finally {
    for (const visitor of visitors) visitor.stop();
    await servers.stop();
  }
});

test('silent connections make room for a client that logs in, however few files may be open', async () => {
  const config = 'authorization { user: anna, password: a, timeout: 60 }';
  const servers = await startServers({ nodes: 1, binary: withFewFiles(), config });
  const server = servers.first;
  const silent: Socket[] = [];
  try {
    // One after the other, so that each has been greeted before the next arrives.
    while (silent.length < MAX_OPEN_FILES) {
      const socket = connectSocket(server.port, '127.0.0.1').on('error', () => undefined);
      silent.push(socket);
      await once(socket, 'data');
    }
    const client = await connect({ servers: server.url, user: 'anna', pass: 'a', ...PATIENT, reconnect: false });
    await client.close();
    assert.match(await server.log(), /connection\.evicted listener=client/);
  } finally {
    for (const socket of silent) socket.destroy();
    await servers.stop();
  }
});
