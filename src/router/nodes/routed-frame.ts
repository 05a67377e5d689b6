/**
 * Encodes and decodes the frames in which messages travel to subscribers on other nodes.
 *
 * frame:  `u8 version | length account | record…`
 * record: `u8 flags | length subject | [length wireSubject] | [length reply] | [length headers] | length payload |
 *          [count | (length group)…] | [stamp] | subject | wireSubject | reply | groups | headers | payload`
 *
 * Lengths and counts are LEB128 varints. Parts in brackets are there if their flag is set. The message is
 * routed by `subject`; its receivers see `wireSubject`, where that differs. A group is `filter name`; the sender has
 * picked the receiving node to serve one member with that name, and PLAIN says that its plain subscribers are to be
 * served as well. No receiver looks at the filter.
 * A group that begins with a blank is not a queue group: it names the cluster of the server beyond a leaf link that the
 * message came from. Receivers deliver to their own subscribers only, and to servers beyond their leaf links: a message
 * only goes on to another node if no member of the queue group that it names takes it. If members have refused it, a
 * group `!` says so, and `!name` names each earlier node that has refused. A group `?` marks the headers as a client's
 * own. The first group may be a delivery's position (base/delivery/series-position.ts): `# | f64 series | f64 timeUs |
 * consumerSeq | seq | afterSeq | blank`. Since no queue's name is empty, a node that doesn't know positions ignores it.
 *
 * TRACED says that the message's sender has requested a trace of the message's path. Trace-only messages, which must
 * not be delivered, travel in frames with a separate version. RECEIPT asks the node to tell the message's consumer which
 * connection got it (workers.ts). A stamp is four varints (base/delivery/delivery-stamp.ts).
 *
 * Frames of two further versions hold a subject filter instead of records (slow-readers.ts).
 */
import { ByteReader } from '../../base/bytes/byte-cursors.ts';
import { copyBytes, varintBytes, writeVarint } from '../../base/bytes/byte-writing.ts';
import { isReusedLength, releaseFrame, takeFrame } from '../../base/bytes/spare-buffers.ts';
import { type DeliveryStamp, emptyStamp } from '../../base/delivery/delivery-stamp.ts';
import { emptyPosition, type SeriesPosition } from '../../base/delivery/series-position.ts';
import { equalBytes, type Message, NO_BYTES } from '../../protocol/index.ts';

const VERSION = 1;
/** Version of frames whose messages must not be delivered. */
const TRACES_VERSION = 2;
const SLOW_READER_VERSION = 3;
const CAUGHT_UP_VERSION = 4;
const PLAIN = 1;
const WIRE_SUBJECT = 2;
const REPLY = 4;
const HEADERS = 8;
const GROUPS = 16;
const TRACED = 32;
const RECEIPT = 64;
const STAMP = 128;

const INITIAL_FRAME_BYTES = 4 * 1024;
const MAX_VARINT_BYTES = 5;
const MAX_STAMP_NUMBER_BYTES = 8;
/** Flags, six lengths and a stamp. */
const RECORD_FRAMING_BYTES = 1 + 6 * MAX_VARINT_BYTES + 4 * MAX_STAMP_NUMBER_BYTES;

const BLANK = 0x20;
const REFUSAL = 0x21;
const POSITION_PREFIX = 0x23;
/** The prefix and the two doubles of a position. */
const POSITION_HEAD_BYTES = 17;
/** With its length, its three varints and its blank. */
const MAX_POSITION_BYTES = 2 + POSITION_HEAD_BYTES + 3 * MAX_STAMP_NUMBER_BYTES;
/** The entry in a record's groups that stands for `Message.isFromClient`. */
export const CLIENT_KEY = Buffer.from('?');

/** Returns the entry in a record's groups that names the cluster of a spoke. */
export function spokeKey(cluster: string): Buffer {
  return Buffer.from(` ${cluster}`);
}

/** Returns the entry in a record's groups that names a node whose members have refused. Empty: the sending node. */
export function refusalKey(node: string): Buffer {
  return Buffer.from(`!${node}`);
}

/** Returns the notice that a subscriber of `filter`, a byte string, falls behind, or has caught up. */
export function slowReaderFrame(account: string, filter: string, state: 'behind' | 'caughtUp' = 'behind'): Buffer {
  const name = Buffer.from(account);
  const frame = Buffer.allocUnsafe(1 + MAX_VARINT_BYTES + name.length + filter.length);
  frame[0] = state === 'behind' ? SLOW_READER_VERSION : CAUGHT_UP_VERSION;
  const at = copyBytes(frame, writeVarint(frame, 1, name.length), name, 0, name.length);
  return frame.subarray(0, at + frame.write(filter, at, 'latin1'));
}

