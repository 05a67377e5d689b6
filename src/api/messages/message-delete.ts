/**
 * Handles STREAM.MSG.DELETE, which removes one message by its sequence. Unless `no_erase` is set, its block is
 * rewritten without it.
 */
import { flag, uint64 } from '../../base/api/api-decoder.ts';
import { BAD_REQUEST, messageDeleteFailed, sequenceNotFound, STREAM_SEALED } from '../../base/api/api-errors.ts';
import type { ApiError } from '../../base/api/api-errors.ts';
import type { Seq } from '../../base/brand.ts';
import type { StreamConfig, StreamIndex } from '../../stream/index.ts';
import { decodeBody, failure, flawOf, isEmptyBody, success } from '../call.ts';
import type { Endpoint } from '../call.ts';

const REQUEST = { rootType: 'JSApiMsgDeleteRequest', fields: { seq: uint64, no_erase: flag } } as const;

export const MESSAGE_DELETE: Endpoint = {
  subject: 'STREAM.MSG.DELETE.*',
  responseType: 'stream_msg_delete_response',
  answeredBy: 'streamLeader',
  sees: 'removals',
  malformed: (call) => (isEmptyBody(call.request.body) ? BAD_REQUEST : flawOf(decodeBody(call, REQUEST))),

  async handle(call) {
    if (isEmptyBody(call.request.body)) return failure(BAD_REQUEST);
    const body = decodeBody(call, REQUEST);
    if (!body.ok) return failure(body.error);
    const { stream } = call;
    if (stream.config.sealed) return failure(STREAM_SEALED);
    if (stream.config.denyDelete) return failure(messageDeleteFailed('message delete not permitted'));
    const seq = body.value.seq ?? 0;
    // This check only saves a log entry, and may need the disk. Applying the entry repeats it.
    if (!stream.awaitsDisk) {
      await stream.readBarrier();
      const missing = await stream.query((index) => missingMessage(index, stream.config, seq));
      if (missing !== undefined) return failure(missing);
    }
    const result = await stream.execute({ op: 'deleteMessage', seq, erase: body.value.no_erase !== true });
    return result.kind === 'done' ? success({ success: true }) : failure(result.error);
  },
};

/**
 * Returns the error for a missing sequence. In the reference server it depends on the type of storage, and clients may
 * rely on that.
 */
function missingMessage(index: StreamIndex, { storage }: StreamConfig, seq: number): ApiError | undefined {
  if (seq > 0 && index.isLive(seq as Seq)) return undefined;
  if (storage === 'file') {
    const { firstSeq, lastSeq } = index.state();
    if (seq > lastSeq) return messageDeleteFailed('stream store EOF');
    if (seq < Math.max(1, firstSeq)) return messageDeleteFailed('no message found');
  }
  return sequenceNotFound(seq);
}
