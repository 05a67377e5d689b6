/** A cluster of real processes with several accounts and an MQTT broker, and the means of its operator. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { jetstreamManager, type JetStreamManager } from '@nats-io/jetstream';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { connect as connectDevice, type IClientOptions, type MqttClient } from 'mqtt';
import { PATIENT } from '../../harness/patience.ts';
import { startServers, type ServerProcess, type Servers } from '../../harness/server-process.ts';
import { waitFor, within } from '../../harness/wait-for.ts';
import { CommandLine, type Outcome, shellWords } from '../../tool/command-line.ts';

const PASSWORD = 'secret';

const user = (name: string): string => `{ user: ${name}, password: ${PASSWORD} }`;

/** STATS copies work queues of APP. */
const CONFIG = `
lame_duck_grace_period: "1s"
lame_duck_duration: "30s"
system_account: SYS
accounts {
  SYS { users: [${user('admin')}] }
  APP {
    jetstream: enabled
    users: [${user('app')}]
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
}`;

export class Site {
  readonly servers: Servers;
  readonly #connections: NatsConnection[] = [];

  private constructor(servers: Servers) {
    this.servers = servers;
  }

  static async open(binary: string): Promise<Site> {
    return new Site(await startServers({ nodes: 3, binary, config: CONFIG, mqtt: '' }));
  }

  get nodes(): readonly ServerProcess[] {
    return this.servers.nodes;
  }

  async start(...nodes: readonly ServerProcess[]): Promise<void> {
    for (const node of nodes) node.start();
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
