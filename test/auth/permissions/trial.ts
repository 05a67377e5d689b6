/**
 * One run of the permission tester, on simulated servers with a leaf node. It takes random steps, and after each one
 * the ledger judges what has arrived.
 */
import assert from 'node:assert/strict';
import type { IConnectPacket } from 'mqtt-packet';
import { connect, knock, LASTING, login, type Probe, type ProbeSettings } from '../../mqtt/probe.ts';
import { Random } from '../../sim/random.ts';
import type { Client } from '../../sim/clients/client.ts';
import { addStream, streamInfo } from '../../sim/clients/jetstream.ts';
import type { History } from '../../sim/history.ts';
import type { ServerNode } from '../../sim/server-node.ts';
import { Stage } from '../../sim/stage.ts';
import { WEBSOCKET_PORT, World } from '../../sim/world.ts';
import {
  accountOf,
  ADMIN,
  EVERYTHING,
  LINK,
  NAMES,
  randomFilter,
  randomTopic,
  randomTrace,
  randomUser,
  SERVICE,
  STREAM,
  subjectOf,
} from './generator.ts';
import { Ledger } from './ledger.ts';
import { type Deed, Users } from './model.ts';
import { DeviceReader, NatsReader, type Reader } from './readers.ts';

const STEPS = 120;
const MOST_READERS = 14;
const LEAF_PORT = 7422;
/** A leaf node links again within this time. */
const RELINK_MS = 4000;
const WILL_DELAY_S = 1;
const LISTENERS = `leafnodes { port: ${LEAF_PORT}, compression: off, no_advertise: true }
  websocket { port: ${WEBSOCKET_PORT}, no_tls: true }`;

export interface TrialResult {
  readonly history: History;
  readonly arrivals: number;
  readonly refusals: number;
}

/** Every third seed has a cluster. */
export async function runTrial(seed: number): Promise<TrialResult> {
  const random = new Random(seed);
  const users = new Users([...NAMES, LINK].map((name) => [name, randomUser(random)])).set(ADMIN, EVERYTHING);
  const nodes = seed % 3 === 0 ? 3 : 1;
  const world = new World({ seed, nodes, mqtt: '', accounts: accountOf(users), settings: LISTENERS });
  const stage = new Stage(world);
  const ledger = new Ledger(stage, users);
  await world.run(() => new Trial(stage, users, ledger).run());
  return { history: world.history, arrivals: ledger.arrivals, refusals: ledger.refusals };
}

class Trial {
  readonly #stage: Stage;
  readonly #random: Random;
  readonly #users: Users;
  readonly #ledger: Ledger;
  readonly #leaf: ServerNode;
  #count = 0;

  constructor(stage: Stage, users: Users, ledger: Ledger) {
    this.#stage = stage;
    this.#random = stage.random;
    this.#users = users;
    this.#ledger = ledger;
    const url = `nats://${LINK}:secret@${stage.world.nodes[0]!.host}:${LEAF_PORT}`;
    const remote = `leafnodes { remotes: [{ url: "${url}", compression: off }] }`;
    this.#leaf = stage.world.addOutsider('leaf', '192.0.2.50', remote);
  }

