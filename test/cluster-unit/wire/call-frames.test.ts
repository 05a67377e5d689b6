/** Tests that the table of calls and proto/calls.proto agree, and which protocols of peers are accepted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CallName } from '../../../src/cluster/index.ts';
import { decodeReply, decodeRequest, encodeReply } from '../../../src/cluster/wire/call-frames.ts';
import { millrace } from '../../../src/cluster/wire/coding.ts';
import { PROTOCOL_VERSION, protocolMismatch } from '../../../src/cluster/wire/versions.ts';
import fc from '../../harness/properties.ts';
import { LAST_RELEASE, RELEASES } from '../../harness/releases.ts';
import { describe } from '../link-harness.ts';
import { CALL_SAMPLES, RESCUE_SAMPLE } from './call-samples.ts';
import { answered, asked } from './round-trips.ts';

/** Protobuf can't tell an absent list or text from an empty one, so the result may have more members. */
function assertHolds(actual: unknown, expected: object): void {
  assert.deepEqual(actual, { ...(actual as object), ...expected });
}

test('proto/calls.proto has the calls of the table, and no others', () => {
  const fields = Object.entries(millrace.Request.prototype).filter(([, preset]) => preset === null);
  assert.deepEqual(fields.map(([name]) => name).sort(), [...Object.keys(CALL_SAMPLES), 'rescue'].sort());
});

test('every field of every question and answer arrives', () => {
  for (const [name, [question, answer]] of Object.entries(CALL_SAMPLES)) {
    const call = name as CallName;
    assert.deepEqual(asked(call, question as never), question, call);
    const arrived = answered(call, answer as never);
    if (call === 'api') assertHolds(arrived, answer!);
    else assert.deepEqual(arrived, answer, call);
  }
});

test('every step of a rescue arrives, and so does its answer', () => {
  const [questions, answers] = RESCUE_SAMPLE;
  for (const [step, question] of [...Object.entries(questions), ['survey', {}] as const]) {
    assert.deepEqual(asked('rescue', { [step]: question }), { [step]: question });
  }
  for (const [step, answer] of Object.entries(answers)) {
    assert.deepEqual(answered('rescue', { [step]: answer }), { [step]: answer });
  }
  assert.deepEqual(answered('rescue', { claim: undefined } as never), {});
});

test('no answer differs from an empty one, and no selection of jobs from an empty one', () => {
  const [query] = CALL_SAMPLES.readDeadLetters;
  for (const call of ['leaderLoad', 'api', 'restore', 'storeDeadLetters', 'removeDeadLetters'] as const) {
    assert.equal(answered(call, undefined), undefined, call);
  }
  assert.deepEqual(answered('restore', {}), {});
  assert.deepEqual(answered('leaderLoad', { messagesPerSecond: 0 }), { messagesPerSecond: 0 });
  for (const chosen of [{}, { sequences: [] }]) {
    const question = { ...query, selection: { stream: 'S', consumer: 'c', ...chosen } };
    assert.deepEqual(asked('readDeadLetters', question as never), question);
  }
});

test('answers from leaders include their progress, and requests include the progress that the answer needs', () => {
  const [{ account, subject, headers, body }, full] = CALL_SAMPLES.api;
  const request = { account, subject, headers, body, forwarded: false };
  for (const answer of [full, { ...full, headers: undefined }, { ...full, progress: undefined }] as const) {
    const none = { headers: undefined, progress: undefined, runs: [] };
    assert.deepEqual({ ...none, ...(answered('api', answer as never) as object) }, { ...none, ...answer });
  }
  for (const each of [request, { ...request, notBefore: 41 }]) {
    assert.deepEqual(asked('api', each as never), each);
  }
  for (const kind of ['none', 'noResponders'] as const) assertHolds(answered('api', { kind }), { kind });
  assert.deepEqual(answered('api', { kind: 'messages', runs: [Buffer.from('no run')] }), {
    kind: 'none',
  });
});

test('a refusal and a failure arrive with their reason', async () => {
  const outcomes = fc.constantFrom('failed' as const, 'refused' as const);
  await fc.assert(
    fc.property(fc.maxSafeNat(), outcomes, fc.string(), (id, outcome, reason) => {
      const reply = { id, outcome, reason };
      assert.deepEqual(
        decodeReply(encodeReply(reply, 'api'), () => 'api'),
        reply,
      );
    }),
  );
});

test("half of a surrogate pair in a client's text does not make its request malformed", () => {
  assert.deepEqual(asked('usage', { account: 'a\ud800😀', totalsOnly: false }), {
    account: 'a\ufffd😀',
    totalsOnly: false,
  });
});

test('a call of a later version is recognised as unknown', () => {
  const later = Buffer.from([0x08, 5, 0xfa, 0x07, 0]);
  assert.deepEqual(decodeRequest(later), { id: 5, call: undefined, question: undefined });
});

test('the handshake accepts the last release and the next one, and refuses all others', () => {
  const mismatch = (version: string, protocol: number, oldestProtocol = protocol): string | undefined => {
    const from = { ...describe('n2', ''), version };
    const refusal = protocolMismatch({
      protocol,
      oldestProtocol,
      from,
      cluster: '',
      secret: '',
      to: '',
      link: 0,
      session: 1,
    });
    assert.notEqual(refusal?.isMistake, false, 'no rescue is advised');
    return refusal?.message;
  };
  assert.equal(mismatch(`${LAST_RELEASE.version}+1a2b3c4d`, LAST_RELEASE.protocol), undefined);
  assert.equal(mismatch('1.0.0', PROTOCOL_VERSION + 1, PROTOCOL_VERSION), undefined);
  assert.match(mismatch('1.1.0', PROTOCOL_VERSION + 2, PROTOCOL_VERSION + 1)!, /protocol \d+ is not spoken here/);
  for (const { version, protocol } of RELEASES.slice(0, -1)) {
    const reason = mismatch(version, protocol)!;
    assert.match(reason, new RegExp(`^n2 advertises version ${version}, which is too old.*: stop all nodes`));
  }
});
