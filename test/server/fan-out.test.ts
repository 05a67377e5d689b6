/** Tests runs: their readers get the bytes of single deliveries, and never pay for the time that they wait for the node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { SHORT_WRITE_DEADLINE_MS } from '../../src/base/time-limits.ts';
import { LINGER_MS } from '../../src/server/time-limits.ts';
import { sampleCount } from '../harness/seeds.ts';
import { Random } from '../sim/random.ts';
import { until } from './harness.ts';
import {
  assertAllReleased,
  crowd,
  drained,
  identityOf,
  KIB,
  MIB,
  type Node,
  pass,
  Peer,
  startNode,
} from './held-peers.ts';

const HEADERS = 'NATS/1.0\r\nA: b\r\n\r\n';

// ---- the same bytes --------------------------------------------------------------------------------------------------

const SIDS = ['1', '1', '1', '2', '37', '999', 'a-long-id-of-some-twenty', 'x'.repeat(40)];
const FILTERS = ['a.*', 'a.*', 'a.*', 'a.>', 'a.x', 'b'];
const SUBJECTS = ['a.x', 'a.y', 'a.z', 'b'];
const USERS = ['A', 'A', 'A', 'A', 'A a.y', 'B', 'B', 'B', 'B in.a.z', 'C'];
const SIZES = [0, 3, 130, 130, 1000, 2048, 9000, 40_000];

function subscribe(random: Random, name: string): string {
  const queue = random.chance(0.05) ? 'q ' : '';
  return `SUB ${name.startsWith('B') ? 'in.' : ''}${random.pick(FILTERS)} ${queue}${random.pick(SIDS)}\r\n`;
}

/** Returns the operations of one read, mostly a series of similar messages. */
function operations(random: Random, name: string, hasHeaders: boolean): string {
  const [subject, size] = [random.pick(SUBJECTS), random.pick(SIZES)];
  const operation = (at: number): string => {
    if (random.chance(0.02)) return 'PING\r\n';
    if (random.chance(0.02)) return `UNSUB ${random.pick(SIDS)}${random.pick(['', ' 5', ' 60'])}\r\n`;
    if (random.chance(0.02)) return subscribe(random, name);
    const payload = `${at}`.padEnd(random.chance(0.9) ? size : random.pick(SIZES), random.pick(['-', '+', '=']));
    const address = `${random.chance(0.85) ? subject : random.pick(SUBJECTS)} ${random.chance(0.2) ? `to.${at} ` : ''}`;
    if (!hasHeaders || random.chance(0.7)) return `PUB ${address}${payload.length}\r\n${payload}\r\n`;
    return `HPUB ${address}${HEADERS.length} ${HEADERS.length + payload.length}\r\n${HEADERS}${payload}\r\n`;
  };
  return Array.from({ length: random.integer(1, size > 5000 ? 10 : 80) }, (_, at) => operation(at)).join('');
}

let messagesInRuns = 0;

/** Returns what each connection has received, and what monitoring has counted for it. */
async function play(seed: number, usesRuns: boolean): Promise<{ output: Buffer; counts: unknown }[]> {
  const random = new Random(seed).fork();
  const node = startNode(random.pick([512, 8192]) * MIB);
  const { router } = node.frontEnd;
  const { fanOut } = router.path;
  const add = fanOut.add.bind(fanOut);
  fanOut.add = (plain, ...rest) => {
    const singles = usesRuns ? add(plain, ...rest) : plain;
    if (singles !== plain) messagesInRuns++;
    return singles;
  };
  const renamed = { subject: 'a.>', local: 'in.a.>', localMapping: 'in.a.>', remoteMapping: 'a.>' };
  router.addImport('B', { kind: 'stream', account: 'A', ...renamed });
  const clients = Array.from({ length: random.integer(8, 30) }, () => {
    const [name, headers] = [random.pick(USERS), random.chance(0.8)];
    const options = { name, headers, echo: random.chance(0.7), isEncrypted: random.chance(0.2) };
    const peer = new Peer(node, subscribe(random, name), options);
    peer.chunks = [];
    return { peer, name, headers };
  });
  for (let step = 0; step < 25; step++) {
    await nextTurn();
    const { peer, name, headers } = random.pick(clients);
    peer.send(operations(random, name, headers));
    // All this happens while the run of the last read is still open.
    const other = random.pick(clients);
    if (random.chance(0.3)) other.peer.send(operations(random, other.name, other.headers));
    if (random.chance(0.1))
      other.peer.connection.changeIdentity(identityOf(`${other.name[0]!} ${random.pick(SUBJECTS)}`));
    if (random.chance(0.03)) other.peer.connection.close('Kicked', 'the end');
    for (let left = random.pick([0, 0, 8]); left > 0; left--)
      router.publish('A', { subject: 'a.x', payload: Buffer.from('from the server') });
    random.pick(clients).peer.hold(random.chance(0.6));
  }
  for (const { peer } of clients) peer.hold(false);
  await nextTurn();
  await drained(clients.map(({ peer }) => peer));
  const results = clients.map(({ peer: { chunks, connection } }) => ({
    output: Buffer.concat(chunks!),
    counts: [{ ...connection.traffic }, connection.subscriptionReports()],
  }));
  await assertAllReleased(node);
  return results;
}

