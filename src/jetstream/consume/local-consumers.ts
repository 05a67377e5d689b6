/** Hands the acks and pull requests of clients to the consumers of a stream that this node leads. */
import type { StreamAssignment } from '../../cluster/index.ts';
import type { ConsumerSet } from '../../consumer/index.ts';
import type { GroupId } from '../../raft/index.ts';
import type { AckBorders } from './ack-borders.ts';
import type { ConsumerAddress, ReplyAddress } from './consumer-address.ts';
import type { ForwardedParts, MessageNote } from './consumer-frames.ts';

const NO_PAYLOAD: Buffer = Buffer.alloc(0);

export class LocalConsumers {
  readonly #consumersOf: (group: GroupId) => ConsumerSet | undefined;
  readonly #borders: Pick<AckBorders, 'addresseeOf'>;
  /** Reused for every ack. */
  readonly #ack = {
    subject: NO_PAYLOAD,
    start: 0,
    end: 0,
    open: false,
    isAmbiguous: false,
    payload: NO_PAYLOAD,
    payloadStart: 0,
    payloadEnd: 0,
    reply: '',
  };

  /** `consumersOf` returns undefined if this node has no replica of the stream. */
  constructor(consumersOf: (group: GroupId) => ConsumerSet | undefined, borders: Pick<AckBorders, 'addresseeOf'>) {
    this.#consumersOf = consumersOf;
    this.#borders = borders;
  }

  /** False if this node does not lead the stream, or is about to hand over. */
  isServing(group: GroupId): boolean {
    return this.#consumersOf(group)?.term?.serving === true;
  }

  /** Returns false if there is no such consumer. */
  handle(
    { group, account }: StreamAssignment,
    address: ConsumerAddress,
    parts: ForwardedParts,
    note?: MessageNote,
  ): boolean {
    const consumers = this.#consumersOf(group);
    if (consumers === undefined) return false;
    const { buffer } = parts;
    const reply = parts.replyEnd > parts.replyStart ? buffer.toString('latin1', parts.replyStart, parts.replyEnd) : '';
    switch (address.kind) {
      case 'ack': {
        const addressee = this.#borders.addresseeOf(account, address, note?.sender);
        this.#ack.isAmbiguous = addressee === 'either';
        return addressee === 'foreign' || this.#handleAck(consumers, address, parts, reply);
      }
      case 'next':
        if (note?.replaces === true) consumers.withdrawPulls(address.consumer, reply, note.received);
        return consumers.pull(address.consumer, {
          reply,
          headers: Buffer.from(buffer.subarray(parts.headersStart, parts.headersEnd)),
          body: Buffer.from(buffer.subarray(parts.payloadStart, parts.payloadEnd)),
          endsWithLeader: note?.isKept !== true,
        });
      case 'flowControl':
        return consumers.flowControl(
          address.consumer,
          buffer.toString('latin1', parts.subjectStart, parts.subjectEnd),
          buffer.subarray(parts.headersStart, parts.headersEnd),
        );
    }
  }

  #handleAck(consumers: ConsumerSet, address: ReplyAddress, parts: ForwardedParts, reply: string): boolean {
    const ack = this.#ack;
    ack.subject = parts.buffer;
    ack.start = parts.subjectStart + address.prefix.length;
    ack.end = parts.subjectEnd;
    ack.open = address.account !== undefined;
    ack.payload = parts.buffer;
    ack.payloadStart = parts.payloadStart;
    ack.payloadEnd = parts.payloadEnd;
    ack.reply = reply;
    return consumers.ack(address.consumer, ack);
  }
}
