/** The router's view of a server at the other end of a leaf link. */
import type { Message } from '../protocol/index.ts';
import { type Reach, REACH_FROM } from './reach.ts';
import type { LinkPeer, Sender } from './subscription.ts';

export type LinkSender = Pick<Sender, 'publisher' | 'isOwn' | 'choice'>;

/** The link to the server. */
export interface LeafPort {
  readonly pendingBytes: number;
  readonly isFallingBehind?: boolean;
  /** Whether the permissions of the link allow sending the message. */
  mayLeave(message: Message): boolean;
  /**
   * Copies and sends the message, for one member of each group in `groups`, and for all other receivers unless the
   * sender's choice leaves those out. Returns false if it had to be dropped.
   */
  send(message: Message, groups: readonly Buffer[], from: LinkSender): boolean;
}

export class LeafPeer implements LinkPeer {
  readonly kind = 'link';
  readonly name: string;
  /** Whether the server at the other end is the hub. */
  readonly isHub: boolean;
  /** Cluster of the other server. If it is in no cluster, this is the server's name. */
  readonly cluster: string;
  /** Equals `cluster` if the other server is a spoke. Empty for a hub. */
  readonly spokeCluster: string;
  /** Whether the server must not learn of the interest of spokes. */
  readonly isolated: boolean;
  /** Whether the server continues the traces of messages. */
  readonly traces: boolean;
  /** Whether this node subscribes at the hub for the handlers of the whole cluster. */
  isDelegate = false;
  readonly #port: LeafPort;

  constructor(port: LeafPort, settings: Pick<LeafPeer, 'name' | 'isHub' | 'cluster' | 'isolated' | 'traces'>) {
    this.#port = port;
    this.name = settings.name;
    this.isHub = settings.isHub;
    this.cluster = settings.cluster;
    this.spokeCluster = settings.isHub ? '' : settings.cluster;
    this.isolated = settings.isolated;
    this.traces = settings.traces;
  }

  /** The reach of messages from this server. */
  get reach(): Reach {
    if (!this.isHub) return REACH_FROM.spoke;
    return this.isDelegate ? REACH_FROM.hub : REACH_FROM.hubOfOtherNode;
  }

  get pendingBytes(): number {
    return this.#port.pendingBytes;
  }

  hasSlowReader(): boolean {
    return this.#port.isFallingBehind === true;
  }

  mayLeave(message: Message): boolean {
    return this.#port.mayLeave(message);
  }

  send(message: Message, from: Sender, groups: readonly Buffer[]): boolean {
    // The client may have subscribed to its reply inbox in this turn, and the other server must learn of that before
    // the request.
    from.account.flushChanges();
    return this.#port.send(message, groups, from);
  }
}
