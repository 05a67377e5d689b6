/** A cluster of 0.10.0 whose configuration needs the steps of the upgrade, and the means of its operator. */
import assert from 'node:assert/strict';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { jetstreamManager, type JetStreamManager } from '@nats-io/jetstream';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { connect as connectDevice, type IClientOptions, type MqttClient } from 'mqtt';
import { PATIENT } from '../../harness/patience.ts';
import { MILLRACE, startServers, type ServerProcess, type Servers } from '../../harness/server-process.ts';
import { waitFor, within } from '../../harness/wait-for.ts';
import { CommandLine, type Outcome, shellWords } from '../../tool/command-line.ts';

export const PASSWORD = 'secret';
export const ACK_FLAG = 'feature_flags { js_ack_fc_v2: true }';

const user = (name: string, publish?: string): string =>
  `{ user: ${name}, password: ${PASSWORD}${publish === undefined ? '' : `, permissions: { publish: ${publish} }`} }`;
const EDITS = '["$JS.API.STREAM.UPDATE.>", "$JS.API.CONSUMER.CREATE.>", "$JS.API.STREAM.MSG.DELETE.>"]';

/** STATS copies work queues of APP. SPARE and IMPORTED are empty, and get backups of APP. */
const CONFIG = `
console: actions
lame_duck_grace_period: "1s"
lame_duck_duration: "30s"
system_account: SYS
accounts {
  SYS { users: [${user('admin')}] }
  APP {
    jetstream: enabled
    users: [
      ${user('app')}
      ${user('legacy', '{ allow: [] }')}
      ${user('editor', EDITS)}
      ${user('forgotten', EDITS)}
      ${user('backup', '["$JS.API.>", "$JS.ACK.>", "$JS.FC.>", "$JS.SNAPSHOT.>"]')}
    ]
    exports: [
      { service: "$JS.API.CONSUMER.CREATE.>", response_type: stream }
      { service: "$JS.FC.>" }
      { stream: "to.stats.>" }
    ]
  }
  STATS {
    jetstream: enabled
    users: [${user('stats')}]
    imports: [
      { service: { account: APP, subject: "$JS.API.CONSUMER.CREATE.>" }, to: "APP.API.CONSUMER.CREATE.>" }
      { service: { account: APP, subject: "$JS.FC.>" } }
      { stream: { account: APP, subject: "to.stats.>" } }
    ]
  }
  SPARE { jetstream: enabled, users: [${user('spare')}] }
  IMPORTED { jetstream: enabled, users: [${user('imported')}] }
}`;

export class Site {
  readonly servers: Servers;
  readonly oldBinary: string;
  readonly hasAckFlag: boolean;
  readonly backups: string;
  readonly #connections: NatsConnection[] = [];

  private constructor(servers: Servers, oldBinary: string, hasAckFlag: boolean) {
    this.hasAckFlag = hasAckFlag;
    this.servers = servers;
    this.oldBinary = oldBinary;
    this.backups = join(servers.directory, 'backups');
  }

  /** The nodes have no `store_dir`, so each stores in its own temporary directory. */
  static async open(binary: string, hasAckFlag: boolean): Promise<Site> {
    const config = `${CONFIG}\n${hasAckFlag ? ACK_FLAG : ''}`;
    const servers = await startServers({ nodes: 3, binary, config, jetstream: 'key: ""', mqtt: '' });
    const site = new Site(servers, binary, hasAckFlag);
    await Promise.all(site.nodes.map((node) => node.kill('SIGTERM')));
    await site.edit(/store_dir: .*/, '');
    for (const node of site.nodes) {
      const { HOME, TMPDIR } = site.environmentOf(node);
      for (const directory of [HOME, TMPDIR]) await mkdir(directory);
      await rename(node.storeDir, join(TMPDIR, 'millrace'));
    }
    await site.start(...site.nodes);
    return site;
  }

  get nodes(): readonly ServerProcess[] {
    return this.servers.nodes;
  }

  environmentOf({ storeDir }: ServerProcess) {
    return { HOME: `${storeDir}.home`, TMPDIR: `${storeDir}.tmp`, XDG_STATE_HOME: undefined };
  }

  async start(...nodes: readonly ServerProcess[]): Promise<void> {
    for (const node of nodes) node.start(this.environmentOf(node));
    for (const node of nodes)
      await waitFor(`${node.name} being ready`, async () => (await this.get(node, '/healthz?ready=1')).ok);
  }

