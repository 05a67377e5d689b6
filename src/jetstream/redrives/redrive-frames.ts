/**
 * Owns the form of a redrive's steps between nodes: `u32 length of the head | head in JSON | headers and payload of each
 * job`. An empty frame answers that the node does not lead the stream.
 */
import { FrameReader, FrameWriter } from '../../base/bytes/frame-fields.ts';
import type { ReturningJob } from '../../consumer/index.ts';

type JobHead = Omit<ReturningJob, 'headers' | 'payload'> & {
  readonly bytes: readonly [headers: number, payload: number];
};

/** A question or an answer. Only its jobs are no plain data. */
interface Step {
  readonly jobs?: readonly ReturningJob[];
}

export function encodeStep(step: Step | undefined): Buffer {
  if (step === undefined) return Buffer.alloc(0);
  const jobs = step.jobs?.map(({ headers, payload, ...rest }): JobHead => ({
    ...rest,
    bytes: [headers.length, payload.length],
  }));
  const head = Buffer.from(JSON.stringify({ ...step, jobs }));
  const parts = step.jobs?.flatMap(({ headers, payload }) => [headers, payload]) ?? [];
  return new FrameWriter().u32(head.length).finish([head, ...parts]);
}

/** The parts of the jobs are views of `frame`. */
export function decodeStep(frame: Buffer): Step | undefined {
  if (frame.length === 0) return undefined;
  const reader = new FrameReader(frame);
  const { jobs, ...rest } = JSON.parse(reader.text(reader.u32())) as { readonly jobs?: readonly JobHead[] };
  const whole = jobs?.map(({ bytes, ...job }) => ({
    ...job,
    headers: reader.bytes(bytes[0]),
    payload: reader.bytes(bytes[1]),
  }));
  return whole === undefined ? rest : { ...rest, jobs: whole };
}
