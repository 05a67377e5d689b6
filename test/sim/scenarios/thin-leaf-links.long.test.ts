/** Tests that mirrors with a backlog fill a leaf link without clogging it. */
import assert from 'node:assert/strict';
import { SECOND_TIER, THIRD_TIER } from '../../harness/seeds.ts';
import { streamInfo } from '../clients/jetstream.ts';
import { createStream, scenario } from '../scenario.ts';
import { HUB, originIn, startEdge } from '../sites.ts';

const PAYLOAD = 'x'.repeat(32_000);
const MESSAGES = 360;

// `slack` multiplies the time that the line needs for the payloads alone.
for (const { mirrors, bytesPerMs, longestAnswerMs, slack, tier } of [
  { mirrors: 3, bytesPerMs: 64, longestAnswerMs: 10_000, slack: 1.1, tier: THIRD_TIER },
  { mirrors: 1, bytesPerMs: 512, longestAnswerMs: 5_000, slack: 1.1, tier: SECOND_TIER },
  { mirrors: 12, bytesPerMs: 64, longestAnswerMs: 60_000, slack: 1.5, tier: THIRD_TIER },
]) {
  const title = `requests pass a line of ${bytesPerMs} kB/s that is filled by the backlog of ${mirrors} mirror(s)`;
  const streams = Array.from({ length: mirrors }, (_, at) => `S${at}`);
  scenario(title, { ...HUB, ...tier, nodes: 1, patienceMs: 200_000, isTestOnly: true }, async (stage) => {
    const { world, operator } = stage;
    const west = startEdge(world, 'west');
    const edge = stage.client('west', { node: west, stays: true });
    await createStream(stage, 'OTHER');
    for (const name of streams) {
      await createStream(stage, name);
      await Promise.all(Array.from({ length: MESSAGES / mirrors }, () => operator.admin.request(name, PAYLOAD)));
    }
    await stage.eventually('the link is up', async () => (await edge.request('OTHER'))?.status === 0);
    world.network.path(world.node('n1').host, west.host).bytesPerMs = bytesPerMs;
    for (const name of streams) await createStream(stage, name, { mirror: originIn('hub', name) }, edge);

    const leastMs = (MESSAGES * PAYLOAD.length) / bytesPerMs;
    const answers = [];
    for (let passedMs = 0; passedMs < slack * leastMs; passedMs += 1000) {
      answers.push(edge.request('OTHER', '', { timeoutMs: longestAnswerMs }));
      await world.sleep(1000);
    }
    for (const name of streams) assert.equal((await streamInfo(edge, name))?.state.messages, MESSAGES / mirrors, name);
    assert.equal((await Promise.all(answers)).filter((answer) => answer === undefined).length, 0);
  });
}

scenario('a mirror gains speed on a fast line via satellite', { ...HUB, nodes: 1, isTestOnly: true }, async (stage) => {
  const { world, operator } = stage;
  const roundTripMs = 800;
  const west = startEdge(world, 'west');
  const edge = stage.client('west', { node: west, stays: true });
  await createStream(stage, 'OTHER');
  await createStream(stage, 'S');
  await Promise.all(Array.from({ length: MESSAGES }, () => operator.admin.request('S', PAYLOAD)));
  await stage.eventually('the link is up', async () => (await edge.request('OTHER'))?.status === 0);
  world.network.path(west.host, world.node('n1').host).extraDelayMs = roundTripMs;
  await createStream(stage, 'S', { mirror: originIn('hub', 'S') }, edge);
  await world.sleep(12 * roundTripMs);
  assert.equal((await streamInfo(edge, 'S'))?.state.messages, MESSAGES);
});
