/**
 * Tests protocol 1 against bytes that the code of version 0.2.0 has sent. recorded.json has each with its meaning, so
 * reading them proves one direction of an upgrade, and writing the same bytes the other.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { CallName } from '../../../../src/cluster/index.ts';
import { PROTOCOL_1 } from '../../../../src/cluster/wire/protocol-1/index.ts';
import { SERVICES } from '../../../../src/cluster/wire/protocol-1/services.ts';
import type { Reply, Request } from '../../../../src/cluster/wire/protocol.ts';
import type { RaftFrame } from '../../../../src/raft/index.ts';
import { link } from '../raft-samples.ts';

/** The bytes are in base64. */
interface Recorded {
  readonly calls: readonly {
    readonly requestBytes: string;
    readonly request: Request & { readonly call: CallName };
    readonly replyBytes: string;
    readonly reply: Reply;
  }[];
  readonly frames: readonly { readonly bytes: string; readonly frame: RaftFrame }[];
}

const { calls, frames } = JSON.parse(
  readFileSync(join(import.meta.dirname, 'recorded.json'), 'utf8'),
  (_key, value: { readonly latin1?: string }) =>
    value.latin1 === undefined ? value : Buffer.from(value.latin1, 'latin1'),
) as Recorded;

/** JSON has no undefined, so the recorded values lack such members. */
function assertMeans(actual: unknown, recorded: object): void {
  assert.deepEqual(JSON.parse(JSON.stringify(actual)), JSON.parse(JSON.stringify(recorded)));
}

test('the recording has every call of protocol 1, and every kind of frame', () => {
  assert.deepEqual(new Set(calls.map(({ request }) => request.call)), new Set(Object.keys(SERVICES)));
  const kinds = frames.map(({ frame }) => ('kind' in frame ? frame.kind : frame[0]!.message.kind));
  assert.equal(new Set(kinds).size, 15);
});

test('this version reads the requests and replies of 0.2.0, and writes the same bytes', () => {
  for (const { requestBytes, request, replyBytes, reply } of calls) {
    assertMeans(PROTOCOL_1.decodeRequest(Buffer.from(requestBytes, 'base64')), request);
    assert.equal(PROTOCOL_1.encodeRequest(request)?.toString('base64'), requestBytes, request.call);
    assertMeans(
      PROTOCOL_1.decodeReply(Buffer.from(replyBytes, 'base64'), () => request.call),
      reply,
    );
    assert.equal(PROTOCOL_1.encodeReply(reply, request.call).toString('base64'), replyBytes, request.call);
  }
});

test("this version reads Raft's frames of 0.2.0, and writes the same bytes", () => {
  for (const { bytes, frame } of frames) {
    assertMeans(PROTOCOL_1.decodeRaft(Buffer.from(bytes, 'base64'), link), frame);
    assert.equal(PROTOCOL_1.encodeRaft(frame).toString('base64'), bytes);
  }
});

test('the service that 0.2.0 asks only for the sake of a reply is recognised as unknown', () => {
  const request = Buffer.concat([Buffer.from([0x08, 5, 0x12, 12]), Buffer.from('leaf-speaker')]);
  assert.deepEqual(PROTOCOL_1.decodeRequest(request), { id: 5, call: undefined, question: undefined });
});
