/** The thread in which the relays of network.ts forward the bytes. It carries out that file's orders. */
import type { Socket } from 'node:net';
import { parentPort, workerData } from 'node:worker_threads';
import { Relay } from '../../../src/base/platform/relay.ts';

export interface RelaySettings {
  readonly delayMs: number;
  /** Its only number counts the changes that were carried out. */
  readonly changes: Int32Array;
}

/** See the methods of `Network` with these names. */
export type Change =
  | { readonly kind: 'cut' | 'split'; readonly names: readonly string[] }
  | { readonly kind: 'dissolve' | 'heal' | 'disconnect' };

/** `ports`: the two ends of a connection, the origin's first. */
export type Order =
  | Change
  | { readonly kind: 'open'; readonly node: string; readonly clusterPort: number }
  | { readonly kind: 'origin'; readonly ports: string; readonly origin: string | undefined };

export type Report =
  | { readonly kind: 'opened'; readonly node: string; readonly port: number }
  | { readonly kind: 'connected'; readonly ports: string };

const { delayMs, changes } = workerData as RelaySettings;
const relays: { readonly node: string; readonly relay: Relay }[] = [];
const awaitedOrigins = new Map<string, (origin: string | undefined) => void>();

function report(message: Report): void {
  parentPort!.postMessage(message);
}

function originOf({ remotePort, localPort }: Socket): Promise<string | undefined> {
  const ports = `${remotePort} ${localPort}`;
  report({ kind: 'connected', ports });
  return new Promise((resolve) => awaitedOrigins.set(ports, resolve));
}

async function open(node: string, clusterPort: number): Promise<void> {
  const relay = await Relay.to(clusterPort, { delayMs, originOf });
  relays.push({ node, relay });
  report({ kind: 'opened', node, port: relay.port });
}

function apply(change: Change, node: string, relay: Relay): void {
  switch (change.kind) {
    case 'cut':
      relay.hold((origin) => change.names.every((name) => name === node || name === origin));
      return;
    case 'split':
      relay.hold((origin) => origin === undefined || change.names.includes(origin) !== change.names.includes(node));
      return;
    case 'dissolve':
      relay.hold();
      relay.disconnect();
      return;
    case 'heal':
      relay.release();
      return;
    case 'disconnect':
      relay.disconnect();
  }
}

parentPort!.on('message', (order: Order) => {
  if (order.kind === 'open') {
    void open(order.node, order.clusterPort);
  } else if (order.kind === 'origin') {
    awaitedOrigins.get(order.ports)?.(order.origin);
    awaitedOrigins.delete(order.ports);
  } else {
    for (const { node, relay } of relays) apply(order, node, relay);
    Atomics.add(changes, 0, 1);
    Atomics.notify(changes, 0);
  }
});