test('with any mix of clients and operations, each connection gets the bytes that single deliveries would give it', async () => {
  const first = Number(process.env['FROM'] ?? 1);
  for (let seed = first; seed < first + sampleCount(40); seed++) {
    const [inRuns, singly] = [await play(seed, true), await play(seed, false)];
    for (const [at, { output, counts }] of singly.entries()) {
      assert.ok(inRuns[at]!.output.equals(output), `FROM=${seed}: connection ${at} got other bytes`);
      assert.deepEqual(inRuns[at]!.counts, counts, `FROM=${seed}`);
    }
  }
  assert.ok(messagesInRuns > 500);
});

// ---- turns and memory ------------------------------------------------------------------------------------------------

const PAYLOAD = Buffer.alloc(KIB, 'x');
const MESSAGE_BYTES = 'MSG wide 1 1024\r\n\r\n'.length + KIB;

/** Publishes as another node's link does: as fast as the meter allows, with a turn after each read. */
async function flood({ frontEnd: { router }, runtime }: Node, count: number, subject = 'wide'): Promise<void> {
  const meter = router.newTurnMeter();
  for (let sent = 0; sent < count;) {
    runtime.advance(1);
    for (let inTurn = 0; inTurn < 1000 && sent < count && meter.maySend(); inTurn++, sent++)
      router.publish('A', { subject, payload: PAYLOAD });
    await nextTurn();
  }
}

test('a burst for many readers takes its own size in memory, and other clients are served while it is written', async () => {
  const node = startNode(1024 * MIB);
  const readers = await crowd(node, 100, 'wide', 9);
  const [bystander] = await crowd(node, 1, 'other');
  await flood(node, 2000);
  assert.ok(node.budget.shares.output.heldBytes < 4 * MIB);
  bystander!.send('PING\r\n');
  await until('the PONG', () => bystander!.bytes > 0);
  assert.ok(readers.every(({ bytes }) => bytes < 500 * KIB));
  await drained(readers);
  assert.ok(readers.every(({ bytes }) => bytes === 2000 * MESSAGE_BYTES));
  await assertAllReleased(node);
});

test('readers that keep up get a long burst, although they wait for their turns with little memory', async () => {
  const node = startNode(64 * MIB);
  const readers = await crowd(node, 50, 'wide', 2);
  await flood(node, 4000);
  await drained(readers);
  assert.ok(readers.every(({ bytes, connection }) => bytes === 4000 * MESSAGE_BYTES && !connection.closed));
  await assertAllReleased(node);
});

test('with a low max_pending, readers that keep up still share a burst, and get all of it', async () => {
  const node = startNode(1024 * MIB, { maxPending: 200 * KIB });
  const readers = await crowd(node, 50, 'wide', 2);
  await flood(node, 1000);
  assert.ok(node.budget.shares.output.sharedBacklogBytes > 10 * MIB);
  await flood(node, 14_000);
  await drained(readers);
  assert.ok(readers.every(({ bytes }) => bytes === 15_000 * MESSAGE_BYTES));
  await assertAllReleased(node);
});

test('a crowd that pauses far behind is charged only for the pages that it shares, and stays connected', async () => {
  const node = startNode(1024 * MIB);
  const readers = await crowd(node, 50);
  for (const reader of readers) reader.hold(true);
  for (let second = 0; second < 4; second++) {
    await flood(node, 5000);
    await pass(node, 1000);
  }
  assert.ok(node.budget.shares.output.heldBytes < 1.2 * 20_000 * MESSAGE_BYTES);
  for (const reader of readers) reader.hold(false);
  await drained(readers);
  assert.ok(readers.every(({ bytes }) => bytes === 20_000 * MESSAGE_BYTES + 'PING\r\n'.length));
  await assertAllReleased(node);
});