/** Collects messages for one node and one account. */
export class FrameBuilder {
  #frame: Buffer = NO_BYTES;
  #used = 0;

  get bytes(): number {
    return this.#used;
  }

  /** Begins a frame. `onlyTraces`: its messages must not be delivered. It grows beyond `expectedBytes` if it must. */
  begin(account: string, { onlyTraces = false, expectedBytes = INITIAL_FRAME_BYTES } = {}): void {
    const name = Buffer.from(account);
    this.#frame = allocateFrame(expectedBytes + name.length);
    this.#frame[0] = onlyTraces ? TRACES_VERSION : VERSION;
    this.#used = copyBytes(this.#frame, writeVarint(this.#frame, 1, name.length), name, 0, name.length);
  }

  /** Adds a message. `route.subject`: subject for routing, if that is not the message's own. */
  add(
    message: Message,
    route: {
      readonly subject: Buffer | undefined;
      readonly plain: boolean;
      readonly groups: readonly Buffer[];
      readonly traced: boolean;
      readonly wantsReceipt: boolean;
      readonly stamp?: DeliveryStamp | undefined;
      readonly position?: SeriesPosition | undefined;
    },
  ): void {
    const wireBytes = message.subjectEnd - message.subjectStart;
    const replyBytes = message.replyEnd - message.replyStart;
    const headerBytes = message.headersEnd - message.headersStart;
    const payloadBytes = message.payloadEnd - message.payloadStart;
    const { position } = route;
    const groupCount = route.groups.length + (position === undefined ? 0 : 1);
    let groupBytes = position === undefined ? 0 : MAX_POSITION_BYTES;
    for (const group of route.groups) groupBytes += group.length + MAX_VARINT_BYTES;
    const routeBytes = route.subject?.length ?? 0;
    this.#reserve(RECORD_FRAMING_BYTES + routeBytes + wireBytes + replyBytes + groupBytes + headerBytes + payloadBytes);

    const frame = this.#frame;
    let at = this.#used + 1;
    frame[this.#used] =
      (route.plain ? PLAIN : 0) |
      (route.subject === undefined ? 0 : WIRE_SUBJECT) |
      (replyBytes > 0 ? REPLY : 0) |
      (headerBytes > 0 ? HEADERS : 0) |
      (groupCount > 0 ? GROUPS : 0) |
      (route.traced ? TRACED : 0) |
      (route.wantsReceipt ? RECEIPT : 0) |
      (route.stamp === undefined ? 0 : STAMP);
    if (route.subject !== undefined) at = writeVarint(frame, at, routeBytes);
    at = writeVarint(frame, at, wireBytes);
    if (replyBytes > 0) at = writeVarint(frame, at, replyBytes);
    if (headerBytes > 0) at = writeVarint(frame, at, headerBytes);
    at = writeVarint(frame, at, payloadBytes);
    if (groupCount > 0) at = writeVarint(frame, at, groupCount);
    if (position !== undefined) at = writeVarint(frame, at, positionBytes(position));
    for (const group of route.groups) at = writeVarint(frame, at, group.length);
    if (route.stamp !== undefined) at = writeStamp(frame, at, route.stamp);

    if (route.subject !== undefined) at = copyBytes(frame, at, route.subject, 0, routeBytes);
    at = copyBytes(frame, at, message.subjectBuffer, message.subjectStart, message.subjectEnd);
    at = copyBytes(frame, at, message.replyBuffer, message.replyStart, message.replyEnd);
    if (position !== undefined) at = writePosition(frame, at, position);
    for (const group of route.groups) at = copyBytes(frame, at, group, 0, group.length);
    at = copyBytes(frame, at, message.buffer, message.headersStart, message.headersEnd);
    this.#used = copyBytes(frame, at, message.buffer, message.payloadStart, message.payloadEnd);
  }

  /** Returns the finished frame, which the caller may send once. */
  take(): Buffer {
    const frame = this.#frame.subarray(0, this.#used);
    this.#frame = NO_BYTES;
    this.#used = 0;
    return frame;
  }

  #reserve(bytes: number): void {
    const needed = this.#used + bytes;
    if (needed <= this.#frame.length) return;
    const larger = allocateFrame(Math.max(needed, this.#frame.length * 2));
    this.#frame.copy(larger, 0, 0, this.#used);
    releaseFrame(this.#frame);
    this.#frame = larger;
  }
}

/** A small frame gets memory of its own too: in a stalled link, a slice of Node's pool would keep all 64 KiB of it. */
function allocateFrame(bytes: number): Buffer {
  return isReusedLength(bytes) ? takeFrame(bytes) : Buffer.allocUnsafeSlow(bytes);
}

function writeStamp(frame: Buffer, start: number, { group, term, consumerId, consumerSeq }: DeliveryStamp): number {
  const at = writeVarint(frame, writeVarint(frame, start, group), term);
  return writeVarint(frame, writeVarint(frame, at, consumerId), consumerSeq);
}

function positionBytes({ consumerSeq, seq, afterSeq }: SeriesPosition): number {
  return POSITION_HEAD_BYTES + varintBytes(consumerSeq) + varintBytes(seq) + varintBytes(afterSeq) + 1;
}

function writePosition(
  frame: Buffer,
  start: number,
  { series, timeUs, consumerSeq, seq, afterSeq }: SeriesPosition,
): number {
  frame[start] = POSITION_PREFIX;
  let at = frame.writeDoubleBE(timeUs, frame.writeDoubleBE(series, start + 1));
  at = writeVarint(frame, writeVarint(frame, writeVarint(frame, at, consumerSeq), seq), afterSeq);
  frame[at] = BLANK;
  return at + 1;
}

/** Reads the messages in a frame. It comes from another server, so every length is checked against the frame's end. */
export class RoutedFrameReader {
  /** The current frame and message, as the receiver sees them. */
  sender = '';
  account = '';
  subjectStart = 0;
  subjectEnd = 0;
  plain = false;
  traced = false;
  wantsReceipt = false;
  stamp: DeliveryStamp | undefined;
  position: SeriesPosition | undefined;
  /** Whether the messages of this frame must not be delivered. */
  onlyTraces = false;
  /** Defined if the frame is a notice of a slow reader, and has no messages. */
  slowFilter: string | undefined;
  /** True if the notice takes an earlier one for `slowFilter` back. */
  hasCaughtUp = false;
  groupCount = 0;
  groupStarts: number[] = [];
  groupEnds: number[] = [];
  readonly #stamp = emptyStamp();
  readonly #position = emptyPosition();
  #frame: Buffer = NO_BYTES;
  /** Where the first message begins. */
  #start = 0;
  #fields = new ByteReader(NO_BYTES);

  /** Begins reading a frame. Returns false if its version is not supported. */
  open(frame: Buffer): boolean {
    this.#frame = frame;
    const fields = (this.#fields = new ByteReader(frame, 1));
    const account = fields.text(this.#length());
    this.onlyTraces = frame[0] === TRACES_VERSION;
    this.hasCaughtUp = frame[0] === CAUGHT_UP_VERSION;
    const isNotice = frame[0] === SLOW_READER_VERSION || this.hasCaughtUp;
    if (fields.isCut || (frame[0] !== VERSION && !this.onlyTraces && !isNotice)) {
      fields.rest();
      return false;
    }
    this.account = account;
    this.slowFilter = isNotice ? fields.rest().toString('latin1') : undefined;
    this.#start = fields.at;
    return true;
  }

  /** Returns a frame with the messages that were not read yet, or undefined if there are none. */
  rest(): Buffer | undefined {
    const frame = this.#frame;
    const { at } = this.#fields;
    if (at >= frame.length) return undefined;
    return at === this.#start ? frame : Buffer.concat([frame.subarray(0, this.#start), frame.subarray(at)]);
  }

  /** Reads the next message, whose parts point into the frame. Returns false at the end, or if the frame is damaged. */
  next(message: Message): boolean {
    const frame = this.#frame;
    const fields = this.#fields;
    if (fields.at >= frame.length) return false;
    const flags = fields.u8();
    const subjectBytes = this.#length();
    const wireBytes = (flags & WIRE_SUBJECT) === 0 ? 0 : this.#length();
    const replyBytes = (flags & REPLY) === 0 ? 0 : this.#length();
    const headerBytes = (flags & HEADERS) === 0 ? 0 : this.#length();
    const payloadBytes = this.#length();
    this.#readGroupLengths((flags & GROUPS) === 0 ? 0 : this.#length());
    this.stamp = (flags & STAMP) === 0 ? undefined : this.#readStamp();
    this.plain = (flags & PLAIN) !== 0;
    this.traced = (flags & TRACED) !== 0;
    this.wantsReceipt = (flags & RECEIPT) !== 0;

    this.subjectStart = fields.at;
    this.subjectEnd = this.#take(subjectBytes);
    const wireStart = fields.at;
    const wireEnd = this.#take(wireBytes);
    const replyStart = fields.at;
    const replyEnd = this.#take(replyBytes);
    this.#placeGroups();
    const headersStart = fields.at;
    const payloadStart = this.#take(headerBytes);
    const end = this.#take(payloadBytes);
    if (fields.isCut) return false;
    if (wireBytes > 0) message.setSubject(frame, wireStart, wireEnd);
    else message.setSubject(frame, this.subjectStart, this.subjectEnd);
    message.setRoute(frame, this.subjectStart, wireBytes > 0 ? this.subjectEnd : this.subjectStart);
    message.setReply(frame, replyStart, replyEnd);
    message.setBody(frame, headersStart, payloadStart, end);
    message.isFromClient = this.groupCount > 0 && this.#hasClientKey();
    this.position = this.groupCount > 0 ? this.#readPosition() : undefined;
    return true;
  }

  /** Whether the sender has picked this node for a member of the queue group. */
  names({ nameBytes }: { readonly nameBytes: Buffer }): boolean {
    for (let i = 0; i < this.groupCount; i++) {
      const end = this.groupEnds[i]!;
      const blank = end - nameBytes.length - 1;
      if (blank <= this.groupStarts[i]! || this.#frame[blank] !== BLANK) continue;
      if (equalBytes(this.#frame, blank + 1, end, nameBytes)) return true;
    }
    return false;
  }

  /** The nodes whose members have refused the message. A queue group has a blank before its name. */
  get refusedBy(): string[] {
    const nodes: string[] = [];
    for (let i = 0; i < this.groupCount; i++) {
      const key = this.#frame.subarray(this.groupStarts[i], this.groupEnds[i]);
      if (key[0] === REFUSAL && !key.includes(BLANK)) nodes.push(key.toString('utf8', 1) || this.sender);
    }
    return nodes;
  }

  /** Cluster of the spoke that the message came from. Empty: none. */
  get spokeCluster(): string {
    const last = this.groupCount - 1;
    if (last < 0 || this.#frame[this.groupStarts[last]!] !== BLANK) return '';
    return this.#frame.toString('utf8', this.groupStarts[last]! + 1, this.groupEnds[last]);
  }

  #hasClientKey(): boolean {
    for (let i = 0; i < this.groupCount; i++) {
      const start = this.groupStarts[i]!;
      if (this.groupEnds[i] === start + 1 && this.#frame[start] === CLIENT_KEY[0]) return true;
    }
    return false;
  }

  #readPosition(): SeriesPosition | undefined {
    const frame = this.#frame;
    const start = this.groupStarts[0]!;
    const blank = this.groupEnds[0]! - 1;
    if (frame[start] !== POSITION_PREFIX || frame[blank] !== BLANK) return undefined;
    const position = this.#position;
    const fields = this.#fields;
    const next = fields.at;
    fields.at = start + 1;
    position.series = fields.f64();
    position.timeUs = fields.f64();
    position.consumerSeq = fields.varint(MAX_STAMP_NUMBER_BYTES);
    position.seq = fields.varint(MAX_STAMP_NUMBER_BYTES);
    position.afterSeq = fields.varint(MAX_STAMP_NUMBER_BYTES);
    const isWhole = fields.at === blank;
    fields.at = next;
    return isWhole ? position : undefined;
  }

  #readGroupLengths(count: number): void {
    this.groupCount = 0;
    // Each group needs at least one byte, so a count beyond the frame's end must be wrong.
    if (count > this.#frame.length - this.#fields.at) this.#fields.skip(count);
    while (this.groupCount < count && !this.#fields.isCut) this.groupEnds[this.groupCount++] = this.#length();
  }

  #readStamp(): DeliveryStamp {
    const stamp = this.#stamp;
    stamp.group = this.#fields.varint(MAX_STAMP_NUMBER_BYTES);
    stamp.term = this.#fields.varint(MAX_STAMP_NUMBER_BYTES);
    stamp.consumerId = this.#fields.varint(MAX_STAMP_NUMBER_BYTES);
    stamp.consumerSeq = this.#fields.varint(MAX_STAMP_NUMBER_BYTES);
    return stamp;
  }

  #placeGroups(): void {
    for (let i = 0; i < this.groupCount; i++) {
      this.groupStarts[i] = this.#fields.at;
      this.groupEnds[i] = this.#take(this.groupEnds[i]!);
    }
  }

  /** Skips a part, and returns where it ends. */
  #take(length: number): number {
    this.#fields.skip(length);
    return this.#fields.at;
  }

  #length(): number {
    return this.#fields.varint(MAX_VARINT_BYTES);
  }
}
