/** Tests that a node without peers keeps every acknowledged message if it ends at an especially bad moment. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, watch } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { type ServerProcess, withServers } from '../harness/server-process.ts';
import { Volumes } from '../harness/volumes.ts';
import { waitFor, within } from '../harness/wait-for.ts';
import { memoryCgroups } from '../rig/clusters/cgroups.ts';
import { crash, cutPower } from '../rig/faults/outages.ts';
import { RawClient } from '../rig/raw-client.ts';

const MIB = 2 ** 20;

/** Publishes to a stream of its own, and remembers what was acknowledged. */
class Writer {
  /** The sequence of each message, by its id. */
  readonly acknowledged = new Map<string, number>();
  readonly #node: ServerProcess;
  readonly #stream: string;
  readonly #padding: Buffer;
  #sent = 0;

  constructor(node: ServerProcess, stream: string, padding: Buffer) {
    this.#node = node;
    this.#stream = stream;
    this.#padding = padding;
  }

  /** Creates the stream if necessary. The returned function keeps that many publishes in flight until the node ends. */
  async connect(): Promise<(inFlight: number) => void> {
    const name = this.#stream;
    const client = await RawClient.connect(this.#node.url);
    const [created] = await client.request(
      `$JS.API.STREAM.CREATE.${name}`,
      JSON.stringify({ name, allow_direct: true }),
    );
    assert.doesNotMatch(created!.payload, /"error"/);
    const publish = (): void => {
      const id = `acks.${name}.${this.#sent++}`;
      // All messages share the padding, so those in flight cost the test no memory.
      client.send(`PUB ${name} ${id} ${id.length + this.#padding.length}\r\n${id}`);
      client.send(this.#padding);
      client.send('\r\n');
    };
    client.listen(`acks.${name}.*`, ({ subject, payload }) => {
      const { seq = 0 } = JSON.parse(payload || '{}') as { seq?: number };
      if (seq > 0) this.acknowledged.set(subject, seq);
      publish();
    });
    return (inFlight) => {
      for (let sent = 0; sent < inFlight; sent++) publish();
    };
  }

  /** Checks that each acknowledged message is at its sequence, with its bytes. */
  async check(): Promise<void> {
    const client = await RawClient.connect(this.#node.url);
    for (const [id, seq] of this.acknowledged) {
      const [stored] = await client.request(`$JS.API.DIRECT.GET.${this.#stream}`, JSON.stringify({ seq }));
      const expected = Buffer.concat([Buffer.from(id), this.#padding]);
      assert.ok(stored?.bytes.equals(expected), `${id} is not at sequence ${seq}: ${stored?.headers}`);
    }
    client.close();
  }
}

async function startWriting(writers: readonly Writer[], inFlight: number): Promise<void> {
  for (const start of await Promise.all(writers.map((writer) => writer.connect()))) start(inFlight);
}

const acksOf = (writers: readonly Writer[]): number => writers.reduce((sum, each) => sum + each.acknowledged.size, 0);

/** `rename`: the file appears or disappears. `change`: it is written. */
const INDEX_CHANGES = [
  ['load', /^rename \d+\.log$/],
  ['start', /^rename \d+\.log$/],
  ['load', /^change MANIFEST/],
  ['start', /^rename MANIFEST/],
  ['start', /^rename CURRENT$/],
] as const;

/** Stops the node's process as soon as the kernel reports such a change in LevelDB's folder. */
async function freezeAfter(node: ServerProcess, change: RegExp): Promise<void> {
  const paths = readdirSync(node.storeDir, { recursive: true, encoding: 'utf8' });
  const watcher = watch(join(node.storeDir, dirname(paths.find((path) => path.endsWith('db/CURRENT'))!)));
  const changed = new Promise<void>((resolve) => {
    watcher.on('change', (kind, file) => {
      if (change.test(`${kind} ${String(file)}`)) resolve();
    });
  });
  try {
    await within(`${change} in the index`, changed);
    process.kill(node.pid!, 'SIGSTOP');
  } finally {
    watcher.close();
  }
}

test('a power cut right after LevelDB has changed its log, MANIFEST or CURRENT loses nothing', async (t) => {
  const volumes = await Volumes.create(['n1']).catch(() => undefined);
  if (volumes === undefined) {
    t.skip('needs root, to mount a file system that can lose power');
    return;
  }
  t.after(() => volumes.remove());
  // LevelDB's write buffer fills soonest with little memory, and with entries just small enough to be stored in it.
  const env = { MILLRACE_MEMORY_LIMIT: String(256 * MIB) };
  await withServers({ nodes: 1, storeRoot: volumes.root, env }, async ({ first: node, nodes }) => {
    const writers = Array.from({ length: 32 }, (_, at) => new Writer(node, `S${at}`, Buffer.alloc(800, 'x')));
    for (const [phase, change] of INDEX_CHANGES) {
      const before = acksOf(writers);
      await startWriting(writers, 1);
      await waitFor('new acks', () => acksOf(writers) > before + 100);
      if (phase === 'start') await node.kill('SIGKILL');
      const frozen = freezeAfter(node, change);
      if (phase === 'start') node.start();
      await frozen;
      (await cutPower(nodes, { nodes, volumes }))();
      await node.ready();
    }
    await Promise.all(writers.map((writer) => writer.check()));
  });
});

test('a node with 256 MiB that is killed with 1 GiB in flight restarts within that limit, and loses nothing', async (t) => {
  const cgroups = memoryCgroups(['n1'], 256 * MIB);
  if (cgroups === undefined) {
    t.skip('needs root, to limit the memory of a node');
    return;
  }
  t.after(() => {
    cgroups.remove();
  });
  await withServers({ nodes: 1, binary: cgroups.launcher, onDisk: true }, async ({ first: node }) => {
    const padding = randomBytes(MIB / 2);
    const writers = Array.from({ length: 32 }, (_, at) => new Writer(node, `S${at}`, padding));
    await startWriting(writers, (1024 * MIB) / padding.length / writers.length);
    await waitFor('more stored bytes than memory', () => acksOf(writers) * padding.length > 300 * MIB);
    assert.ok(node.isRunning);
    // Back-pressure keeps the kernel's OOM killer away, so the test sends its signal. The restart has a time limit.
    await crash(node);
    for (const writer of writers) await writer.check();
  });
});
