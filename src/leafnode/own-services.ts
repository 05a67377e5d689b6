/**
 * Decides which of this server's streams, services, imports and mappings are announced to the other end of a leaf
 * connection. Every node of a cluster answers for all streams. So if several nodes are connected to the same hub, only
 * one of them reports them, and requests are answered once.
 */
import type { ClusterNode, StreamAssignment } from '../cluster/index.ts';
import { AckEpoch, replySubjects } from '../consumer/index.ts';
import { byteString } from '../base/text/byte-string.ts';
import type { Interest, LeafPeer } from '../router/index.ts';
import type { Delegates } from './delegates.ts';

/**
 * Subjects of acks and flow control are reported per stream, because other servers have consumers, too. Requests for
 * server information are answered by the server to which the client is connected.
 */
const UNANNOUNCED_PREFIXES = ['$JS.ACK.', '$JS.FC.', '$SYS.'];

function isAnnounced(filter: string): boolean {
  return !UNANNOUNCED_PREFIXES.some((prefix) => filter.startsWith(prefix));
}

export interface ServiceWatcher {
  /** Additional subjects to report, as byte strings. */
  changed(subject: string, wanted: boolean): void;
  /** This node starts or stops reporting for the whole cluster. */
  review(): void;
}

export interface OwnServicesOptions {
  readonly account: string;
  /** Undefined without JetStream. */
  readonly cluster: ClusterNode | undefined;
  /** Empty for none. */
  readonly domain: string;
  readonly delegates: Delegates;
}

export class OwnServices {
  readonly #options: OwnServicesOptions;
  readonly #watchers = new Map<ServiceWatcher, LeafPeer>();
  readonly #ackEpochs = new WeakMap<StreamAssignment, AckEpoch>();

  constructor(options: OwnServicesOptions) {
    this.#options = options;
    const { account, cluster, delegates } = options;
    cluster?.catalogue.onChange(({ previous, current }) => {
      if (previous?.account === account && previous.group !== current?.group) this.#announce(previous, false);
      if (current?.account === account && current.group !== previous?.group) this.#announce(current, true);
    });
    delegates.onChange(() => {
      for (const [watcher, peer] of this.#watchers) {
        peer.isDelegate = delegates.isDelegate(peer);
        this.#announceAll(watcher, peer.reach.handlers);
      }
    });
  }

  hasStream(name: string): boolean {
    const { cluster, account } = this.#options;
    return cluster?.catalogue.stream(account, name) !== undefined;
  }

  /** Gives the leading zeros by which the stream's acks name it as a copy. Undefined: there is no such stream. */
  ackEpochOf(name: string): AckEpoch | undefined {
    const { cluster, account } = this.#options;
    const stream = cluster?.catalogue.stream(account, name);
    if (stream === undefined) return undefined;
    let ackEpoch = this.#ackEpochs.get(stream);
    if (ackEpoch === undefined) {
      const beganAsMirror = (stream.firstConfig ?? stream.config).mirror !== undefined;
      this.#ackEpochs.set(stream, (ackEpoch = new AckEpoch({ ...stream, beganAsMirror })));
    }
    return ackEpoch;
  }

  /** True if `peer` is told about the handlers of this interest. */
  announcesTo(peer: LeafPeer, { filter, handlers }: Interest): boolean {
    if (!peer.reach.handlers) return false;
    return handlers.some(({ subscriber }) => subscriber.kind !== 'service' || isAnnounced(filter));
  }

  /** Reports existing streams at once, and then every change. Returns a function that ends this. */
  watch(peer: LeafPeer, watcher: ServiceWatcher): () => void {
    this.#watchers.set(watcher, peer);
    peer.isDelegate = this.#options.delegates.isDelegate(peer);
    if (peer.reach.handlers) this.#announceAll(watcher, true);
    return () => this.#watchers.delete(watcher);
  }

  #announceAll(watcher: ServiceWatcher, wanted: boolean): void {
    const { cluster, account } = this.#options;
    for (const stream of cluster?.catalogue.streams(account) ?? []) this.#announceTo(watcher, stream, wanted);
    watcher.review();
  }

  #announce(stream: StreamAssignment, wanted: boolean): void {
    for (const [watcher, peer] of this.#watchers) if (peer.reach.handlers) this.#announceTo(watcher, stream, wanted);
  }

  /** Reports the subjects on which clients answer the stream's consumers. */
  #announceTo(watcher: ServiceWatcher, { account, name }: StreamAssignment, wanted: boolean): void {
    const address = { domain: this.#options.domain, account, stream: name };
    for (const layout of ['short', 'long'] as const) {
      const { ack, flowControl } = replySubjects(layout, address);
      watcher.changed(byteString(`${ack}>`), wanted);
      watcher.changed(byteString(`${flowControl}>`), wanted);
    }
  }
}
