/**
 * Collects the outgoing Raft messages of all groups during one pass of the host's loop, and sends them in one frame for
 * each peer.
 */
import type { NodeId } from '../../base/brand.ts';
import { clearArray } from '../../base/collections/collections.ts';
import type { GroupMessage, PeerMessage } from '../messages.ts';
import type { GroupId, RaftTransport } from '../types.ts';

/** A frame is sent at this size, so that none grows too large for a link. */
const MAX_FRAME_BYTES = 4 * 1024 * 1024;
/** While more than this waits on a link, messages that will be repeated anyway are dropped. */
const MAX_PENDING_BYTES = 64 * 1024 * 1024;
/** Counted for the fields of a message, whatever their size on the wire. */
const MESSAGE_BYTES = 76;

interface Queue {
  readonly to: NodeId;
  readonly messages: GroupMessage[];
  bytes: number;
  /** True if the queue contains a leader's messages. */
  leads: boolean;
  /** Messages that wait for `release`, one per group at most. */
  readonly held: Map<GroupId, GroupMessage>;
}

export class MessageOutbox {
  readonly #transport: RaftTransport;
  /** One for each peer, and peers are few. */
  readonly #queues: Queue[] = [];

  constructor(transport: RaftTransport) {
    this.#transport = transport;
  }

  add(message: GroupMessage): void {
    const { to, kind } = message.message;
    const queue = this.#queueOf(to);
    // A later message of the same kind says all that the held one does.
    if (queue.held.get(message.group)?.message.kind === kind) queue.held.delete(message.group);
    const bytes = bytesOf(message.message);
    if (queue.bytes > 0 && queue.bytes + bytes > MAX_FRAME_BYTES) this.#send(queue);
    queue.messages.push(message);
    if (kind === 'appendEntries') queue.leads = true;
    queue.bytes += bytes;
  }

  /** Keeps a message until `release`. It is dropped if its group sends the peer another one of its kind before. */
  hold(message: GroupMessage): void {
    this.#queueOf(message.message.to).held.set(message.group, message);
  }

  /** Queues all held messages. Returns false if there were none. */
  release(): boolean {
    const held = this.#queues.flatMap((queue) => [...queue.held.values()]);
    for (const message of held) this.add(message);
    return held.length > 0;
  }

  #queueOf(to: NodeId): Queue {
    for (const queue of this.#queues) if (queue.to === to) return queue;
    const queue: Queue = { to, messages: [], bytes: 0, leads: false, held: new Map() };
    this.#queues.push(queue);
    return queue;
  }

  /**
   * Sends all queued messages. Calls `led` for every peer that gets messages from a leader on this node, before its
   * frame is sent. Returns the bytes of those frames.
   */
  flush(led: (to: NodeId) => void): number {
    let ledBytes = 0;
    for (const queue of this.#queues) {
      if (queue.leads) {
        led(queue.to);
        ledBytes += queue.bytes;
      }
      queue.leads = false;
      if (queue.messages.length > 0) this.#send(queue);
    }
    return ledBytes;
  }

  #send(queue: Queue): void {
    const { to } = queue;
    if (this.#transport.pendingBytes(to, 'control') < MAX_PENDING_BYTES) {
      this.#transport.send(to, queue.messages, 'control');
    }
    clearArray(queue.messages);
    queue.bytes = 0;
  }
}

function bytesOf(message: PeerMessage): number {
  let bytes = MESSAGE_BYTES;
  if (message.kind === 'appendEntries') for (const { record } of message.entries) bytes += record.length;
  return bytes;
}
