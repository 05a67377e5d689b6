/**
 * The kinds of crowds: groups of clients that put nodes under memory pressure. Each makes only requests that a server's
 * default limits allow.
 */
import { randomBytes } from 'node:crypto';
import { constants, deflateRawSync } from 'node:zlib';
import { generate } from 'mqtt-packet';
import type { Random } from '../../sim/random.ts';
import { frame } from '../../server/websocket/raw-websocket.ts';
import { CREATED_PREFIX, FILE_STREAMS, LARGE_BYTES, MEMORY_STREAMS, STOCK_MESSAGES } from '../loads/stocked-streams.ts';
import { connectLine } from '../raw-client.ts';
import { type ClientPlan, type Crowd, type Output, type Pace } from './crowd.ts';

const KIB = 1024;
const NOISE = randomBytes(LARGE_BYTES);
const PACES: readonly Pace[] = ['fast', 'slow', 'never'];
const UPGRADE =
  'GET / HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n' +
  'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Extensions: permessage-deflate\r\n\r\n';
/** The first reserved bit marks a WebSocket message as compressed. */
const COMPRESSED = 0x40;
const NO_FLAGS = { dup: false, retain: false };

export interface Stage {
  readonly crowd: Crowd;
  readonly random: Random;
  /** Return a port of any node. */
  readonly port: () => number;
  readonly webSocketPort: () => number;
  readonly mqttPort: () => number;
  /** Returns a name that no other call returns. */
  readonly name: () => string;
}

function publish(subject: string, reply: string, payload: string | Buffer, header?: string): (string | Buffer)[] {
  const bytes = Buffer.byteLength(payload);
  if (header === undefined) return [`PUB ${subject} ${reply} ${bytes}\r\n`, payload, '\r\n'];
  const block = `NATS/1.0\r\n${header}\r\n\r\n`;
  return [`HPUB ${subject} ${reply} ${block.length} ${block.length + bytes}\r\n${block}`, payload, '\r\n'];
}

function call(path: string, reply: string, body: object): string {
  return publish(`$JS.API.${path}`, reply, JSON.stringify(body)).join('');
}

function times<T>(count: number, make: (at: number) => T): T[] {
  return Array.from({ length: count }, (_, at) => make(at));
}

/** Adds `count` clients, each with an inbox of its own. */
function clients(
  { crowd, port, name }: Stage,
  { count, reads = 'fast' }: { readonly count: number; readonly reads?: Pace },
  next: (inbox: string, count: number) => Output | undefined,
): void {
  times(count, () => {
    const inbox = name();
    crowd.add({ port: port(), reads, first: `SUB ${inbox} 1\r\n`, next: (sent) => next(inbox, sent) });
  });
}

function payloadOf(random: Random): Buffer {
  return NOISE.subarray(0, random.pick([12 * KIB, 60 * KIB, 500 * KIB, LARGE_BYTES]));
}

function compressed(text: Buffer): Buffer {
  const message = deflateRawSync(text, { finishFlush: constants.Z_SYNC_FLUSH }).subarray(0, -4);
  return frame(message, { reserved: COMPRESSED });
}

function device({ crowd, mqttPort, name }: Stage, plan: Omit<ClientPlan, 'port' | 'greeting'>): void {
  crowd.add({ ...plan, port: mqttPort(), greeting: generate({ cmd: 'connect', clientId: name(), keepalive: 20 }) });
}

function subscribeTo(topics: readonly string[], qos: 0 | 1): Buffer {
  return generate({ cmd: 'subscribe', messageId: 1, subscriptions: topics.map((topic) => ({ topic, qos })) });
}