test('neither the write deadline nor PINGs close a reader that waits for its turn', async () => {
  const node = startNode(1024 * MIB, { writeDeadlineMs: 100, pingIntervalMs: 100, pingMax: 1 });
  const readers = await crowd(node, 100);
  for (const reader of readers) reader.send('PING\r\n');
  await flood(node, 2000);
  for (let turn = 0; turn < 40; turn++) await pass(node, 100);
  assert.ok(readers.every(({ connection }) => connection.pendingBytes > 0 && !connection.closed));
  await assertAllReleased(node);
});

test('a server that stops writes the rest of a burst first', async () => {
  const node = startNode(1024 * MIB);
  const readers = await crowd(node, 50);
  await flood(node, 1000);
  const stop = { hasEnded: false };
  void node.frontEnd.close().then(() => (stop.hasEnded = true));
  while (!stop.hasEnded) await pass(node, LINGER_MS / 3);
  assert.ok(readers.every(({ bytes }) => bytes === 1000 * MESSAGE_BYTES));
});

test('a stalled reader keeps no pages alive for the few messages that it shares with others', async () => {
  const node = startNode(1024 * MIB);
  const readers = await crowd(node, 4, '*');
  const [stalled] = await crowd(node, 1, 'rare');
  stalled!.hold(true);
  for (let round = 0; round < 30; round++) {
    await flood(node, 6, 'rare');
    await flood(node, 200);
  }
  await drained(readers);
  assert.ok(node.budget.shares.output.heldBytes < 3 * stalled!.connection.pendingBytes);
  await assertAllReleased(node);
});

test('a large message is not copied for each of many accounts that import it', async () => {
  const node = startNode(1024 * MIB);
  const { router } = node.frontEnd;
  const same = { subject: 'wide', local: 'wide', localMapping: 'wide', remoteMapping: 'wide' };
  const readers = Array.from({ length: 240 }, (_, at) => {
    if (at < 60) router.addImport(`T${at}`, { kind: 'stream', account: 'A', ...same });
    return new Peer(node, 'SUB wide 1\r\n', { name: `T${at % 60}` });
  });
  await nextTurn();
  for (const reader of readers) reader.hold(true);
  for (let left = 10; left > 0; left--) router.publish('A', { subject: 'wide', payload: Buffer.alloc(30 * KIB) });
  await nextTurn();
  assert.ok(readers.every(({ connection }) => connection.pendingBytes > 300 * KIB));
  assert.ok(node.budget.shares.output.heldBytes < 8 * MIB);
  await assertAllReleased(node);
});

for (const count of [2, 8]) {
  test(`${count} readers that pause share the large messages of a client, and stay connected`, async () => {
    const node = startNode(256 * MIB);
    const readers = await crowd(node, count);
    const [sender] = await crowd(node, 1, 'other');
    for (const reader of readers) reader.hold(true);
    const message = `PUB wide 100000\r\n${'x'.repeat(100_000)}\r\n`;
    for (let left = 50; left > 0; left--) {
      sender!.send(message.slice(0, 64 * KIB));
      sender!.send(message.slice(64 * KIB));
      await nextTurn();
    }
    assert.ok(readers.every(({ connection }) => connection.pendingBytes > 50 * 100_000));
    assert.ok(node.budget.shares.output.heldBytes < 6 * MIB);
    await assertAllReleased(node);
  });
}

test('crowds that read nothing stay within the share, and are closed before a crowd that reads', async () => {
  const node = startNode(32 * MIB);
  const { output } = node.budget.shares;
  const fast = await crowd(node, 8);
  const stalled: Peer[] = [];
  for (let at = 0; at < 12; at++) {
    const some = await crowd(node, 5, `stalled${at}`, 5);
    for (const peer of some) peer.hold(true);
    stalled.push(...some);
    await Promise.all([flood(node, 400), flood(node, 400, `stalled${at}`)]);
    assert.ok(output.heldBytes <= 1.5 * output.fullBytes);
  }
  await drained(fast);
  assert.ok(fast.every(({ bytes }) => bytes === 12 * 400 * MESSAGE_BYTES));
  assert.ok(stalled.some(({ connection }) => connection.closeReason === 'Slow Consumer (Pending Bytes)'));
  await assertAllReleased(node);
});

