import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeId } from '../../src/base/brand.ts';
import type { CallHandler } from '../../src/cluster/index.ts';
import { META_GROUP } from '../../src/raft/index.ts';
import { LeaderMigration, type LeaderMigrationParts } from '../../src/leafnode/leader-migration.ts';
import { load } from '../config/fixture.ts';
import { ManualRuntime } from '../harness/manual-runtime.ts';

const NODES = ['n1', 'n2', 'n3'] as NodeId[];
/** The groups that n1 leads. */
const GROUPS = [
  { id: META_GROUP, name: 'catalogue', account: undefined, voters: NODES },
  { id: 11, name: 'replicated', account: 'A', voters: NODES },
  { id: 12, name: 'without n3', account: 'A', voters: NODES.slice(0, 2) },
  { id: 13, name: 'of another account', account: 'B', voters: NODES },
];

/** Returns the transfers of n1 in one review. `unlinkedMs`: for each node, undefined if it has its link. */
async function transfers(migrate: string, unlinkedMs: readonly (number | undefined)[]): Promise<string[]> {
  const remote = `url: "nats://hub", account: A, jetstream_cluster_migrate: ${migrate}`;
  const [options] = load(`accounts { A {} }\nleafnodes { remotes: [{ ${remote} }] }`).options.leafNodes!.remotes;
  const runtime = new ManualRuntime();
  const handlers = new Map<NodeId, CallHandler<'leafAccounts'>>();
  const moved: string[] = [];
  const led = GROUPS.map(({ id, name, voters }) => ({
    id,
    status: { voters, peers: voters.slice(1) },
    transferLeadership: (to: NodeId) => moved.push(`${name} to ${to}`),
  }));
  for (const [i, node] of NODES.entries()) {
    const cluster = {
      node,
      nodes: () => NODES.map((name) => ({ node: name, up: true })),
      host: { groups: () => (i === 0 ? led : []), fitness: { whyUnfit: () => undefined } },
      catalogue: { streamOfGroup: (group: number) => GROUPS.find(({ id }) => id === group) },
      calls: {
        serve: (_call: string, handler: CallHandler<'leafAccounts'>) => handlers.set(node, handler),
        call: (to: NodeId) => handlers.get(to)!({}, node),
      },
    } as unknown as LeaderMigrationParts['cluster'];
    new LeaderMigration({
      cluster,
      runtime,
      remotes: () => [{ options: options!, unlinkedMs: unlinkedMs[i] }],
    }).watch();
  }
  runtime.advance(500);
  await new Promise(setImmediate);
  return moved;
}

test("a node without its link hands the account's streams and the catalogue to a member that has one", async () => {
  assert.deepEqual(await transfers('true', [0, 0, undefined]), ['catalogue to n3', 'replicated to n3']);
});

test('leaders stay if their node is linked, if no node is, or without the option', async () => {
  assert.deepEqual(await transfers('true', [undefined, undefined, undefined]), []);
  assert.deepEqual(await transfers('true', [9_000, 9_000, 9_000]), []);
  assert.deepEqual(await transfers('false', [9_000, undefined, undefined]), []);
});

test('leaders move only after leader_migrate_delay', async () => {
  const delayed = '{ leader_migrate_delay: "5s" }';
  assert.deepEqual(await transfers(delayed, [4_999, undefined, 0]), []);
  assert.equal((await transfers(delayed, [5_000, undefined, 0])).length, 3);
});
