/** Tests that work which is admitted before memory runs short, or which outlasts its client, stays bounded. */
import assert from 'node:assert/strict';
import { connect, expectNothingLeft, knock } from '../../mqtt/probe.ts';
import { outcomeOf } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const INSUFFICIENT_RESOURCES = 10_023;
const INSUFFICIENT_MEMORY = 10_028;
const SERVER_BUSY = 0x89;
/** Longer than the nodes need to measure their memory, and to tell each other. */
const NOTICE_MS = 3000;

/** Returns 0, or the code of the error. */
async function call({ operator }: Stage, subject: string, body: object): Promise<number | undefined> {
  const outcome = outcomeOf(
    await operator.admin.request(`$JS.API.${subject}`, JSON.stringify(body), { timeoutMs: 5000 }),
  );
  return outcome.kind === 'done' ? 0 : outcome.kind === 'refused' ? outcome.error?.err_code : undefined;
}

/** Creates or updates a consumer of the stream S. */
function put(stage: Stage, name: string, filters: number, more = {}): Promise<number | undefined> {
  const filter_subjects = Array.from({ length: filters }, (_, at) => `s.${at}.a.b.c.*`);
  const config = { durable_name: name, filter_subjects, ...more };
  return call(stage, `CONSUMER.CREATE.S.${name}`, { stream_name: 'S', config });
}

/** Creates or updates a stream with one replica. */
function putStream(stage: Stage, verb: 'CREATE' | 'UPDATE', name: string, count: number, more = {}) {
  const subjects = Array.from({ length: count }, (_, at) => `${name}.${at}.a.b.*`);
  return call(stage, `STREAM.${verb}.${name}`, { name, subjects, ...more });
}

function slowDisks({ world }: Stage, syncMs: number): void {
  for (const { volume } of world.nodes) volume.syncMs = syncMs;
}

scenario(
  'a burst of large consumers is admitted in parts, so that pressure stops the rest',
  { nodes: 1 },
  async (stage) => {
    await createStream(stage, 'S', { subjects: ['s.>'] });
    slowDisks(stage, 200);
    const burst = Array.from({ length: 40 }, (_, at) => put(stage, `c${at}`, 900));
    await Promise.race(burst);
    stage.world.node('n1').isShortOfMemory = true;
    const codes = await Promise.all(burst);
    const created = codes.filter((code) => code === 0).length;
    assert.ok(created <= 20, `${created} consumers were created`);
    assert.deepEqual(new Set(codes), new Set([0, INSUFFICIENT_RESOURCES]));
    stage.world.node('n1').isShortOfMemory = false;
    await stage.world.sleep(NOTICE_MS);
    assert.equal(await put(stage, 'later', 900), 0);
  },
);

scenario(
  'while a replica is short of memory, a consumer can be tuned and shrunk, but not enlarged',
  { nodes: 3 },
  async (stage) => {
    await createStream(stage, 'S', { subjects: ['s.>'], num_replicas: 3 });
    assert.deepEqual([await put(stage, 'small', 2), await put(stage, 'large', 100)], [0, 0]);
    stage.world.node('n2').isShortOfMemory = true;
    await stage.world.sleep(NOTICE_MS);
    const metadata = { text: 'x'.repeat(50_000) };
    const enlarged = [
      await put(stage, 'small', 100),
      await put(stage, 'large', 101),
      await put(stage, 'small', 2, { metadata }),
    ];
    assert.deepEqual(enlarged, Array(3).fill(INSUFFICIENT_RESOURCES));
    const allowed = [
      await put(stage, 'small', 5),
      await put(stage, 'large', 100, { max_deliver: 10 }),
      await put(stage, 'large', 99),
    ];
    assert.deepEqual(allowed, [0, 0, 0]);
  },
);

scenario(
  'while any node is short of memory, no series of small updates makes a stream large',
  { nodes: 3 },
  async (stage) => {
    assert.deepEqual(
      [await putStream(stage, 'CREATE', 'small', 1), await putStream(stage, 'CREATE', 'large', 100)],
      [0, 0],
    );
    stage.world.node('n2').isShortOfMemory = true;
    await stage.world.sleep(NOTICE_MS);
    const steps = [];
    for (const count of [5, 10, 15, 20]) steps.push(await putStream(stage, 'UPDATE', 'small', count));
    assert.deepEqual(steps, [0, 0, 0, INSUFFICIENT_MEMORY]);
    const enlarged = [
      await putStream(stage, 'UPDATE', 'large', 101),
      await putStream(stage, 'UPDATE', 'small', 1, { metadata: { text: 'x'.repeat(50_000) } }),
      await putStream(stage, 'CREATE', 'other', 100),
    ];
    assert.deepEqual(enlarged, Array(3).fill(INSUFFICIENT_MEMORY));
    const allowed = [
      await putStream(stage, 'UPDATE', 'large', 100, { max_msgs: 1_000_000, allow_direct: true }),
      await putStream(stage, 'UPDATE', 'large', 99),
      await putStream(stage, 'CREATE', 'other', 1),
    ];
    assert.deepEqual(allowed, [0, 0, 0]);
  },
);

scenario(
  'under pressure, devices are refused while the sessions of many that have left are being ended',
  { nodes: 1, mqtt: '' },
  async (stage) => {
    const { world } = stage;
    const visitors = await Promise.all(Array.from({ length: 300 }, (_, at) => connect(stage, `visitor${at}`)));
    world.node('n1').isShortOfMemory = true;
    await world.sleep(NOTICE_MS);
    slowDisks(stage, 200);
    for (const { wire } of visitors) wire.close();
    await world.sleep(20);
    assert.equal(await knock(stage, 'late', { version: 5 }).ended(), SERVER_BUSY);
    await expectNothingLeft(stage);
    await connect(stage, 'late');
  },
);

scenario(
  'a memory stream accepts a rollup that makes room, until the pressure is critical',
  { nodes: 1 },
  async (stage) => {
    const node = stage.world.node('n1');
    const publish = async (subject: string, payload: string, headers = {}): Promise<unknown> => {
      const outcome = outcomeOf(await stage.operator.admin.request(subject, payload, { headers }));
      return outcome.kind === 'refused' ? outcome.error?.err_code : outcome.kind;
    };
    await createStream(stage, 'S', { subjects: ['s.>'], storage: 'memory', allow_rollup_hdrs: true });
    for (const subject of ['s.a', 's.b']) await publish(subject, 'x'.repeat(100));
    node.isShortOfMemory = true;
    await stage.world.sleep(NOTICE_MS);
    assert.equal(await publish('s.c', '', { 'Nats-Rollup': 'sub' }), INSUFFICIENT_RESOURCES);
    assert.equal(await publish('s.a', '', { 'Nats-Rollup': 'sub' }), 'done');
    node.shortageMiB = 1000;
    await stage.world.sleep(NOTICE_MS);
    assert.equal(await publish('s.b', '', { 'Nats-Rollup': 'sub' }), INSUFFICIENT_RESOURCES);
  },
);
