/** Owns starting the MQTT broker with its listener. This module is loaded only if the configuration has such a listener. */
import { MqttListener, type MqttListenerParts } from '../client/mqtt/mqtt-listener.ts';

export type MqttParts = Omit<MqttListenerParts, 'createClient'>;

export interface RunningMqtt {
  readonly listener: MqttListener;
}

/** @throws the error of `listen`, for example EADDRINUSE */
export async function startMqtt(parts: MqttParts): Promise<RunningMqtt> {
  const listener = new MqttListener({
    ...parts,
    createClient: () => {
      throw new Error('MQTT is not supported by this version');
    },
  });
  await listener.listen();
  return { listener };
}
