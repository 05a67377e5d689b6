/**
 * Feeds damaged MQTT packets to the broker's reader. An input must give the same packets and the same failure however
 * it is cut and paused, no exception may escape, and what is read must survive the way to NATS and back.
 */
import assert from 'node:assert/strict';
import { generate, type Packet } from 'mqtt-packet';
import { isValidSubject } from '../../src/base/matching/subjects.ts';
import {
  decodeHeaders,
  encodeHeaders,
  isText,
  type PacketHandler,
  PacketReader,
  parseFilter,
  type PublishView,
  subjectOfTopic,
  topicOfSubject,
} from '../../src/mqtt/core/index.ts';
import { randomNumbers } from './client-inputs.ts';

type Below = (limit: number) => number;

const MAX_PACKET_BYTES = 2000;
const PIECES = [
  'a',
  'é',
  '/',
  '/',
  '.',
  ' ',
  '%',
  '20',
  '0D',
  '*',
  '>',
  '+',
  '#',
  '$share/',
  ':',
  '\r\n',
  'Nats-',
  'Nmqtt-',
];
const BYTES = [0x00, 0x01, 0x02, 0x26, 0x7f, 0x80, 0xc0, 0xed, 0xff];

/** @throws {AssertionError} */
export function fuzzMqtt(seed: number): void {
  const below = randomNumbers(seed);
  const input = damaged(session(below), below);
  const whole = read([input], { pauses: false });
  const cut = below(input.length + 1);
  assert.deepEqual(read([input.subarray(0, cut), input.subarray(cut)], { pauses: true }), whole);
  if (below(8) === 0)
    assert.deepEqual(
      read(
        Array.from(input, (byte) => Buffer.of(byte)),
        { pauses: false },
      ),
      whole,
    );
}

function session(below: Below): Buffer {
  const protocolVersion = below(2) === 0 ? 4 : 5;
  const text = (): string => Array.from({ length: 1 + below(5) }, () => PIECES[below(PIECES.length)]).join('');
  const qos = (): 0 | 1 | 2 => below(3) as 0 | 1 | 2;
  const userProperties = { [text()]: [text(), text()] };
  const properties = {
    userProperties,
    contentType: text(),
    correlationData: Buffer.from(text()),
    messageExpiryInterval: 9,
  };
  const messageId = 1 + below(0xffff);
  const makers: (() => Packet)[] = [
    () => ({
      cmd: 'publish',
      topic: text(),
      payload: text(),
      qos: qos(),
      messageId,
      dup: false,
      retain: true,
      properties,
    }),
    () => ({ cmd: 'publish', topic: text(), payload: 'x'.repeat(below(2200)), qos: 0, dup: false, retain: false }),
    () => ({ cmd: 'subscribe', messageId, subscriptions: [{ topic: text(), qos: qos() }] }),
    () => ({ cmd: 'unsubscribe', messageId, unsubscriptions: [text()] }),
    () => ({ cmd: (['puback', 'pubrec', 'pubrel', 'pubcomp'] as const)[below(4)]!, messageId }),
    () => ({ cmd: 'pingreq' }),
    () => ({ cmd: 'disconnect', properties: { sessionExpiryInterval: 1 } }),
  ];
  const will = { topic: text(), payload: Buffer.from(text()), qos: qos(), properties };
  const packets: Packet[] = [
    { cmd: 'connect', protocolVersion, clientId: text(), username: text(), ...(below(2) === 0 && { will }) },
    ...Array.from({ length: below(6) }, () => makers[below(makers.length)]!()),
  ];
  return Buffer.concat(packets.map((packet) => generate(packet, { protocolVersion })));
}

function damaged(input: Buffer, below: Below): Buffer {
  let result = input;
  for (let left = below(4); left > 0; left--) {
    const at = below(result.length);
    const inserted = [[], [below(256)], [BYTES[below(BYTES.length)]!]][below(3)]!;
    result = Buffer.concat([result.subarray(0, at), Buffer.from(inserted), result.subarray(at + below(2))]);
  }
  return result;
}

/** Each chunk is overwritten after its call, as the buffer of a socket is. */
function read(chunks: readonly Buffer[], { pauses }: { readonly pauses: boolean }): unknown[] {
  const seen: unknown[] = [];
  const state = { isPaused: false, hasRefused: false };
  const note = (...event: unknown[]): true => Boolean(seen.push(event)) as true;
  const handler: PacketHandler = {
    onConnect: note,
    onAck: note,
    onUnsubscribe: note,
    onPing: note,
    onDisconnect: note,
    onFailure: ({ reason, message }) => note(reason, message),
    onSubscribe(id, filters) {
      for (const { filter } of filters) assert.ok(parseFilter(filter)?.subjects.every(isValidSubject) !== false);
      note(id, filters);
    },
    onPublish(packet) {
      state.hasRefused = pauses && !state.hasRefused;
      if (!state.hasRefused) return note(checked(packet));
      state.isPaused = true;
      reader.pause();
      return false;
    },
  };
  const reader = new PacketReader(handler);
  reader.maxPacketBytes = MAX_PACKET_BYTES;
  for (const chunk of chunks) {
    const copy = Buffer.from(chunk);
    reader.feed(copy);
    copy.fill(0xff);
  }
  while (state.isPaused) {
    state.isPaused = false;
    reader.resume();
  }
  assert.ok(reader.heldBytes < MAX_PACKET_BYTES);
  return seen;
}

function checked({ buffer, topicStart, topicEnd, payloadStart, payloadEnd, ...rest }: PublishView): object {
  const topic = buffer.subarray(topicStart, topicEnd);
  const subject = isText(topic) ? subjectOfTopic(topic.toString()) : undefined;
  if (subject !== undefined) {
    assert.ok(isValidSubject(subject));
    assert.equal(topicOfSubject(subject), topic.toString());
  }
  const { user, contentType, correlationData } = rest.properties ?? {};
  for (const use of ['live', 'stored'] as const) {
    const back = decodeHeaders(encodeHeaders(rest, use), use, 0).properties;
    assert.deepEqual([back?.user, back?.contentType, back?.correlationData], [user, contentType, correlationData]);
  }
  return { ...rest, topic: topic.toString('hex'), payload: buffer.toString('hex', payloadStart, payloadEnd) };
}
