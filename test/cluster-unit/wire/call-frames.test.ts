/** Tests that the table of calls and proto/calls.proto agree, and the choice of a protocol for a peer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CallName } from '../../../src/cluster/index.ts';
import { millrace } from '../../../src/cluster/wire/coding.ts';
import { PROTOCOL_1 } from '../../../src/cluster/wire/protocol-1/index.ts';
import { CURRENT_PROTOCOL, protocolFor } from '../../../src/cluster/wire/versions.ts';
import fc from '../../harness/properties.ts';
import { RELEASES } from '../../harness/releases.ts';
import { describe } from '../link-harness.ts';
import { CALL_SAMPLES, RESCUE_SAMPLE } from './call-samples.ts';
import { answeredThrough, askedThrough, PROTOCOLS } from './protocols.ts';

/** Protobuf can't tell an absent list or text from an empty one, so the result may have more members. */
function assertHolds(actual: unknown, expected: object): void {
  assert.deepEqual(actual, { ...(actual as object), ...expected });
}

test('proto/calls.proto has the calls of the table, and no others', () => {
  const fields = Object.entries(millrace.Request.prototype).filter(([, preset]) => preset === null);
  assert.deepEqual(fields.map(([name]) => name).sort(), [...Object.keys(CALL_SAMPLES), 'rescue'].sort());
});

test('every field of every question and answer arrives', () => {
  for (const protocol of PROTOCOLS) {
    for (const [name, [question, answer]] of Object.entries(CALL_SAMPLES)) {
      const call = name as CallName;
      if (call === 'witness' && protocol === PROTOCOL_1) continue;
      assert.deepEqual(askedThrough(protocol, call, question as never), question, call);
      const arrived = answeredThrough(protocol, call, answer as never);
      if (call === 'api') assertHolds(arrived, answer!);
      else assert.deepEqual(arrived, answer, call);
    }
  }
});

test('every step of a rescue arrives, and so does its answer', () => {
  const [questions, answers] = RESCUE_SAMPLE;
  for (const [step, question] of [...Object.entries(questions), ['survey', {}] as const]) {
    assert.deepEqual(askedThrough(CURRENT_PROTOCOL, 'rescue', { [step]: question }), { [step]: question });
  }
  for (const [step, answer] of Object.entries(answers)) {
    assert.deepEqual(answeredThrough(CURRENT_PROTOCOL, 'rescue', { [step]: answer }), { [step]: answer });
  }
  assert.deepEqual(answeredThrough(CURRENT_PROTOCOL, 'rescue', { claim: undefined } as never), {});
});

test('no answer differs from an empty one, and no selection of jobs from an empty one', () => {
  const [query] = CALL_SAMPLES.readDeadLetters;
  for (const protocol of PROTOCOLS) {
    for (const call of ['leaderLoad', 'api', 'restore', 'storeDeadLetters', 'removeDeadLetters'] as const) {
      assert.equal(answeredThrough(protocol, call, undefined), undefined, call);
    }
    assert.deepEqual(answeredThrough(protocol, 'restore', {}), {});
    assert.deepEqual(answeredThrough(protocol, 'leaderLoad', { messagesPerSecond: 0 }), { messagesPerSecond: 0 });
    for (const chosen of [{}, { sequences: [] }]) {
      const question = { ...query, selection: { stream: 'S', consumer: 'c', ...chosen } };
      assert.deepEqual(askedThrough(protocol, 'readDeadLetters', question as never), question);
    }
  }
});

test('answers from leaders include their progress, and requests include the progress that the answer needs', () => {
  const [{ account, subject, headers, body }, full] = CALL_SAMPLES.api;
  const request = { account, subject, headers, body, forwarded: false };
  for (const protocol of PROTOCOLS) {
    for (const answer of [full, { ...full, headers: undefined }, { ...full, progress: undefined }] as const) {
      const none = { headers: undefined, progress: undefined, runs: [] };
      assert.deepEqual(
        { ...none, ...(answeredThrough(protocol, 'api', answer as never) as object) },
        { ...none, ...answer },
      );
    }
    for (const each of [request, { ...request, notBefore: 41 }]) {
      assert.deepEqual(askedThrough(protocol, 'api', each as never), each);
    }
    for (const kind of ['none', 'noResponders'] as const)
      assertHolds(answeredThrough(protocol, 'api', { kind }), { kind });
    assert.deepEqual(answeredThrough(protocol, 'api', { kind: 'messages', runs: [Buffer.from('no run')] }), {
      kind: 'none',
    });
  }
});

test('a refusal and a failure arrive with their reason', () => {
  const outcomes = fc.constantFrom('failed' as const, 'refused' as const);
  fc.assert(
    fc.property(
      fc.constantFrom(...PROTOCOLS),
      fc.maxSafeNat(),
      outcomes,
      fc.string(),
      (protocol, id, outcome, reason) => {
        const reply = { id, outcome, reason };
        assert.deepEqual(
          protocol.decodeReply(protocol.encodeReply(reply, 'api'), () => 'api'),
          reply,
        );
      },
    ),
  );
});

test("half of a surrogate pair in a client's text does not make its request malformed", () => {
  assert.deepEqual(askedThrough(CURRENT_PROTOCOL, 'usage', { account: 'a\ud800😀' }), { account: 'a\ufffd😀' });
});

test('a call of a later version is recognised as unknown, and one that the last release lacks has no bytes there', () => {
  const later = Buffer.from([0x08, 5, 0xfa, 0x07, 0]);
  assert.deepEqual(CURRENT_PROTOCOL.decodeRequest(later), { id: 5, call: undefined, question: undefined });
  for (const call of ['witness', 'rescue'] as const) {
    assert.equal(PROTOCOL_1.encodeRequest({ id: 1, call, question: {} }), undefined);
  }
});

test('the handshake chooses the newest common protocol, and refuses versions before 0.2.0', () => {
  const chosen = (protocol: number, oldestProtocol: number, { version, applyLevel } = RELEASES.at(-1)!): unknown => {
    const from = { ...describe('n2', ''), version, applyLevel };
    return protocolFor({ protocol, oldestProtocol, from, cluster: '', secret: '', to: '', link: 0, session: 1 });
  };
  assert.equal(chosen(2, 1), CURRENT_PROTOCOL);
  assert.equal(chosen(3, 2), CURRENT_PROTOCOL);
  assert.match(chosen(4, 3) as string, /protocol 4 is not spoken here/);
  for (const release of RELEASES.filter(({ protocol }) => protocol === 1)) {
    const tooOld = 'n2 runs version 0.1.0, which is too old for this cluster: upgrade every node to 0.2.0 first';
    assert.equal(chosen(1, 1, release), release.version === '0.2.0' ? PROTOCOL_1 : tooOld);
  }
});
