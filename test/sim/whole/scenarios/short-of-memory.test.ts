/** Tests that work which is admitted before memory runs short, or which outlasts its client, stays bounded. */
import assert from 'node:assert/strict';
import { connect, expectNothingLeft, knock } from '../../../mqtt/probe.ts';
import { outcomeOf } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const INSUFFICIENT_RESOURCES = 10_023;
const SERVER_BUSY = 0x89;
/** Longer than the nodes need to measure their memory, and to tell each other. */
const NOTICE_MS = 3000;

/** Creates or updates a consumer of the stream S. Returns 0, or the code of the error. */
async function put(stage: Stage, name: string, filters: number, more = {}): Promise<number | undefined> {
  const filter_subjects = Array.from({ length: filters }, (_, at) => `s.${at}.a.b.c.*`);
  const body = JSON.stringify({ stream_name: 'S', config: { durable_name: name, filter_subjects, ...more } });
  const outcome = outcomeOf(
    await stage.operator.admin.request(`$JS.API.CONSUMER.CREATE.S.${name}`, body, { timeoutMs: 5000 }),
  );
  return outcome.kind === 'done' ? 0 : outcome.kind === 'refused' ? outcome.error?.err_code : undefined;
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
