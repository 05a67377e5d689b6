/**
 * Public interface of mqtt/, the MQTT broker. core/ has the protocol and the rules of a session, without any I/O.
 * client/ serves a connection, publish/ passes its messages to the router and to streams, sessions/ stores, resumes and
 * expires sessions, and store/ makes the requests to JetStream.
 */
export { Broker, type BrokerParts } from './broker.ts';
export { MqttListener, type MqttListenerParts } from './mqtt-listener.ts';
