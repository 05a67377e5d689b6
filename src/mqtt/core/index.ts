/**
 * Public interface of mqtt/core/: the encoding of MQTT packets (codec/), the conversion of messages between MQTT and
 * NATS (message/), and the rules of a session (session/). It has no sockets, streams or clocks; the rest of mqtt/
 * supplies those.
 */
export {
  type Acceptance,
  encodeConnack,
  encodeDisconnect,
  encodeSuback,
  encodeUnsuback,
  MAX_ACK_BYTES,
  PING_RESPONSE,
  PUBLISH_FRAMING_BYTES,
  publishBytes,
  publishFirstByte,
  writeAck,
  writePublishHead,
  writePublishStart,
} from './codec/encoder.ts';
export { isText } from './codec/field-reader.ts';
export { PacketReader } from './codec/packet-reader.ts';
export * from './codec/packets.ts';
export { encodeProperties } from './codec/properties.ts';
export { BARE_HEADERS, bareQos, decodeHeaders, encodeHeaders, type Envelope, headerLine } from './message/headers.ts';
export { certificateOf, isCertificate } from './message/sparkplug.ts';
export {
  isHiddenFrom,
  OWN_PREFIX,
  parseFilter,
  subjectOfTopic,
  topicOfSubject,
  widestSubjects,
  writeOrdinarySubject,
  writeOrdinaryTopic,
} from './message/topics.ts';
export { type Delivery, FeedPosition, parseDelivery } from './session/feed-position.ts';
export {
  candidatesAmong,
  type Filter,
  hasSameSettings,
  isStored,
  type Outgoing,
  outgoing,
  shareKey,
  storedMatches,
  storedShares,
  type TopicMessage,
} from './session/filters.ts';
export { LiveOrder, fingerprintOf } from './session/live-order.ts';
export { MAX_STORED_TOKENS, storedSubjects, storedTokens } from './session/stored-subjects.ts';
export { NEW_OUTBOX, Outbox, type OutboxEffects, type OutboxState, type SavedFlight } from './session/outbox.ts';
export {
  type Absence,
  decodeRecord,
  encodeRecord,
  endsAtMs,
  NEVER_S,
  newRecord,
  type SessionRecord,
  loginOf,
  type Will,
  willDueAtMs,
} from './session/record.ts';
