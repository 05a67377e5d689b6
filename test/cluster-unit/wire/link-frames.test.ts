import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeReply, decodeRequest } from '../../../src/cluster/wire/call-frames.ts';
import { millrace } from '../../../src/cluster/wire/coding.ts';
import { decodePacket, encodePacket } from '../../../src/cluster/wire/packet.ts';
import fc from '../../harness/properties.ts';
import type { GroupId, Term } from '../../../src/raft/index.ts';
import * as wire from '../../../src/cluster/wire/link-frames.ts';
import { describe, nodeId } from '../link-harness.ts';
import { answered, asked } from './round-trips.ts';

/** `deepEqual` also compares prototypes. */
const NO_NULL_PROTOTYPE = { noNullPrototype: true };
const name = fc.string({ minLength: 1, maxLength: 20 });
const integer = fc.maxSafeNat();
const body = fc.uint8Array({ maxLength: 100 }).map((bytes) => Buffer.from(bytes));

test('decoding a packet returns its frames in order, without copying them', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.integer({ min: 1, max: 200 }), body)), (frames) => {
      const kinds = frames.map(([kind]) => kind);
      const bodies = frames.map(([, bytes]) => bytes);
      const packet = encodePacket(kinds, bodies, 0, frames.length);
      const decoded: [number, Buffer][] = [];
      assert.ok(decodePacket(packet, (kind, bytes) => decoded.push([kind, bytes]) > 0));
      assert.deepEqual(decoded, frames);
      for (const [, bytes] of decoded) assert.ok(bytes.length === 0 || bytes.buffer === packet.buffer);
    }),
  );
});

test('packets have the bytes of the generated code, which decodes them alike', async () => {
  await fc.assert(
    fc.property(fc.array(fc.record({ kind: fc.integer({ min: 1, max: 200 }), body }, NO_NULL_PROTOTYPE)), (frames) => {
      const packet = encodePacket(
        frames.map(({ kind }) => kind),
        frames.map((frame) => frame.body),
        0,
        frames.length,
      );
      assert.deepEqual(packet, millrace.Packet.encode({ frames }).finish());
      const decoded: object[] = [];
      assert.ok(decodePacket(packet, (kind, bytes) => decoded.push({ kind, body: bytes }) > 0));
      assert.deepEqual(
        decoded,
        millrace.Packet.decode(packet).frames.map(({ kind, body: bytes }) => ({ kind, body: bytes })),
      );
    }),
  );
});

test('a packet contains only the selected frames', () => {
  const packet = encodePacket([1, 2, 3], [Buffer.from('a'), Buffer.from('b'), Buffer.from('c')], 1, 2);
  const kinds: number[] = [];
  decodePacket(packet, (kind) => kinds.push(kind) > 0);
  assert.deepEqual(kinds, [2]);
});

test('nodes, interest and leaders are decoded as they were encoded', async () => {
  const queue = fc.option(name, { nil: undefined });
  const interest = fc.record({ account: name, subject: name, queue, members: fc.nat() }, NO_NULL_PROTOTYPE);
  const leadership = fc.record({ group: integer, term: integer, leading: fc.boolean() }, NO_NULL_PROTOTYPE);
  await fc.assert(
    fc.property(name, integer, fc.array(interest), fc.array(leadership), (text, id, interests, table) => {
      const from = {
        ...describe(text, '[::1]:1'),
        clientUrls: [text],
        webSocketUrls: [text],
        tags: ['az:1'],
        metaId: text,
        expectedNodes: 3,
      };
      const hello = {
        protocol: 1,
        oldestProtocol: 1,
        cluster: text,
        secret: text,
        from,
        to: '',
        link: 2,
        session: id,
        wallMs: id || 1,
      };
      assert.deepEqual(wire.decodeHello(wire.encodeHello(hello)), hello);
      assert.deepEqual(wire.decodeNodes(wire.encodeNodes([from, from])), [from, from]);
      assert.deepEqual(wire.decodeInterests(wire.encodeInterests(interests)), interests);
      const leaderships = table.map((row) => ({
        ...row,
        group: row.group as GroupId,
        term: row.term as Term,
        identity: row.group % 2 ** 32,
      }));
      const told = wire.decodeLeaderships(wire.encodeLeaderships(true, leaderships));
      assert.deepEqual(told, { complete: true, leaderships });
    }),
  );
});