export const CROWDS: Readonly<Record<string, (stage: Stage) => void>> = {
  largePublishes(stage) {
    const { random } = stage;
    const payload = payloadOf(random);
    clients(stage, { count: random.pick([1, 20, 300]) }, (inbox) =>
      publish(`file.${random.below(FILE_STREAMS)}`, inbox, payload),
    );
  },

  smallPublishes(stage) {
    const { random } = stage;
    const burst = (inbox: string) =>
      times(200, () => publish(`file.${random.below(FILE_STREAMS)}`, inbox, 'small').join(''));
    clients(stage, { count: random.pick([1, 50, 500]), reads: random.pick(PACES) }, (inbox) => burst(inbox).join(''));
  },

  memoryStreams(stage) {
    const { random } = stage;
    const payload = random.chance(0.3) ? NOISE.subarray(0, 900) : payloadOf(random);
    clients(stage, { count: 8 }, (inbox) =>
      times(8, () => publish(`memory.${random.below(MEMORY_STREAMS)}`, inbox, payload)).flat(),
    );
  },

  newSubjectsAndIds(stage) {
    const padding = 'x'.repeat(stage.random.pick([20, 3500]));
    const one = (inbox: string, id: string) =>
      publish(`keys.${id}${padding}`, inbox, '', `Nats-Msg-Id: ${id}${padding}`).join('');
    clients(stage, { count: 4 }, (inbox) => times(100, () => one(inbox, stage.name())).join(''));
  },

  atomicBatches(stage) {
    const { random } = stage;
    const [length, payload] = [random.pick([3, 60]), payloadOf(random)];
    clients(stage, { count: 30 }, (inbox, sent) => {
      const [id, seq] = [Math.floor(sent / length), (sent % length) + 1];
      const commit = seq === length ? '\r\nNats-Batch-Commit: 1' : '';
      return publish('atomic', inbox, payload, `Nats-Batch-Id: ${inbox}-${id}\r\nNats-Batch-Sequence: ${seq}${commit}`);
    });
  },

  unfinishedMessages({ crowd, port, random }) {
    const part = NOISE.subarray(0, random.pick([KIB, 900 * KIB]));
    times(400, () => {
      crowd.add({ port: port(), first: [`PUB nowhere ${LARGE_BYTES}\r\n`, part] });
    });
  },

  gets(stage) {
    const { random } = stage;
    const seq = () => 1 + random.below(STOCK_MESSAGES);
    const get = random.pick([
      (inbox: string) => call('DIRECT.GET.STOCK', inbox, { seq: 1, batch: 500 }),
      (inbox: string) => call('DIRECT.GET.STOCK', inbox, { seq: seq() }),
      (inbox: string) => call('STREAM.MSG.GET.STOCK', inbox, { seq: seq() }),
      (inbox: string) => call('STREAM.INFO.KEYS', inbox, { subjects_filter: '>' }),
      (inbox: string) => call('STREAM.LIST', inbox, {}),
    ]);
    const plan = { count: random.pick([1, 30, 200]), reads: random.pick(PACES) };
    clients(stage, plan, (inbox, sent) => (sent < 5 ? times(200, () => get(inbox)).join('') : undefined));
  },

  consumers(stage) {
    const { random } = stage;
    const plan = { count: random.pick([5, 200]), reads: random.pick(PACES) };
    clients(stage, plan, (inbox, sent) => {
      const config = { deliver_subject: inbox, ack_policy: 'none', inactive_threshold: 1e9 };
      return sent > 0 ? undefined : call('CONSUMER.CREATE.STOCK', inbox, { stream_name: 'STOCK', config });
    });
  },

  /** Each consumer is created small, and then given its filters. */
  growingConsumers(stage) {
    const filters = stage.random.pick([1, 900]);
    clients(stage, { count: 50 }, (inbox, sent) => {
      if (sent >= 200) return undefined;
      const name = `${inbox}_${sent % 100}`;
      const subjects = times(sent < 100 ? 1 : filters, (at) => `keys.${name}.${at}.a.*`);
      const config = { name, filter_subjects: subjects, inactive_threshold: 5e9 };
      return call(`CONSUMER.CREATE.KEYS.${name}`, inbox, { stream_name: 'KEYS', config });
    });
  },

  waitingPulls(stage) {
    const name = stage.name();
    const config = { name, deliver_policy: 'new', ack_policy: 'explicit', max_waiting: 1e8, inactive_threshold: 1e9 };
    clients(stage, { count: 4 }, (inbox, sent) => {
      if (sent === 0) return call(`CONSUMER.CREATE.STOCK.${name}`, inbox, { stream_name: 'STOCK', config });
      return call(`CONSUMER.MSG.NEXT.STOCK.${name}`, inbox, { expires: 10e9 }).repeat(500);
    });
  },

  missingAcks(stage) {
    const publishes = publish('file.0', '', 'small').join('').repeat(500);
    clients(stage, { count: 50 }, (inbox, sent) => {
      const acks = { ack_policy: 'explicit', max_ack_pending: -1, ack_wait: 600e9 };
      const config = { ...acks, deliver_subject: inbox, headers_only: true, inactive_threshold: 1e9 };
      return sent > 0 ? publishes : call('CONSUMER.CREATE.FILE0', inbox, { stream_name: 'FILE0', config });
    });
  },

  backups(stage) {
    clients(stage, { count: 50, reads: stage.random.pick(PACES) }, (inbox, sent) => {
      const request = { deliver_subject: inbox, chunk_size: 1024 * KIB, window_size: 32 * 1024 * KIB };
      return sent > 0 ? undefined : call('STREAM.SNAPSHOT.STOCK', inbox, request);
    });
  },

  subscribers(stage) {
    const { crowd, port, random } = stage;
    const [subject, reads] = [stage.name(), random.pick(PACES)];
    const hasGroups = random.chance(0.3);
    times(random.pick([3, 300]), (at) => {
      const group = hasGroups ? ` group${at}` : '';
      crowd.add({ port: port(), reads, first: `SUB ${subject}.${random.chance(0.5) ? '*' : at % 3}${group} 1\r\n` });
    });
    const payload = random.chance(0.3) ? NOISE.subarray(0, 900) : payloadOf(random);
    clients(stage, { count: random.pick([1, 20]) }, (_, sent) => publish(`${subject}.${sent % 3}`, '', payload));
  },

  manyConnections({ crowd, port, name }) {
    times(3000, () => {
      const inbox = name();
      crowd.add({
        port: port(),
        first: [`SUB ${inbox} 1\r\n`, ...publish('file.0', inbox, NOISE.subarray(0, 40 * KIB))],
      });
    });
  },

  manySubscriptions(stage) {
    const tail = '.a'.repeat(stage.random.pick([1, 1900]));
    const subscribe = (sid: string): string => `SUB ${sid}${tail} ${sid}\r\n`;
    clients(stage, { count: 5 }, (_, sent) =>
      sent < 300 ? times(100, () => subscribe(stage.name())).join('') : undefined,
    );
  },

  hugeSubjects(stage) {
    const [count, tokens] = stage.random.pick([
      [1, 250_000],
      [8, 8000],
      [60, 8000],
      [10_000, 0],
      [60_000, 0],
    ] as const);
    clients(stage, { count: 2 }, (inbox, sent) => {
      if (sent >= 8) return undefined;
      const name = `${CREATED_PREFIX}${stage.name()}`;
      const subjects = times(count, (at) => `${name}${at}${'.a'.repeat(tokens)}`);
      const config = { filter_subjects: subjects.map((subject) => `keys.${subject}`), inactive_threshold: 1e9 };
      return sent % 2 === 0
        ? call(`STREAM.CREATE.${name}`, inbox, { name, subjects })
        : call('CONSUMER.CREATE.KEYS', inbox, { stream_name: 'KEYS', config });
    });
  },

  largeRequests(stage) {
    const body = `{"offset":[${'0,'.repeat(LARGE_BYTES / 2 - 10)}0]}`;
    clients(stage, { count: 20 }, (inbox, sent) =>
      sent < 3 ? publish('$JS.API.STREAM.NAMES', inbox, body) : undefined,
    );
  },

  compressedFrames({ crowd, webSocketPort, random }) {
    const zeros = Buffer.alloc(LARGE_BYTES);
    const parts = times(8, () => publish(`file.${random.below(FILE_STREAMS)}`, '', zeros)).flat();
    const message = compressed(Buffer.concat(parts.map((part) => Buffer.from(part))));
    const burst = Buffer.concat(times(60, () => message));
    times(random.pick([1, 60]), () => {
      crowd.add({ port: webSocketPort(), greeting: UPGRADE, first: frame(connectLine()), next: () => burst });
    });
  },

  mqttMessages(stage) {
    const { random } = stage;
    const [topic, reads, qos] = [stage.name(), random.pick(PACES), random.pick([0, 1, 1, 2] as const)];
    const settings = { topic, payload: payloadOf(random), qos, messageId: 1, dup: false, retain: random.chance(0.3) };
    const packet = generate({ cmd: 'publish', ...settings });
    const first = subscribeTo([random.pick([topic, `$share/all/${topic}`])], 1);
    times(random.pick([1, 100, 600]), () => {
      device(stage, { reads, first });
    });
    times(random.pick([1, 20, 200]), () => {
      device(stage, { next: () => packet });
    });
  },

  /** Each device has its messages of QoS 2 held one by one, and releases them together. */
  mqttReleases(stage) {
    const [topic, payload] = [stage.name(), payloadOf(stage.random)];
    const ids = times(stage.random.pick([1, 10]), (at) => at + 1);
    const packets = [
      ...ids.map((messageId) => generate({ cmd: 'publish', topic, payload, qos: 2, messageId, ...NO_FLAGS })),
      Buffer.concat(ids.map((messageId) => generate({ cmd: 'pubrel', messageId }))),
    ];
    times(stage.random.pick([20, 200]), () => {
      device(stage, { next: (sent) => packets[sent % packets.length] });
    });
  },

  /** The devices subscribe to the retained messages again and again, and acknowledge none. */
  mqttRetained(stage) {
    const { random } = stage;
    const [payload, reads, qos] = [payloadOf(random), random.pick(PACES), random.pick([0, 1] as const)];
    const first = times(20, (at) => {
      return generate({ cmd: 'publish', topic: `kept/${at}`, payload, qos: 0, dup: false, retain: true });
    });
    const subscribe = subscribeTo([random.pick(['kept/0', 'kept/#'])], qos);
    device(stage, { first });
    times(random.pick([30, 600]), () => {
      device(stage, { reads, next: (sent) => (sent < 10 ? subscribe : undefined) });
    });
  },

  mqttWills({ crowd, mqttPort, name, random }) {
    const [payload, qos] = [NOISE.subarray(0, random.pick([12, 60]) * KIB), random.pick([0, 1] as const)];
    times(2500, () => {
      const greeting = generate({ cmd: 'connect', clientId: name(), will: { topic: 'will', payload, qos } });
      crowd.add({ port: mqttPort(), greeting });
    });
  },

  mqttAliases({ crowd, mqttPort, name }) {
    const version = { protocolVersion: 5 } as const;
    const first = times(64, (at) => {
      const settings = { topic: `${at}${'a'.repeat(4000)}`, payload: '', properties: { topicAlias: at + 1 } };
      return generate({ cmd: 'publish', qos: 0, ...settings, ...NO_FLAGS }, version);
    });
    times(1000, () => {
      crowd.add({ port: mqttPort(), greeting: generate({ cmd: 'connect', clientId: name(), ...version }), first });
    });
  },

  mqttSessions(stage) {
    const [devices, filters] = stage.random.pick([
      [3000, 2],
      [50, 900],
    ] as const);
    times(devices, () => {
      device(stage, {
        first: subscribeTo(
          times(filters, () => `${stage.name()}/a/b/+`),
          1,
        ),
      });
    });
  },

  /** Each time, the devices resume their sessions, and subscribe with 900 further filters of QoS 0. */
  mqttResumptions({ crowd, mqttPort, name, random }) {
    const fleet = random.below(3);
    times(60, (at) => {
      const greeting = generate({ cmd: 'connect', clientId: `resuming${fleet}-${at}`, clean: false });
      const first = subscribeTo(
        times(900, () => `${name()}/a/b/+`),
        0,
      );
      crowd.add({ port: mqttPort(), greeting, first });
    });
  },

  /** The devices leave without waiting for CONNACK, and their sessions remain to be ended. */
  mqttVisits({ crowd, mqttPort, name }) {
    times(30, () => {
      crowd.visit(mqttPort, () => generate({ cmd: 'connect', clientId: name(), keepalive: 20 }));
    });
  },

  webSocketReaders(stage) {
    const { crowd, random } = stage;
    const [subject, reads] = [stage.name(), random.pick(PACES)];
    times(100, () => {
      crowd.add({
        port: stage.webSocketPort(),
        reads,
        greeting: UPGRADE,
        first: frame(`${connectLine()}SUB ${subject} 1\r\n`),
      });
    });
    clients(stage, { count: 1 }, () => publish(subject, '', NOISE));
  },
};
