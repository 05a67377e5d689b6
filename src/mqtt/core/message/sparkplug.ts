/**
 * The broker's duties under Sparkplug B: it retains birth messages as certificates, and sets the time in death
 * messages.
 */
import { ByteReader } from '../../../base/bytes/byte-cursors.ts';
import { writeVarint } from '../../../base/bytes/byte-writing.ts';

const NAMESPACE = 'spBv1//0.';
const CERTIFICATES = '$sparkplug.certificates.';
/** Field 1 of the payload, a varint: the time in milliseconds. */
const TIME_TAG = 0x08;
const MAX_VARINT_BYTES = 10;
const WIRE = { varint: 0, fixed64: 1, sized: 2, fixed32: 5 };

function isEvent(subject: string, event: 'BIRTH' | 'DEATH'): boolean {
  if (!subject.startsWith(NAMESPACE)) return false;
  const tokens = subject.split('.');
  return (tokens.length === 4 && tokens[2] === `N${event}`) || (tokens.length === 5 && tokens[2] === `D${event}`);
}

/** The subject under which a birth is retained. Undefined: the subject is not that of a birth. */
export function certificateOf(subject: string): string | undefined {
  return isEvent(subject, 'BIRTH') ? CERTIFICATES + subject : undefined;
}

/** Subscribers get certificates with the retain flag, also when they are new. */
export function isCertificate(subject: string): boolean {
  return subject.startsWith(CERTIFICATES) && isEvent(subject.slice(CERTIFICATES.length), 'BIRTH');
}

/** Returns the payload for delivery. A death gets the present time, because its will was written at connect. */
export function withDeathTime(subject: string, payload: Buffer, nowMs: number): Buffer {
  if (!isEvent(subject, 'DEATH')) return payload;
  const time = Buffer.alloc(1 + MAX_VARINT_BYTES, TIME_TAG);
  const field = time.subarray(0, writeVarint(time, 1, Math.floor(nowMs)));
  const fields = protobufFields(payload);
  if (fields === undefined) return payload;
  const stamped = fields.map((each) => (each[0] === TIME_TAG ? field : each));
  return Buffer.concat(stamped.includes(field) ? stamped : [...stamped, field]);
}

/** Undefined: the bytes are no protobuf message. */
function protobufFields(payload: Buffer): Buffer[] | undefined {
  const reader = new ByteReader(payload);
  const fields: Buffer[] = [];
  while (!reader.isAtEnd) {
    const start = reader.at;
    const tag = reader.varint();
    const wire = tag % 8;
    if (wire === WIRE.varint) reader.varint();
    else if (wire === WIRE.sized) reader.skip(reader.varint());
    else if (wire === WIRE.fixed64) reader.skip(8);
    else if (wire === WIRE.fixed32) reader.skip(4);
    else return undefined;
    if (tag < 8 || reader.isCut) return undefined;
    fields.push(payload.subarray(start, reader.at));
  }
  return fields;
}
