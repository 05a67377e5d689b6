/**
 * Writes packets to one MQTT client, with the version, packet size limit and topic aliases that its CONNECT asked for.
 */
import { copyBytes, WordCopier } from '../../base/bytes/byte-writing.ts';
import {
  type AckType,
  type Connect,
  encodeProperties,
  MAX_ACK_BYTES,
  type Outgoing,
  type Properties,
  PUBLISH_FRAMING_BYTES,
  publishBytes,
  publishFirstByte,
  REASON,
  type Version,
  writeAck,
  writePublishHead,
} from '../core/index.ts';
import {
  canSharePayload,
  MAX_PAGE_BYTES,
  type Message,
  NO_BYTES,
  type PageFormat,
  type ProtocolWriter,
} from '../../protocol/index.ts';
import type { Run } from '../../router/index.ts';
import type { TrafficCounters, Transport } from '../../server/index.ts';
import { type BrokerContext, wallMs } from '../context.ts';
import { PLAIN_3, PLAIN_5, writePlainHead } from './plain-format.ts';

/** Maximum number of aliases in each direction. Those that the broker assigns stay with their first topic. */
export const MAX_TOPIC_ALIASES = 64;
/** The broker assigns no alias to a longer topic, so that the aliases of a connection take little memory. */
const MAX_ALIASED_LENGTH = 128;
const DOLLAR = 0x24;
const payloads = new WordCopier();

export class PacketOutput {
  readonly version: Version;
  readonly maxPacketBytes: number;
  readonly #writer: ProtocolWriter;
  readonly #context: BrokerContext;
  readonly #traffic: TrafficCounters;
  readonly #transport: Transport;
  readonly #maxAliases: number;
  #aliases: Map<string, number> | undefined;

  constructor(
    { version, properties }: Pick<Connect, 'version' | 'properties'>,
    parts: { transport: Transport; context: BrokerContext; traffic: TrafficCounters },
  ) {
    this.version = version;
    this.maxPacketBytes = properties.maximumPacketBytes ?? Infinity;
    this.#maxAliases = Math.min(properties.topicAliasMaximum ?? 0, MAX_TOPIC_ALIASES);
    this.#writer = parts.transport.writer;
    this.#context = parts.context;
    this.#traffic = parts.traffic;
    this.#transport = parts.transport;
  }

  packet(bytes: Buffer): void {
    if (bytes.length > this.maxPacketBytes) return;
    this.#writer.bytes(bytes);
    this.#transport.gathered();
  }

  ack(type: AckType, id: number, reason: number = REASON.success): void {
    const writer = this.#writer;
    const chunk = writer.reserve(MAX_ACK_BYTES);
    writer.wrote(writeAck(chunk, writer.position, type, id, this.version === 5 ? reason : REASON.success));
    this.#transport.gathered();
  }

  /** Writes a message of QoS 0 without properties, and allocates nothing. False: it needs `publish`. */
  publishPlain(message: Message): boolean {
    const { subjectStart, subjectEnd, payloadStart, payloadEnd } = message;
    const topicBytes = subjectEnd - subjectStart;
    const payloadBytes = payloadEnd - payloadStart;
    const maxBytes = PUBLISH_FRAMING_BYTES + topicBytes + payloadBytes;
    if (this.#maxAliases > 0 || maxBytes > this.maxPacketBytes) return false;
    // Such a message is often not sent at all, and an unused reservation would keep its chunk.
    if (message.subjectBuffer[subjectStart] === DOLLAR) return false;
    const writer = this.#writer;
    const isShared = canSharePayload(message);
    const chunk = writer.reserve(isShared ? maxBytes - payloadBytes : maxBytes);
    const at = writePlainHead(chunk, writer.position, message, this.version);
    if (at < 0) return false;
    writer.wrote(isShared ? at : payloads.copy(chunk, at, message.buffer, payloadStart, payloadEnd));
    if (isShared) writer.share(message.buffer.subarray(payloadStart, payloadEnd));
    this.#sent(0, payloadBytes);
    return true;
  }

  /** The format in which plain messages can come from a shared page. Undefined: the client needs packets of its own. */
  get pageFormat(): PageFormat | undefined {
    if (this.#maxAliases > 0 || this.maxPacketBytes < MAX_PAGE_BYTES) return undefined;
    return this.version === 5 ? PLAIN_5 : PLAIN_3;
  }

  publishRun(run: Run): void {
    this.#transport.addRun(run, NO_BYTES);
    this.#context.counters.sent[0] += run.count;
    this.#traffic.outMessages += run.count;
    this.#traffic.outBytes += run.countedBytes;
  }

  /** Returns false if the message has expired before it was first sent, or is too large for the client. */
  publish(message: Outgoing, id: number, dup: boolean): boolean {
    const { dropped } = this.#context.counters;
    const { qos, retain, payload, expiresAtMs, isShared = false } = message;
    const leftMs = expiresAtMs === Infinity ? undefined : expiresAtMs - wallMs(this.#context);
    if (leftMs !== undefined && leftMs <= 0 && !dup && (qos > 0 || retain)) {
      dropped.expired++;
      return false;
    }
    const known = this.#aliases?.get(message.topic);
    const count = this.#aliases?.size ?? 0;
    const mayAssign = count < this.#maxAliases && message.topic.length <= MAX_ALIASED_LENGTH;
    const alias = known ?? (mayAssign ? count + 1 : undefined);
    const parts = {
      first: publishFirstByte(qos, retain, dup),
      topic: known === undefined ? message.topic : '',
      id,
      properties: this.version === 5 ? encodeProperties(propertiesOf(message, leftMs, alias)) : undefined,
      payload,
    };
    const bytes = publishBytes(parts);
    if (bytes > this.maxPacketBytes || Buffer.byteLength(parts.topic) > 0xffff) {
      dropped.too_large++;
      return false;
    }
    if (alias !== known) (this.#aliases ??= new Map()).set(message.topic, alias!);
    const writer = this.#writer;
    const chunk = writer.reserve(isShared ? bytes - payload.length : bytes);
    const at = writePublishHead(chunk, writer.position, parts);
    writer.wrote(isShared ? at : copyBytes(chunk, at, payload, 0, payload.length));
    if (isShared) writer.share(payload);
    this.#sent(qos, payload.length);
    return true;
  }

  /** Call it before the output goes to the socket. */
  static releaseBuffers(): void {
    payloads.clear();
  }

  #sent(qos: Outgoing['qos'], payloadBytes: number): void {
    this.#context.counters.sent[qos]++;
    this.#traffic.outMessages++;
    this.#traffic.outBytes += payloadBytes;
    this.#transport.gathered();
  }
}

function propertiesOf(
  message: Outgoing,
  leftMs: number | undefined,
  topicAlias: number | undefined,
): Properties | undefined {
  const { properties, subscriptionIds } = message;
  if (properties === undefined && subscriptionIds === undefined && topicAlias === undefined) return undefined;
  const messageExpiryS =
    leftMs === undefined ? undefined : Math.min(Math.max(0, Math.ceil(leftMs / 1000)), properties!.messageExpiryS!);
  return { ...properties, messageExpiryS, subscriptionIds, topicAlias };
}