  async run(): Promise<void> {
    const stage = this.#stage;
    for (const node of [...stage.world.nodes, this.#leaf]) node.start();
    await stage.healthy();
    const admin = new NatsReader(stage, { user: ADMIN, filter: '>', isShared: false }, {});
    this.#ledger.readers.add(admin);
    await stage.eventually('the stream exists', () => addStream(admin.client, STREAM, {}));
    await stage.world.sleep(RELINK_MS);
    const steps = [
      ...Array.from({ length: 3 }, () => [this.#addReader.bind(this), this.#fromDevice.bind(this)]).flat(),
      this.#fromNats.bind(this),
      this.#fromNats.bind(this),
      this.#heldMessage.bind(this),
      this.#will.bind(this),
      this.#request.bind(this),
      this.#awayOrBack.bind(this),
      this.#intrusion.bind(this),
    ];
    for (let step = 0; step < STEPS; step++) {
      await this.#random.pick(steps)();
      await this.#ledger.settle();
    }
    assert.ok((await streamInfo(admin.client, STREAM))?.state !== undefined, 'a device has deleted the stream');
  }

  // ---- messages --------------------------------------------------------------------------------------------------

  /** From a client on TCP or WebSocket, behind the leaf link, or through the broker's service. */
  async #fromNats(): Promise<void> {
    const way = this.#random.pick(['tcp', 'websocket', 'leaf', 'broker'] as const);
    const user = way === 'leaf' ? LINK : this.#user();
    const subject = subjectOf(randomTopic(this.#random));
    const deed = { user, isBrokered: way === 'broker', subject, trace: randomTrace(this.#random) };
    const payload = this.#name(way);
    const client = await this.#client(user, { overWebSocket: way === 'websocket', isBehindLeaf: way === 'leaf' });
    const headers = deed.trace && { [way === 'broker' ? '%4Eats-Trace-Dest' : 'Nats-Trace-Dest']: deed.trace };
    // The leaf node has no permissions of its own, so its readers would hear all.
    if (way === 'leaf') for (const reader of this.#leafReaders()) this.#remove(reader);
    const isPermitted = way === 'leaf' ? this.#users.mayPublish(deed, subject) : this.#users.mayCause(deed);
    this.#ledger.expect(deed, payload, { isPermitted, qos: way === 'broker' ? 1 : 0 });
    client.publish(way === 'broker' ? `$MQTT.pub.${subject}` : subject, payload, {
      headers: { 'Nats-Trace-Hop': 1, ...headers },
    });
    await this.#ledger.settle();
    client.close();
  }

  async #fromDevice(): Promise<void> {
    const { deed, topic, version, properties } = this.#deviceDeed();
    const settings = { qos: this.#random.pick([0, 1, 2] as const), retain: this.#random.chance(0.3) };
    const payload = this.#name('device');
    const device = await this.#device(deed.user, { version });
    this.#ledger.expect(deed, payload, settings);
    await device.publish(topic, payload, { ...settings, properties });
    await device.disconnect();
  }

  /** A message of QoS 2 needs the permission both at its PUBLISH and at its PUBREL. */
  async #heldMessage(): Promise<void> {
    const { deed, topic, version, properties } = this.#deviceDeed();
    const payload = this.#name('held');
    const wasPermitted = this.#users.mayCause(deed);
    const device = await this.#device(deed.user, { version });
    const messageId = device.send(topic, payload, { qos: 2, properties });
    await device.next('pubrec');
    await this.#reload(deed.user);
    this.#ledger.expect(deed, payload, { qos: 2, isPermitted: wasPermitted && this.#users.mayCause(deed) });
    if (!this.#users.has(deed.user)) return;
    device.wire.send({ cmd: 'pubrel', messageId });
    await device.next('pubcomp');
    await device.disconnect();
  }

  /** The reload comes while the device is connected, or during the delay of its will. */
  async #will(): Promise<void> {
    const { deed, topic, version, properties } = this.#deviceDeed();
    if (!this.#users.mayCause(deed)) return;
    const settings = { qos: this.#random.pick([0, 1, 2] as const), retain: this.#random.chance(0.5) };
    const payload = this.#name('will');
    const isDelayed = version === 5 && this.#random.chance(0.5);
    const willDelayInterval = isDelayed ? RELINK_MS / 1000 + WILL_DELAY_S : 0;
    const will: IConnectPacket['will'] = {
      ...settings,
      topic,
      payload: Buffer.from(payload),
      properties: { ...properties, willDelayInterval },
    };
    const device = await this.#device(deed.user, { ...(isDelayed && LASTING), version, will });
    if (isDelayed) device.wire.close();
    await this.#reload(deed.user);
    this.#ledger.expect(deed, payload, settings);
    device.wire.close();
    await this.#stage.world.sleep(2000 * WILL_DELAY_S);
  }

  /** The responder needs the permission for the response topic. With correlation data, the requester's is enough too. */
  async #request(): Promise<void> {
    const [requester, responder] = [this.#user(), this.#random.chance(0.2) ? LINK : this.#user()];
    const responseTopic = randomTopic(this.#random);
    const isCorrelated = this.#random.chance(0.7);
    const payload = this.#name('answer');
    if (responder === LINK) for (const reader of this.#leafReaders()) this.#remove(reader);
    const service = await this.#client(responder, { isBehindLeaf: responder === LINK });
    service.subscribe(SERVICE, ({ reply }) => {
      service.publish(reply, payload);
    });
    const device = await this.#device(requester, { version: 5 });
    await this.#stage.world.sleep(100);
    const deed = { user: responder, isBrokered: false, subject: subjectOf(responseTopic), trace: undefined };
    const isPermitted =
      this.#users.mayCause(deed) || (isCorrelated && this.#users.mayCause({ ...deed, user: requester }));
    this.#ledger.expect(deed, payload, { isPermitted });
    const properties = { responseTopic, ...(isCorrelated && { correlationData: Buffer.of(0, 13, 10, 255) }) };
    await device.publish(SERVICE, '?', { qos: 1, properties });
    await this.#ledger.settle();
    service.close();
    await device.disconnect();
  }

  #deviceDeed() {
    const version = this.#random.pick([4, 5, 5] as const);
    const topic = randomTopic(this.#random);
    const ownSubject = this.#random.chance(0.1) ? '$MQTT.rmsgs.door.open' : undefined;
    const trace = version === 5 ? (ownSubject ?? randomTrace(this.#random)) : undefined;
    const deed: Deed = { user: this.#user(), isBrokered: true, subject: subjectOf(topic), trace };
    // The last two try to name another subject for a held message, and to begin a header of their own.
    const userProperties = {
      ...(trace !== undefined && { 'Nats-Trace-Dest': trace, 'Nats-Trace-Hop': '1' }),
      'Nmqtt-Mapped': 'door.open',
      note: '\r\nNats-Trace-Dest:door.open\r\nNats-Trace-Hop:1',
    };
    return { deed, topic, version, properties: { userProperties } };
  }

  // ---- readers ---------------------------------------------------------------------------------------------------

  async #addReader(): Promise<void> {
    const { readers, retained } = this.#ledger;
    const random = this.#random;
    if (readers.size >= MOST_READERS) this.#remove(random.pick([...readers].slice(1)));
    const way = random.pick(['tcp', 'websocket', 'leaf', 'mqtt', 'mqtt', 'mqtt'] as const);
    const isShared = way !== 'leaf' && random.chance(0.5);
    const user = way === 'leaf' ? LINK : this.#user();
    // Groups have few filters, so that they get several members.
    const settings = { user, isShared, filter: isShared ? random.pick(['*.*', 'door.*']) : randomFilter(random) };
    const isPermitted = this.#users.maySubscribe(user, settings.filter);
    if (way !== 'mqtt') {
      const options = { overWebSocket: way === 'websocket', ...(way === 'leaf' && { node: this.#leaf }) };
      if (isPermitted || way !== 'leaf') readers.add(new NatsReader(this.#stage, settings, options));
      await this.#ledger.settle();
      this.#dropEndedReaders();
      return;
    }
    const reader = new DeviceReader(this.#stage, this.#name(user), settings);
    await reader.connect();
    assert.equal(await reader.subscribe(), isPermitted, `the subscription of ${reader.name}`);
    readers.add(reader);
    if (!isPermitted) this.#remove(reader);
    else if (!isShared) for (const { entry } of retained.values()) this.#ledger.owe(reader, entry);
  }

  async #awayOrBack(): Promise<void> {
    const reader = this.#lastingReader();
    if (reader === undefined) return;
    const { waiting } = this.#ledger;
    const entries = waiting.get(reader);
    if (entries === undefined) {
      waiting.set(reader, []);
      reader.close();
      return;
    }
    waiting.delete(reader);
    for (const entry of entries) this.#ledger.owe(reader, entry);
    await reader.connect();
  }

  /** Another user connects with a reader's client id. It may get the session only if it can read what the owner can. */
  async #intrusion(): Promise<void> {
    const reader = this.#lastingReader();
    if (reader === undefined) return;
    const user = this.#user();
    const at = this.#random.below(this.#stage.world.nodes.length);
    const intruder = knock(this.#stage, reader.name, { ...login(user), at, clean: this.#random.chance(0.3) });
    const { returnCode } = await intruder.next('connack');
    intruder.wire.close();
    if (returnCode !== 0) {
      assert.notEqual(user, reader.user, 'the owner of a session is refused');
      return;
    }
    const { filter } = reader;
    const keeps = (may: (name: string) => boolean): boolean => may(user) || !may(reader.user);
    const isHarmless =
      keeps((name) => this.#users.maySubscribe(name, filter)) &&
      (this.#ledger.waiting.get(reader) ?? []).every(({ subject }) =>
        keeps((name) => this.#users.mayRead(name, filter, subject)),
      );
    assert.ok(isHarmless, `${user} has damaged the session of ${reader.name}`);
    this.#remove(reader);
  }

  #lastingReader(): DeviceReader | undefined {
    const lasting = [...this.#ledger.readers]
      .filter((reader) => reader instanceof DeviceReader)
      .filter(({ isShared }) => !isShared);
    return lasting.length === 0 ? undefined : this.#random.pick(lasting);
  }

  #leafReaders(): Reader[] {
    return [...this.#ledger.readers].filter(({ user }) => user === LINK);
  }

  #remove(reader: Reader): void {
    reader.close();
    this.#ledger.readers.delete(reader);
    this.#ledger.waiting.delete(reader);
  }

  /** A NATS client is told that its subscription has ended. A device's stays, and works again with the permission. */
  #dropEndedReaders(): void {
    for (const reader of this.#ledger.readers) {
      const { user, filter } = reader;
      if (reader instanceof DeviceReader ? !this.#users.has(user) : !this.#users.maySubscribe(user, filter))
        this.#remove(reader);
    }
  }

  // ---- users -----------------------------------------------------------------------------------------------------

  /** Changes or removes the user, and perhaps changes or adds another one. */
  async #reload(user: string): Promise<void> {
    const users = this.#users;
    const other = this.#random.pick([...NAMES, LINK]);
    if (this.#random.chance(0.5)) users.set(other, randomUser(this.#random));
    if (users.size > 4 && this.#random.chance(0.25)) users.delete(user);
    else users.set(user, randomUser(this.#random));
    for (const node of this.#stage.world.nodes)
      node.reload((config) => config.replace(/HOME .*/, () => accountOf(users)));
    await this.#stage.world.sleep(RELINK_MS);
    const { retained } = this.#ledger;
    for (const [subject, { deed }] of retained) if (!users.mayCause(deed)) retained.delete(subject);
    this.#dropEndedReaders();
  }

  #user(): string {
    return this.#random.pick(NAMES.filter((name) => this.#users.has(name)));
  }

  #name(kind: string): string {
    return `${kind}-${++this.#count}`;
  }

  async #client(user: string, { overWebSocket = false, isBehindLeaf = false }): Promise<Client> {
    const client = this.#stage.client('sender', { user, overWebSocket, ...(isBehindLeaf && { node: this.#leaf }) });
    await client.connected();
    return client;
  }

  #device(user: string, settings: ProbeSettings): Promise<Probe> {
    const at = this.#random.below(this.#stage.world.nodes.length);
    return connect(this.#stage, this.#name('sender'), { ...login(user), at, ...settings });
  }
}