test('a reader that falls behind a publisher of its own node stalls that in time', async () => {
  const node = startNode(1024 * MIB, { maxPending: 200 * KIB });
  const readers = await crowd(node, 5);
  const [sender] = await crowd(node, 1, 'other');
  readers[0]!.hold(true);
  sender!.send(`PUB wide 1024\r\n${PAYLOAD.toString()}\r\n`.repeat(1000));
  await nextTurn();
  assert.ok(!readers[0]!.connection.closed && sender!.connection.report().stalls === 1);
  await assertAllReleased(node);
});

test('while the share is used up, a link does not wait for readers, and those that take nothing are soon closed', async () => {
  const node = startNode(256 * MIB);
  const { output } = node.budget.shares;
  const readers = await crowd(node, 50);
  for (const reader of readers) reader.hold(true);
  await flood(node, 3000);
  output.charge(output.fullBytes);
  const meter = node.frontEnd.router.newTurnMeter();
  for (const reader of readers) reader.takeWrite();
  await pass(node, 1);
  assert.equal(meter.maySend(), true);
  await pass(node, 0.9 * SHORT_WRITE_DEADLINE_MS);
  assert.ok(readers.every(({ connection }) => !connection.closed));
  await pass(node, SHORT_WRITE_DEADLINE_MS);
  assert.ok(readers.every(({ connection }) => connection.closed));
  output.release(output.fullBytes);
  await assertAllReleased(node);
});

for (const size of [2, 100, 1024]) {
  test(`messages of ${size} bytes behind a burst take no memory for each reader, whoever gets others in between`, async () => {
    const node = startNode(256 * MIB);
    const readers = await crowd(node, 100, 'wide', 3);
    await crowd(node, 5, 'near');
    for (const reader of readers) reader.hold(true);
    readers[1]!.chunks = [];
    await flood(node, 3000);
    const { output } = node.budget.shares;
    for (let turn = 0; turn < 50; turn++) await nextTurn();
    const [beforeBytes, payload] = [output.heldBytes, PAYLOAD.subarray(0, size)];
    for (let pair = 0; pair < 1000; pair++) {
      for (const subject of ['near', 'wide']) node.frontEnd.router.publish('A', { subject, payload });
      await nextTurn();
    }
    assert.ok(output.heldBytes - beforeBytes < 1000 * size + MIB / 2, `grew ${output.heldBytes - beforeBytes}`);
    for (const reader of readers) reader.hold(false);
    await drained(readers);
    const sent = (bytes: Buffer): string => `MSG wide 2 ${bytes.length}\r\n${bytes.toString()}\r\n`;
    assert.ok(Buffer.concat(readers[1]!.chunks).toString() === sent(PAYLOAD).repeat(3000) + sent(payload).repeat(1000));
    await assertAllReleased(node);
  });
}

for (const size of [20, 200]) {
  test(`one reader that is behind holds no page for each message of ${size} bytes whose receivers vary`, async () => {
    const node = startNode(256 * MIB);
    const [slow] = await crowd(node, 1);
    const members = Array.from({ length: 6 }, () => new Peer(node, 'SUB wide 1\r\n', { echo: false }));
    await nextTurn();
    slow!.hold(true);
    await flood(node, 3000);
    await drained(members);
    const { output } = node.budget.shares;
    const beforeBytes = output.heldBytes;
    for (let sent = 0; sent < 1000; sent++) {
      members[sent % members.length]!.send(`PUB wide ${size}\r\n${'x'.repeat(size)}\r\n`);
      await nextTurn();
    }
    assert.ok(output.heldBytes - beforeBytes < MIB / 2);
    await assertAllReleased(node);
  });
}

test('one reader that is far behind the others takes no more memory than its backlog', async () => {
  const node = startNode(256 * MIB);
  const [slow, ...others] = await crowd(node, 6);
  slow!.hold(true);
  slow!.chunks = [];
  for (let part = 0; part < 400; part++) {
    await flood(node, 35);
    await drained(others);
  }
  assert.ok(node.budget.shares.output.heldBytes < 1.1 * 14_000 * MESSAGE_BYTES);
  slow!.hold(false);
  await drained([slow!]);
  assert.ok(Buffer.concat(slow!.chunks).toString() === `MSG wide 1 1024\r\n${PAYLOAD.toString()}\r\n`.repeat(14_000));
  await assertAllReleased(node);
});

/** Returns 100 readers of `wide` and `other` that are 3 MiB behind, and take a write only when they are told to. */
async function crowdBehindBurst(node: Node): Promise<Peer[]> {
  const readers = await crowd(node, 100);
  for (const reader of readers) reader.send('SUB other 2\r\n');
  await nextTurn();
  for (const reader of readers) reader.hold(true);
  await flood(node, 3000);
  return readers;
}

