/** Constants and types of MQTT 3.1, 3.1.1 and 5: packet types, reason codes, and the packets that a client sends. */

/** The protocol level of CONNECT. What this code says of 3.1.1 also holds for 3.1. */
export type Version = 3 | 4 | 5;
export const VERSION_NAMES = { 3: '3.1', 4: '3.1.1', 5: '5' } as const;
export type Qos = 0 | 1 | 2;

export const CONNECT = 1;
export const CONNACK = 2;
export const PUBLISH = 3;
export const PUBACK = 4;
export const PUBREC = 5;
export const PUBREL = 6;
export const PUBCOMP = 7;
export const SUBSCRIBE = 8;
export const SUBACK = 9;
export const UNSUBSCRIBE = 10;
export const UNSUBACK = 11;
export const PINGREQ = 12;
export const PINGRESP = 13;
export const DISCONNECT = 14;

export type AckType = typeof PUBACK | typeof PUBREC | typeof PUBREL | typeof PUBCOMP;

/** The reason codes of version 5 (§2.4). The encoder translates them for 3.1.1. */
export const REASON = {
  success: 0x00,
  noSubscriptionExisted: 0x11,
  unspecified: 0x80,
  malformed: 0x81,
  protocolError: 0x82,
  implementationSpecific: 0x83,
  unsupportedVersion: 0x84,
  invalidClientId: 0x85,
  badUserOrPassword: 0x86,
  notAuthorized: 0x87,
  unavailable: 0x88,
  busy: 0x89,
  shuttingDown: 0x8b,
  badAuthenticationMethod: 0x8c,
  keepAliveTimeout: 0x8d,
  takenOver: 0x8e,
  invalidFilter: 0x8f,
  invalidTopic: 0x90,
  idNotFound: 0x92,
  receiveMaximumExceeded: 0x93,
  invalidAlias: 0x94,
  tooLarge: 0x95,
  quotaExceeded: 0x97,
  administrativeAction: 0x98,
  qosNotSupported: 0x9b,
} as const;

export function isFailure(reason: number): boolean {
  return reason >= REASON.unspecified;
}

/** A client has broken the protocol, or a limit. Its connection ends with `reason`. */
export class PacketError extends Error {
  readonly reason: number;

  constructor(reason: number, message: string) {
    super(message);
    this.name = 'PacketError';
    this.reason = reason;
  }
}

export type UserProperty = readonly [name: string, value: string];

/** The properties of version 5. properties.ts says in which packets each may be. */
export interface Properties {
  payloadFormat?: number | undefined;
  messageExpiryS?: number | undefined;
  contentType?: string | undefined;
  responseTopic?: string | undefined;
  correlationData?: Buffer | undefined;
  subscriptionIds?: number[] | undefined;
  sessionExpiryS?: number | undefined;
  assignedClientId?: string | undefined;
  serverKeepAliveS?: number | undefined;
  authenticationMethod?: string | undefined;
  authenticationData?: Buffer | undefined;
  requestsProblems?: number | undefined;
  willDelayS?: number | undefined;
  requestsResponseInformation?: number | undefined;
  serverReference?: string | undefined;
  reasonString?: string | undefined;
  receiveMaximum?: number | undefined;
  topicAliasMaximum?: number | undefined;
  topicAlias?: number | undefined;
  maximumQos?: number | undefined;
  user?: UserProperty[] | undefined;
  maximumPacketBytes?: number | undefined;
}

export interface ConnectWill {
  readonly topic: string;
  readonly payload: Buffer;
  readonly qos: Qos;
  readonly retain: boolean;
  readonly properties: Properties;
}

export interface Connect {
  readonly version: Version;
  /** True if the client is another broker, which says so by the highest bit of the protocol level. */
  readonly isBridge: boolean;
  readonly clientId: string;
  readonly cleanStart: boolean;
  readonly keepAliveS: number;
  /** Both are empty if the client sent none. */
  readonly user: string;
  readonly password: string;
  readonly will: ConnectWill | undefined;
  readonly properties: Properties;
}

/** A PUBLISH, as offsets into the buffer that it was read from. It is valid only during the call that passes it. */
export interface PublishView {
  buffer: Buffer;
  topicStart: number;
  topicEnd: number;
  payloadStart: number;
  payloadEnd: number;
  qos: Qos;
  retain: boolean;
  dup: boolean;
  id: number;
  /** Undefined: the packet has none. */
  properties: Properties | undefined;
}

/** One filter of a SUBSCRIBE. */
export interface FilterRequest {
  readonly filter: string;
  readonly qos: Qos;
  readonly noLocal: boolean;
  readonly retainAsPublished: boolean;
  readonly sendRetained: 'always' | 'ifNew' | 'never';
  /** 0: none. */
  readonly subscriptionId: number;
}

/** Takes the packets of one client. A method may throw `PacketError`. */
export interface PacketHandler {
  onConnect(packet: Connect, packetBytes: number): void;
  /** Both return false to leave the packet unread. They must then have paused the reader. */
  onPublish(packet: PublishView): boolean;
  onAck(type: AckType, id: number, reason: number): boolean;
  /** A PUBLISH of `bytes` has begun. It may pause the reader, and is then called again later. A number is an alias. */
  onLargePublish?(topic: Buffer | number, bytes: number): void;
  /** `isFollowed`: the next packet is a SUBSCRIBE too, and has begun to arrive. */
  onSubscribe(id: number, filters: readonly FilterRequest[], isFollowed: boolean): void;
  onUnsubscribe(id: number, filters: readonly string[]): void;
  onPing(): void;
  onDisconnect(reason: number, properties: Properties): void;
  /** No further packet follows. */
  onFailure(error: PacketError): void;
}
