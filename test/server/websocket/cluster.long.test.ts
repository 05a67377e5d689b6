import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withServers } from '../../harness/server-process.ts';
import { waitFor } from '../../harness/wait-for.ts';
import { connectLine } from '../../rig/raw-client.ts';
import { frame, RawWebSocket } from './raw-websocket.ts';

test('WebSocket clients get the WebSocket addresses of all servers, and other clients the others', async () => {
  const config = 'websocket { listen: "127.0.0.1:-1", no_tls: true }';
  await withServers({ nodes: 2, oneProcess: true, withoutJetStream: 2, config }, async (servers) => {
    const ports: number[] = [];
    for (const node of servers.nodes) {
      ports.push((await node.document<{ websocket: { port: number } }>('/varz')).websocket.port);
    }
    const client = await RawWebSocket.open(ports[0]!);
    client.send(frame(`${connectLine({ protocol: 1 })}PING\r\n`));
    // The other node may join only now: then the client is told once more.
    const urls = await waitFor('the addresses of both', () =>
      [...client.text.matchAll(/"connect_urls":(\[[^\]]+\])/g)]
        .map(([, list]) => JSON.parse(list!) as string[])
        .find(({ length }) => length === ports.length),
    );
    assert.deepEqual(
      urls,
      ports.map((port) => `127.0.0.1:${port}`),
    );
    client.end();
    const { connect_urls: others } = await servers.first.document<{ connect_urls: string[] }>('/varz');
    assert.deepEqual(others.toSorted(), servers.nodes.map(({ port }) => `127.0.0.1:${port}`).toSorted());
  });
});