const publication = (subject: string): string => `PUB ${subject} 1024\r\n${PAYLOAD.toString()}\r\n`;
const ALTERNATING = (publication('other') + publication('wide')).repeat(1500);

test('a client whose broadcasts follow a burst waits for its readers, whereas other publishers continue', async () => {
  const node = startNode(256 * MIB);
  const publisher = new Peer(node, '');
  await nextTurn();
  // A minute without a PING shows that the publisher can afford to wait.
  await pass(node, 60_000);
  const readers = await crowdBehindBurst(node);
  const [neighbours, neighbour] = [await crowd(node, 5, 'near'), new Peer(node, '')];
  publisher.send(ALTERNATING);
  for (let step = 0; step < 100; step++) {
    if (step % 20 === 0) for (const reader of readers) reader.takeWrite();
    if (step === 20) neighbour.send(publication('near').repeat(100));
    if (step === 30) assert.ok(neighbours.every(({ bytes }) => bytes > 100 * KIB));
    await pass(node, 5);
    assert.ok(!node.budget.shares.output.isUsedUp);
  }
  for (const reader of readers) reader.hold(false);
  while (readers.some(({ bytes, connection }) => !connection.closed && bytes < 6000 * KIB)) await pass(node, 5);
  assert.ok(readers.every(({ connection }) => !connection.closed));
  await assertAllReleased(node);
});

test('many light publishers wait before they overdraw the share together', async () => {
  const node = startNode(256 * MIB);
  const readers = await crowdBehindBurst(node);
  const publishers = Array.from({ length: 200 }, () => new Peer(node, ''));
  await nextTurn();
  for (let step = 0; step < 100; step++) {
    if (step % 50 === 0) for (const reader of readers) reader.takeWrite();
    if (step % 5 === 0)
      for (const [at, each] of publishers.entries()) each.send(publication(at % 2 === 0 ? 'other' : 'wide'));
    await pass(node, 5);
    assert.ok(readers.every(({ connection }) => !connection.closed));
  }
  await assertAllReleased(node);
});

test('a client waits no longer than the write deadline for a crowd that has stopped reading', async () => {
  const node = startNode(256 * MIB, { writeDeadlineMs: 4000 });
  const readers = await crowdBehindBurst(node);
  const publisher = new Peer(node, '');
  await nextTurn();
  publisher.chunks = [];
  publisher.send(`${ALTERNATING}PING\r\n`);
  for (let ms = 0; ms < 5500; ms += 25) await pass(node, 25);
  assert.ok(readers.every(({ connection }) => connection.closed));
  assert.match(Buffer.concat(publisher.chunks).toString(), /PONG/);
  await assertAllReleased(node);
});

test('while the share is used up, a crowd that has stopped reading is closed, but not the one reader that continues', async () => {
  const node = startNode(256 * MIB);
  const { output } = node.budget.shares;
  const readers = await crowd(node, 300);
  for (const reader of readers) reader.hold(true);
  await flood(node, 5000);
  output.charge(output.fullBytes);
  for (let step = 0; step < 4; step++) {
    readers[0]!.takeWrite();
    await pass(node, 0.4 * SHORT_WRITE_DEADLINE_MS);
  }
  assert.ok(readers.slice(1).every(({ connection }) => connection.closed));
  assert.ok(!readers[0]!.connection.closed);
  output.release(output.fullBytes);
  await assertAllReleased(node);
});

test('messages on alternating subjects behind a large burst close no reader, and arrive in order', async () => {
  const node = startNode(256 * MIB);
  const readers = await crowd(node, 100);
  for (const reader of readers) reader.send('SUB other 2\r\n');
  await nextTurn();
  for (const reader of readers) reader.hold(true);
  readers[0]!.chunks = [];
  await flood(node, 3000);
  for (let pair = 0; pair < 250; pair++) for (const subject of ['other', 'wide']) await flood(node, 1, subject);
  assert.ok(!node.budget.shares.output.isUsedUp && readers.every(({ connection }) => !connection.closed));
  for (const reader of readers) reader.hold(false);
  await drained(readers);
  const [wide, other] = ['wide 1', 'other 2'].map((to) => `MSG ${to} 1024\r\n${PAYLOAD.toString()}\r\n`);
  assert.ok(Buffer.concat(readers[0]!.chunks).toString() === wide!.repeat(3000) + (other! + wide!).repeat(250));
  await assertAllReleased(node);
});
