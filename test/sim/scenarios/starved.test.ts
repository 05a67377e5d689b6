/** Tests that nodes which are short of processor time don't take each other for dead. */
import assert from 'node:assert/strict';
import { pathsOf, starve } from '../faults.ts';
import { scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';
import { PublishHistory } from '../workloads/publish-history.ts';

const STARVED_MS = 9000;

function leaderStays(title: string, trouble: (stage: Stage) => Promise<unknown>): void {
  scenario(`no leader is replaced because ${title}`, { nodes: 3, inspected: {} }, async (stage) => {
    const publishes = new PublishHistory(stage, 'BUSY');
    await stage.addStream('BUSY', {});
    const client = stage.client('publisher');
    stage.repeat(client.name, 100, () => Promise.race([publishes.publish(client, 'BUSY'), stage.world.sleep(10)]));
    await stage.world.sleep(500);
    await trouble(stage);
    assert.deepEqual(
      stage.inspector.replicasOf('BUSY').map(({ handle }) => handle.status.term),
      [1, 1, 1],
    );
    assert.ok(publishes.acknowledged().length > 20);
  });
}

leaderStays('all nodes pause for short times', (stage) =>
  Promise.all(stage.world.nodes.map((node) => starve(stage, node, 900, STARVED_MS))),
);

for (const delayMs of [0.2, 4]) {
  leaderStays(`all nodes read their messages more and more slowly (delay: ${delayMs} ms)`, async ({ world }) => {
    const paths = world.nodes.flatMap((node) => pathsOf(world, node));
    world.network.delayMs = delayMs;
    for (let passedMs = 0; passedMs < STARVED_MS; passedMs += 500) {
      for (const path of paths) path.burstMs = Math.min(1200, 100 + passedMs / 5);
      await world.sleep(500);
    }
  });
}
