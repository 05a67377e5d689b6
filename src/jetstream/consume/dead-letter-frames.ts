/**
 * Owns the form of dead letters between nodes. A request is `u32 length of the head | head in JSON | messages in stored
 * form`. The answer is the results in JSON, or empty if the node can't store dead letters now.
 */
import type { TimestampUs } from '../../base/brand.ts';
import { FrameReader, FrameWriter } from '../../base/bytes/frame-fields.ts';
import type { DeadLetterBatch, DeadLetterResult } from '../../consumer/index.ts';
import type { GroupId } from '../../raft/index.ts';

interface Head {
  readonly group: GroupId;
  readonly origin: string;
  readonly sinceUs: TimestampUs;
  readonly letters: readonly (readonly [seq: number, bytes: number])[];
}

export function encodeBatch(group: GroupId, { idPrefix: origin, sinceUs, letters }: DeadLetterBatch): Buffer {
  const head: Head = { group, origin, sinceUs, letters: letters.map(({ seq, message }) => [seq, message.length]) };
  const json = Buffer.from(JSON.stringify(head));
  return new FrameWriter().u32(json.length).finish([json, ...letters.map(({ message }) => message)]);
}

/** The messages are views of `frame`. */
export function decodeBatch(frame: Buffer): { readonly group: GroupId; readonly batch: DeadLetterBatch } {
  const reader = new FrameReader(frame);
  const { group, origin, sinceUs, letters } = JSON.parse(reader.text(reader.u32())) as Head;
  const views = letters.map(([seq, bytes]) => ({ seq, message: reader.bytes(bytes) }));
  return { group, batch: { idPrefix: origin, sinceUs, letters: views } };
}

export function encodeResults(results: readonly DeadLetterResult[] | undefined): Buffer {
  return Buffer.from(results === undefined ? '' : JSON.stringify(results));
}

export function decodeResults(frame: Buffer): readonly DeadLetterResult[] | undefined {
  return frame.length === 0 ? undefined : (JSON.parse(frame.toString()) as DeadLetterResult[]);
}
