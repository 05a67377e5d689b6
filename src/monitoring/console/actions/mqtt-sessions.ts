/**
 * The console's actions that list, show and delete MQTT sessions. They are the requests that `millrace mqtt sessions`
 * sends.
 */
import { MQTT_SESSION_API } from '../../../base/api/mqtt-session-api.ts';
import { sequence, text } from '../../request-fields.ts';
import type { UserSession } from '../user-session.ts';
import type { ActionInput } from './input.ts';

const NO_ANSWER = 'The MQTT broker does not answer. Does the configuration of this server have an mqtt block?';

export function listMqttSessions(session: UserSession, input: ActionInput): Promise<object> {
  const [offset, limit] = [sequence(input, 'offset'), sequence(input, 'limit') || undefined];
  return session.askAt(`${MQTT_SESSION_API}LIST`, { prefix: text(input, 'prefix'), offset, limit }, NO_ANSWER);
}

export function readMqttSession(session: UserSession, input: ActionInput): Promise<object> {
  return session.askAt(`${MQTT_SESSION_API}INFO`, { client_id: text(input, 'client') }, NO_ANSWER);
}

export function deleteMqttSession(session: UserSession, input: ActionInput): Promise<object> {
  return session.askAt(`${MQTT_SESSION_API}DELETE`, { client_id: text(input, 'client') }, NO_ANSWER);
}
