/** Stands for a release of the chart with uploads: its servers, its volume for backups, and the pods of its job. */
import { randomBytes } from 'node:crypto';
import type { TestContext } from 'node:test';
import { jetstreamManager, type JetStreamManager } from '@nats-io/jetstream';
import { connect } from '@nats-io/transport-node';
import { ROOT } from '../../../scripts/manifest-inputs.ts';
import { startServers } from '../../harness/server-process.ts';
import { Checkout } from '../../rig/containers/checkout.ts';
import { BackupPod, newVolume, type PodOptions } from './backup-pod.ts';
import type { ObjectStorage } from './object-storage.ts';

const LOGIN = { user: 'app', pass: 'secret' };
const MANUAL = new Checkout(ROOT);
/** The pod in which the commands run is already there. */
const KUBECTL = 'kubectl() { if [ "$1" = exec ]; then shift 3; "$@"; fi; }';

/** Returns commands of the manual, with a snapshot's ID in place of its example. */
export function documented(page: string, section: string, words: string, id = ''): string {
  return MANUAL.documented(page, section, words).replace('4f2a9c1e', id);
}

export class Installation {
  readonly manager: JetStreamManager;
  volume = newVolume();
  /** Ends the servers, and deletes their data. */
  readonly destroy: () => Promise<void>;
  readonly #env: PodOptions['env'];
  readonly #pods: BackupPod[] = [];

  private constructor(manager: JetStreamManager, env: PodOptions['env'], stop: () => Promise<void>) {
    this.manager = manager;
    this.#env = env;
    let destroyed: Promise<void> | undefined;
    this.destroy = () => (destroyed ??= Promise.all(this.#pods.map((pod) => pod.kill())).then(stop));
  }

  static async start(t: TestContext, storage: ObjectStorage, nodes = 1): Promise<Installation> {
    const config = `authorization { user: ${LOGIN.user}, password: ${LOGIN.pass} }`;
    const servers = await startServers({ nodes, config, oneProcess: nodes > 1 });
    const connection = await connect({ servers: servers.urls, ...LOGIN });
    const env = { ...storage.env, NATS_URL: servers.first.url, NATS_PASSWORD: LOGIN.pass };
    const installation = new Installation(await jetstreamManager(connection, { timeout: 30_000 }), env, async () => {
      await connection.close();
      await servers.stop();
    });
    t.after(installation.destroy);
    return installation;
  }

  /** Starts a pod of the backup job. */
  pod(options: Partial<PodOptions> = {}): BackupPod {
    this.#pods.push(new BackupPod({ volume: this.volume, ...options, env: { ...this.#env, ...options.env } }));
    return this.#pods.at(-1)!;
  }

  /** Runs a script in such a pod. */
  sh(script: string): BackupPod {
    return this.pod({ words: ['sh', '-c', script] });
  }

  /** Follows the manual's commands for a lost cluster that contain `words`. */
  recover(words: string, id?: string): BackupPod {
    return this.sh(`set -e; ${KUBECTL}\n${documented('kubernetes', 'When the whole cluster is gone', words, id)}`);
  }

  /** Creates the stream if it is missing, and adds messages that can't be compressed. */
  async fill(name: string, { messages = 10, bytes = 100, replicas = 1 } = {}): Promise<void> {
    await this.manager.streams.add({ name, subjects: [`${name}.*`], num_replicas: replicas });
    const client = this.manager.jetstream();
    for (let i = 0; i < messages; i++)
      await client.publish(`${name}.${i % 3}`, randomBytes(bytes), { msgID: randomBytes(8).toString('hex') });
  }

  async deleteStreams(): Promise<void> {
    for (const name of await this.manager.streams.names().next()) await this.manager.streams.delete(name);
  }
}
