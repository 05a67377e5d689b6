/**
 * Takes an MQTT connection from login to close: claims the session, sends CONNACK, and afterwards stores how the
 * connection ended. That last step outlasts the connection, and is repeated until the streams answer.
 */
import { pause } from '../../base/runtime.ts';
import { shortHash } from '../../base/text/short-hash.ts';
import {
  type Acceptance,
  type Connect,
  NEVER_S,
  PacketError,
  type Properties,
  REASON,
  type SessionRecord,
  type Will,
} from '../core/index.ts';
import type { Identity } from '../../server/index.ts';
import type { MqttAccount } from '../account.ts';
import { type BrokerContext, maxExpiryMs, recordMs } from '../context.ts';
import { type Claim, Superseded } from '../sessions/claim.ts';
import type { Holding, SessionHolder } from '../sessions/holdings.ts';
import type { Arrival, ArrivingClient } from '../sessions/sessions.ts';
import { API_CODE, asStoreError } from '../store/store-error.ts';
import { SESSION_RETRY_MS } from '../time-limits.ts';
import type { Device } from './device.ts';
import { endingOf, evictionEnding } from './endings.ts';
import { admitted, forwarded, Intake, RECEIVE_MAXIMUM } from './intake.ts';
import { LiveSession, memoryOfFilters } from './live-session.ts';
import { MAX_TOPIC_ALIASES } from './packet-output.ts';

export class SessionLifecycle implements SessionHolder, ArrivingClient {
  /** Both are undefined until the session is taken. */
  session: LiveSession | undefined;
  intake: Intake | undefined;
  /** 0: the client may be silent for ever. */
  readonly keepAliveS: number;
  readonly #context: BrokerContext;
  readonly #account: MqttAccount;
  readonly #device: Device;
  readonly #arrival: Arrival;
  #isClosed = false;
  #holding: Holding | undefined;
  #hasBegun = false;
  /** Charged for a loaded record until the session is served, and charges its filters itself. */
  #loadedBytes = 0;

  /** `clientId` replaces an empty one of CONNECT. @throws {PacketError} if the will is refused */
  constructor(context: BrokerContext, account: MqttAccount, device: Device, connect: Connect, clientId: string) {
    const { version, cleanStart, keepAliveS, properties } = connect;
    const maxS = version === 5 ? Math.ceil(context.options().maxKeepAliveMs / 1000) : Infinity;
    this.#context = context;
    this.#account = account;
    this.#device = device;
    this.keepAliveS = maxS > 0xffff ? keepAliveS : Math.min(keepAliveS || maxS, maxS);
    const expiryS = version === 5 ? (properties.sessionExpiryS ?? 0) : cleanStart ? 0 : NEVER_S;
    const { user, login } = device.author;
    this.#arrival = { clientId, version, user, login, expiryS, will: this.#willOf(connect) };
  }

  get isConnected(): boolean {
    return !this.#isClosed;
  }

  get rights(): Identity {
    return this.#device.rights;
  }

  get claim(): Claim | undefined {
    return this.session?.claim;
  }

