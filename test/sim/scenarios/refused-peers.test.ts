/** Tests that a node that refuses another one tells it why, that both log the reason, and whom a node believes. */
import assert from 'node:assert/strict';
import type { NodeId } from '../../../src/base/brand.ts';
import { LinkFailure } from '../../../src/cluster/link-failures.ts';
import type { Visit } from '../../../src/cluster/transport/endpoint.ts';
import { encodeNodes, type Hello } from '../../../src/cluster/wire/link-frames.ts';
import { describe } from '../../cluster-unit/link-harness.ts';
import { SimulatedEndpoint } from '../machine/simulated-endpoint.ts';
import { scenario } from '../scenario.ts';

const VISITOR = {
  protocol: 4,
  oldestProtocol: 4,
  cluster: '',
  secret: '?',
  from: describe('n9', ''),
  to: '',
  link: undefined,
  session: 0,
};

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

scenario('another program at a route learns no password, and is not believed', { nodes: 2 }, async (stage) => {
  const { world } = stage;
  const node = world.node('n1');
  const reasons = new Set<unknown>();
  node.onLog = (event, { reason }) => event === 'route.failed' && reasons.add(reason);
  const stranger = new SimulatedEndpoint(world.network, world.clients);
  const proofs: Hello[] = [];
  const noteHello = (hello: Hello, { challenge }: Visit): void => {
    assert.doesNotMatch(JSON.stringify(hello), /node:secret/);
    if (hello.proof === undefined) throw new LinkFailure('prove it', { code: 'challenge', challenge });
    proofs.push(hello);
  };
  // It has the first node answer the challenge of a past connection to the second.
  const askOther = (hello: Hello): Promise<unknown> =>
    stranger.greet(`${world.node('n2').host}:6222`, { hello, prove: () => hello }).catch((error: unknown) => error);
  const { challenge } = (await askOther({ ...VISITOR, challenge: 'mine' })) as LinkFailure;
  await stranger.listen('', 7222, {
    greeted(hello, visit) {
      noteHello(hello, { ...visit, challenge });
      if (proofs.length > 1) throw new LinkFailure('go away', { code: 'leftBehind', clusterId: hello.from.metaId });
      return encodeNodes([{ ...hello.from, node: 'n9' as NodeId }]);
    },
    attached: () => assert.fail('the node has taken the stranger for a peer'),
  });
  node.reload((config) => config.replace('routes: [', `routes: ["nats://${world.clients.host}:7222", `));
  await stage.eventually('the node has called twice', () => reasons.has('go away'));
  assert.ok(reasons.has("it has not proven that it knows the cluster's password"));
  assert.match(String(await askOther(proofs[0]!)), /password is wrong/);
  stranger.stop();
  await stage.healthy();
});
