/** Tests that a node that refuses another one tells it why, and that both log the reason. */
import assert from 'node:assert/strict';
import { scenario } from '../scenario.ts';

const EDITS: readonly (readonly [reason: string, from: string, to: string])[] = [
  ["the cluster's user or password is wrong", 'user: node', 'user: stranger'],
  ['this is another cluster: cluster.name differs', 'name: simulated', 'name: other'],
  [
    'the greeting is invalid: an item of server_tags has more than 4096 characters',
    'system_account',
    `server_tags: [${'x'.repeat(5000)}]\nsystem_account`,
  ],
];

scenario(
  'a refused node and the one that refuses it log the same reason',
  { isTestOnly: true, nodes: 2 },
  async (stage) => {
    const [host, guest] = [stage.world.node('n1'), stage.world.node('n2')];
    const lines = new Set<string>();
    for (const node of [host, guest])
      node.onLog = (event, { reason }) => lines.add(`${node.name} ${event} ${String(reason)}`);
    for (const [reason, from, to] of EDITS) {
      guest.kill();
      guest.reload((config) => config.replace(from, to));
      guest.replaceDisk();
      guest.start();
      await stage.eventually(`n2 is told: ${reason}`, () => lines.has(`n2 route.failed ${reason}`));
      assert.ok(lines.has(`n1 peer.refused ${reason}`), reason);
      guest.kill();
      guest.reload((config) => config.replace(to, from));
    }
  },
);