  /** Takes the session, and resolves when it is served or has failed. `accept` sends CONNACK. */
  async begin(connect: Connect, accept: (acceptance: Acceptance) => void): Promise<void> {
    const { sessions } = this.#account;
    const hash = shortHash(this.#arrival.clientId);
    try {
      sessions.checkMayEvict(hash, this.rights);
      this.#holding = sessions.holdings.enter(hash, this, REASON.takenOver);
      await sessions.holdings.whenFirst(this.#holding);
      await this.#serve(connect, accept);
    } catch (error) {
      this.#failed(error);
    }
    this.#device.data.keep(-this.#loadedBytes);
    this.#hasBegun = true;
    if (this.#isClosed) void this.#end();
  }

  /** Resolves when the end of the connection is stored. */
  async ended(): Promise<void> {
    await this.#holding?.left();
  }

  async #serve(connect: Connect, accept: (acceptance: Acceptance) => void): Promise<void> {
    if (this.#isClosed) return;
    const window = Math.min(connect.properties.receiveMaximum ?? Infinity, this.#context.options().maxAckPending);
    const opened = await this.#account.sessions.open(this.#arrival, connect.cleanStart, this);
    if (opened === undefined) return;
    const { claim, isPresent } = opened;
    const session = new LiveSession(this.#context, this.#account, this.#device, { claim, window });
    this.session = session;
    await session.resume(() => {
      this.intake = new Intake(this.#context, this.#account, this.#device, session);
      accept({ reason: REASON.success, sessionPresent: isPresent, properties: this.#settings(connect) });
    });
  }

  takes(record: SessionRecord | undefined): boolean {
    const device = this.#device;
    const bytes = memoryOfFilters(record?.filters ?? []);
    if (device.data.keep(bytes - this.#loadedBytes)) this.#loadedBytes = bytes;
    else
      device.end(
        endingOf('Memory Limit Exceeded', 'connection refused: no memory for the subscriptions of its session'),
      );
    return !device.closed;
  }

  evict(code: number): void {
    if (this.#device.closed) return;
    const ending = evictionEnding(code);
    if (ending.code === REASON.takenOver) this.#context.counters.takeovers++;
    this.#device.end(ending);
  }

  /** Takes the client's DISCONNECT. Any reason but success leaves the will in force. @throws {PacketError} */
  disconnected(reason: number, { sessionExpiryS }: Properties): void {
    const { record } = this.claim!;
    if (record.expiryS === 0 && (sessionExpiryS ?? 0) !== 0)
      throw new PacketError(REASON.protocolError, 'DISCONNECT gives an expiry to a session that had none');
    record.expiryS = sessionExpiryS ?? record.expiryS;
    if (reason === REASON.success) record.will = undefined;
  }

  dropWill(): void {
    if (this.claim !== undefined) this.claim.record.will = undefined;
  }

  /** Call it when the connection has ended. */
  closed(): void {
    this.session?.deliveries?.stop();
    this.intake?.forgetLastTopic();
    this.#isClosed = true;
    this.#context.departures.add();
    if (this.#hasBegun) void this.#end();
  }

  #failed(error: unknown): void {
    const failure = asStoreError(error);
    if (failure.code === API_CODE.streamNotFound) this.#account.streams.forget();
    this.#device.storeFailed(failure);
  }

  async #end(): Promise<void> {
    try {
      if (this.session !== undefined) await this.#storeEnd(this.session);
    } catch (error) {
      this.#failed(error);
    }
    if (this.#holding !== undefined) await this.#account.sessions.holdings.leave(this.#holding);
    this.#context.departures.remove();
    this.#device.data.release();
  }

  async #storeEnd(session: LiveSession): Promise<void> {
    const { claim } = session;
    const sinceMs = recordMs(this.#context);
    await this.intake?.idle();
    await session.close();
    Object.assign(claim.record, { connected: false, sinceMs });
    // The will belongs to a connection that was accepted.
    if (this.intake === undefined) claim.record.will = undefined;
    // If the record kept a will that the client has withdrawn, the janitor would publish it.
    const mustBeStored = this.#arrival.will !== undefined && claim.record.will === undefined;
    claim.hasUnfinishedRelease ||= this.intake?.hasUnfinishedRelease === true;
    for (;;) {
      const failure = await this.#account.sessions.close(claim).catch(asStoreError);
      if (failure === undefined || failure instanceof Superseded || this.#account.link.isClosed) return;
      if (!failure.isPassing && !(failure.lacksCapacity && mustBeStored)) {
        this.#context.logger.warn({ client: claim.record.clientId, reason: failure.message }, 'mqtt.sessionNotStored');
        return;
      }
      await pause(this.#context.runtime, SESSION_RETRY_MS);
    }
  }

  /** Version 3.1.1 has no answer for a forbidden will, which is dropped like a forbidden publish. */
  #willOf({ will, version }: Connect): Will | undefined {
    if (will === undefined) return undefined;
    const { topic, payload, qos, retain, properties } = will;
    if (qos === 2 && this.#context.options().rejectQos2Publish)
      throw new PacketError(REASON.qosNotSupported, 'a will of QoS 2 is refused by reject_qos2_publish');
    const envelope = { qos, retain, properties: forwarded(properties) };
    const { message, reason } = admitted({ topic, envelope, payload }, this.#device, this.#context);
    if (reason !== REASON.success && version === 5)
      throw new PacketError(reason, 'no permission for the topic of the will');
    return message && { message, delayS: properties.willDelayS ?? 0 };
  }

  /** The properties of CONNACK. What they leave out has the standard's default, which is "available". */
  #settings({ clientId, keepAliveS }: Connect): Properties {
    const { expiryS } = this.#arrival;
    const maxS = Math.ceil(maxExpiryMs(this.#context) / 1000);
    return {
      receiveMaximum: RECEIVE_MAXIMUM,
      topicAliasMaximum: MAX_TOPIC_ALIASES,
      maximumPacketBytes: this.#device.maxPayload,
      maximumQos: this.#context.options().rejectQos2Publish ? 1 : undefined,
      assignedClientId: clientId === '' ? this.#arrival.clientId : undefined,
      serverKeepAliveS: this.keepAliveS === keepAliveS ? undefined : this.keepAliveS,
      sessionExpiryS: expiryS > maxS ? maxS : undefined,
    };
  }
}
