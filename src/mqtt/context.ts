/** The dependencies and options that all parts of the MQTT broker share. */
import type { LimitedLog } from '../base/limited-log.ts';
import type { Logger } from '../base/logger.ts';
import type { Runtime } from '../base/runtime.ts';
import type { Authenticator, Routing } from '../server/index.ts';
import type { MqttOptions } from '../config/index.ts';
import type { MqttCounters } from './counters.ts';
import type { Departures } from './sessions/departures.ts';

/** This server or its cluster, among those that leaf links join. */
export interface Site {
  /** Empty if this cluster holds the account's streams. Undefined: no leaf link can lead to another site. */
  nameIn(account: string): string | undefined;
  hasServer(name: string): boolean;
  /** Resolves when the other nodes route messages to this node's subscriptions, or have not said so in time. */
  subscriptionsKnown(account: string): Promise<unknown>;
}

export interface BrokerContext extends Routing {
  readonly runtime: Runtime;
  readonly logger: Logger;
  /** New with each start of the process. */
  readonly serverId: string;
  readonly serverName: string;
  /** Ask it through past-rights.ts, which knows that a login may be another site's. */
  readonly authenticator: Pick<Authenticator, 'rightsOf'>;
  readonly site: Site;
  /** For messages that are dropped after their client was told that they are permitted. */
  readonly denials: LimitedLog;
  readonly counters: MqttCounters;
  readonly departures: Departures;
  /** Returns the settings in force, which a reload may change. */
  options(): MqttOptions;
}

/** The time of day. */
export function wallMs({ runtime }: Pick<BrokerContext, 'runtime'>): number {
  return Math.floor(runtime.wallUs() / 1000);
}

/** The longest time for which a session outlives its connection. */
export function maxExpiryMs(context: BrokerContext): number {
  const { maxSessionExpiryMs, consumerInactiveThresholdMs = Infinity } = context.options();
  return Math.min(maxSessionExpiryMs, consumerInactiveThresholdMs);
}
