/** Tests the start of a real node whose peer needs seconds to send its subscriptions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from 'nats';
import { Relay } from '../../src/base/platform/relay.ts';
import { PATIENT } from '../harness/patience.ts';
import { executableOf } from '../harness/release-builds.ts';
import { LAST_RELEASE, missingReleases } from '../harness/releases.ts';
import { MILLRACE, type Servers, withServers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';

/** Together these take four seconds to arrive. */
const SUBSCRIPTIONS = 10_000;
const PADDING = 'x'.repeat(200);
const BYTES_PER_SECOND = 500_000;

async function restartBesideService({ nodes }: Servers): Promise<void> {
  const [peer, node] = [nodes[0]!, nodes[1]!];
  await node.kill('SIGTERM');
  const service = await connect({ servers: peer.url });
  try {
    for (let at = 0; at < SUBSCRIPTIONS; at++) service.subscribe(`device.${at}.${PADDING}`, { callback: () => 0 });
    service.subscribe('ask', { callback: (_, request) => void request.respond('answer') });
    await service.flush();
    node.binary = MILLRACE;
    node.start();
    await waitFor('the long wait', async () => (await node.log()).includes('subscriptions.awaited'));
    assert.equal(await node.kill('SIGTERM'), 0, 'the node can be stopped while it waits');
    node.start();
    const client = await waitFor('the node accepting clients', () => connect({ servers: node.url }));
    const answer = await client.request('ask', '', PATIENT).finally(() => client.close());
    assert.equal(answer.string(), 'answer');
  } finally {
    await service.close();
  }
}

test(
  'the first client of a node reaches a service on a peer of the last release',
  { skip: missingReleases() },
  async () => {
    const relays: Relay[] = [];
    const relay = async (_: string, port: number): Promise<number> => {
      const added = await Relay.to(port, { bytesPerSecond: BYTES_PER_SECOND });
      relays.push(added);
      return added.port;
    };
    try {
      const binary = await executableOf(LAST_RELEASE);
      await withServers({ nodes: 2, withoutJetStream: 2, binary, relay }, restartBesideService);
    } finally {
      for (const each of relays) each.close();
    }
  },
);
