/** The official JavaScript client, as a program that `NodeProgram` runs on the simulated network and clock. */
export { jetstream } from '@nats-io/jetstream';
export { Kvm } from '@nats-io/kv';
export { connect } from '@nats-io/transport-node';