  get({ monitorPort }: ServerProcess, path: string, request?: RequestInit): Promise<Response> {
    return fetch(`http://127.0.0.1:${monitorPort}${path}`, request);
  }

  /** Changes the configuration files. `$&` in `replacement` stands for the text that was found. */
  async edit(found: string | RegExp, replacement: string, nodes = this.nodes): Promise<void> {
    for (const { configFile } of nodes) {
      const config = await readFile(configFile, 'utf8');
      assert.notEqual(config.replace(found, replacement), config, `the configuration has ${String(found)}`);
      await writeFile(configFile, config.replace(found, replacement));
    }
  }

  async reload(): Promise<void> {
    for (const node of this.nodes) {
      const { length } = await node.log();
      const { code, stderr } = await this.execute(node.binary, '--signal', `reload=${node.pid}`);
      assert.equal(code, 0, stderr);
      await waitFor(`the reload of ${node.name}`, async () => (await node.log()).includes('Reloaded', length));
    }
  }

  execute(binary: string, ...words: readonly string[]): Promise<Outcome> {
    return new CommandLine(this.servers.urls.join(','), binary).start(words).ended;
  }

  /** Returns the complaints of `-t`, or undefined if it accepts the node's configuration. */
  async complaints({ configFile }: Pick<ServerProcess, 'configFile'>, binary = MILLRACE): Promise<string | undefined> {
    const { code, stdout, stderr } = await this.execute(binary, '-t', '-c', configFile);
    return code === 0 ? undefined : stdout + stderr;
  }

  /** Runs a command of the new version as this user, and returns all that it has printed. */
  async tool(name: string, line: string, expectedCode = 0): Promise<string> {
    const words = [...shellWords(line), '--user', name, '--password', PASSWORD];
    const { code, stdout, stderr } = await new CommandLine(this.servers.urls.join(',')).run(words);
    assert.equal(code, expectedCode, `millrace ${line}\n${stdout}${stderr}`);
    return stdout + stderr;
  }

  /** The connection begins at this node, and moves to another when that stops. */
  async connect(name: string, node = this.servers.first): Promise<NatsConnection> {
    const servers = [...new Set([node.url, ...this.servers.urls])];
    const options = { servers, noRandomize: true, maxReconnectAttempts: -1, reconnectTimeWait: 100, resolve: false };
    const connection = await connect({ ...options, user: name, pass: PASSWORD });
    this.#connections.push(connection);
    return connection;
  }

  async manager(name: string): Promise<JetStreamManager> {
    return jetstreamManager(await this.connect(name), { ...PATIENT, checkAPI: false });
  }

  deviceLogin(username: string): IClientOptions {
    const { mqttPort: port } = this.nodes.find(({ isRunning }) => isRunning)!;
    return { host: '127.0.0.1', port, username, password: PASSWORD };
  }

  /**
   * Lends a device of MQTT 3.1.1 to `use`. With a `clientId`, its session lasts. `received` has the payloads that it gets.
   * Rejects if the connection ends first.
   */
  async withDevice<T>(
    username: string,
    clientId: string | undefined,
    use: (device: MqttClient, received: readonly string[]) => Promise<T>,
  ): Promise<T> {
    const session = clientId === undefined ? {} : { clientId, clean: false };
    const device = connectDevice({ ...this.deviceLogin(username), reconnectPeriod: 0, ...session });
    const received: string[] = [];
    device.on('message', (_, payload) => received.push(String(payload)));
    const outcome = new Promise<T>((resolve, reject) => {
      device.on('connect', () => void use(device, received).then(resolve, reject));
      device.on('error', reject).on('close', () => {
        reject(new Error('the device was disconnected'));
      });
    });
    return within('the work of a device', outcome, 10 * PATIENT.timeout).finally(() => device.end(true));
  }

  /** Leaves an absent session with a subscription of QoS 2. */
  async leaveSession(username: string, clientId: string, topic: string): Promise<void> {
    const subscribe = (device: MqttClient): Promise<unknown> => device.subscribeAsync(topic, { qos: 2 });
    await waitFor(`the session ${clientId}`, () => this.withDevice(username, clientId, subscribe));
  }

  async close(): Promise<void> {
    await Promise.all(this.#connections.map((connection) => connection.close()));
    await this.servers.stop('SIGKILL');
  }
}
