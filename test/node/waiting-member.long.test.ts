/** The first node of a cluster that starts, and what it reports while the others are missing. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { withProcesses } from '../harness/watched-process.ts';

/** No node listens at the routes, so the cluster does not form. */
const CONFIG = `
server_name: n1
listen: "127.0.0.1:-1"
http: "127.0.0.1:-1"
ports_file_dir: ports
jetstream { store_dir: data }
cluster { name: c1, listen: "127.0.0.1:-1", routes: ["nats://127.0.0.1:1", "nats://127.0.0.1:2", "nats://127.0.0.1:3"] }
`;

interface MetaCluster {
  readonly name: string;
  readonly leader?: string;
  readonly cluster_size: number;
}

test('a node that waits for its cluster reports its cluster port, and a meta group without a leader', () =>
  withProcesses(async (start, directory) => {
    writeFileSync(join(directory, 'server.conf'), CONFIG);
    const server = start('-c', 'server.conf');
    await server.logged('Server is ready');
    const file = join(directory, 'ports', `millrace_${server.pid}.ports`);
    const ports = JSON.parse(readFileSync(file, 'utf8')) as Record<string, string[]>;
    const clusterPort = Number(/^nats:\/\/127\.0\.0\.1:(\d+)$/.exec(ports['cluster']![0]!)?.[1]);
    assert.ok(clusterPort > 0);

    const document = async (name: string): Promise<unknown> =>
      (await fetch(`${ports['monitoring']![0]!}/${name}`)).json();
    const jsz = (await document('jsz')) as { readonly meta_cluster: MetaCluster };
    const varz = (await document('varz')) as {
      readonly cluster: { readonly cluster_port: number };
      readonly jetstream: { readonly meta: MetaCluster };
    };
    assert.equal(varz.cluster.cluster_port, clusterPort);
    for (const meta of [jsz.meta_cluster, varz.jetstream.meta]) {
      assert.deepEqual([meta.name, meta.leader, meta.cluster_size], ['c1', undefined, 3]);
    }
  }));