test("messages for forming a group, and a node's state, are decoded as they were encoded", async () => {
  const node = name.map(nodeId);
  const ballot = fc.record({ round: fc.nat(), node }, NO_NULL_PROTOTYPE);
  const group = fc.record({ id: name, voters: fc.array(node), learners: fc.array(node) }, NO_NULL_PROTOTYPE);
  const maybe = <T>(arbitrary: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> =>
    fc.option(arbitrary, { nil: undefined });
  await fc.assert(
    fc.property(
      maybe(ballot),
      maybe(ballot),
      maybe(group),
      maybe(group),
      (promised, acceptedBallot, accepted, formed) => {
        const request = { step: 'accept', ballot: promised, value: accepted } as const;
        const reply = { granted: true, promised, acceptedBallot, accepted };
        assert.deepEqual(asked('form', request), request);
        assert.deepEqual(answered('form', reply), reply);
        if (formed !== undefined) assert.deepEqual(answered('join', formed), formed);
        const addresses = new Map([[nodeId('n1'), 'host:1']]);
        const former = { formerIds: ['before'], survivors: [nodeId('n1'), nodeId('n2')], next: formed, firstGroup: 7 };
        const state = { promised, acceptedBallot, accepted, formed, addresses, ...former };
        assert.deepEqual(wire.decodeNodeState(wire.encodeNodeState(state)), state);
      },
    ),
  );
});

test("a size in a node's description that is not an exact number is lowered, not refused", () => {
  const elastic = { ...describe('n1', 'host:1'), fileLimitBytes: 2 ** 62 };
  assert.equal(wire.decodeDescription(wire.encodeDescription(elastic))?.fileLimitBytes, Number.MAX_SAFE_INTEGER);
});

const DECODERS: readonly ((bytes: Buffer) => unknown)[] = [
  wire.decodeHello,
  wire.decodeDescription,
  wire.decodeNodes,
  wire.decodeInterests,
  wire.decodeLeaderships,
  wire.decodeNodeState,
  (bytes) => decodePacket(bytes, () => true),
  decodeRequest,
  ...(['form', 'join', 'api'] as const).map((call) => (bytes: Buffer) => decodeReply(bytes, () => call)),
];

test('arbitrary bytes are refused without an exception', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      for (const decode of DECODERS) decode(Buffer.from(bytes));
    }),
  );
  const whole = wire.encodeNodes([describe('n1', 'host:1')]);
  for (let cut = 1; cut < whole.length; cut++) wire.decodeNodes(whole.subarray(0, cut));
  assert.equal(
    decodePacket(Buffer.from([0x0a, 0xff, 0xff, 0xff, 0xff, 0x0f]), () => assert.fail()),
    false,
  );
});

test('integers above the safe range, names that are too long and tables of unequal length are refused', () => {
  const tooLarge = Buffer.from([0x08, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01]);
  assert.equal(decodeRequest(tooLarge), undefined);
  assert.equal(
    decodeReply(tooLarge, () => 'echo'),
    undefined,
  );
  // Two groups, but only one term.
  const uneven = Buffer.from([0x12, 2, 1, 2, 0x1a, 1, 1, 0x22, 1, 1]);
  assert.equal(wire.decodeLeaderships(uneven), undefined);
  assert.equal(wire.decodeNodes(wire.encodeNodes([])), undefined);
  assert.equal(wire.decodeNodes(wire.encodeNodes([describe('x'.repeat(257), 'host:1')])), undefined);
  assert.equal(wire.decodeNodes(wire.encodeNodes([describe('', 'host:1')])), undefined);
  const nameless = { account: 'A', subject: '', queue: undefined, members: 1 };
  assert.equal(wire.decodeInterests(wire.encodeInterests([nameless])), undefined);
});
