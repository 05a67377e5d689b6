/** The parts of the console's page that need no browser: payloads, and the fields of the editor. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { headerLines, hexDump, indentedJson, readable } from '../../src/console/parts/payload.ts';
import { fulfils } from '../../src/console/parts/rights.ts';
import { readSetting, writeSetting } from '../../src/console/parts/settings.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');

test('a payload is shown as text only if all its bytes are text, except where it was cut', () => {
  assert.equal(readable(bytes('Caf\xc3\xa9')), 'Café');
  assert.equal(readable(bytes('Caf\xe9')), '43 61 66 e9');
  assert.equal(readable(bytes('\xff\xfe')), 'ff fe');
  assert.equal(readable(bytes('Caf\xc3'), true), 'Caf');
  assert.equal(readable(bytes('\x08\x01')), '08 01');
  assert.equal(readable(bytes('a\tb\r\n')), 'a\tb\r\n');
  assert.match(hexDump(bytes('Caf\xe9')), /^0000 {2}43 61 66 e9 +Caf\.$/);
  assert.deepEqual(headerLines(bytes('NATS/1.0\r\nA: b:c\r\nA: \xe9\r\n\r\n')), [
    ['A', 'b:c'],
    ['A', 'e9'],
  ]);
});

test('formatting JSON changes only white space', () => {
  assert.equal(
    indentedJson('{"2":1.10,"1":[9007199254740993,{}],"1":"a, \\"b\\": ["}'),
    '{\n  "2": 1.10,\n  "1": [\n    9007199254740993,\n    {}\n  ],\n  "1": "a, \\"b\\": ["\n}',
  );
  assert.equal(indentedJson('{"cut":'), undefined);
});

test('a field writes only its own member, and refuses a value without a known unit', () => {
  const age = { title: '', key: 'max_age', kind: 'duration' } as const;
  const config = writeSetting({ sealed: false }, age, '1.5h');
  assert.deepEqual(config, { sealed: false, max_age: 5400e9 });
  assert.equal(readSetting(config, age), '90m');
  assert.throws(() => writeSetting(config, age, '90'), /units d, h, m, s/);
  const ordered = writeSetting({ metadata: { own: 'x' } }, { title: '', key: 'millrace.order_by' }, 'subject');
  assert.deepEqual(ordered, { metadata: { own: 'x', 'millrace.order_by': 'subject' } });
});

test('a change is offered if some subject of each of its needs is allowed and not denied', () => {
  const rights = { hasJetStream: true, allow: ['a.mine', 'b.>', 'c.x'], deny: ['b.secret', 'c.>'] };
  for (const needs of [['a.*'], ['a.mine', 'b.*'], [['d', 'b.open']]]) assert.ok(fulfils(rights, needs));
  for (const needs of [['a.other'], ['a.mine', 'b.secret'], ['*.x.y', 'c.*'], [[]]]) assert.ok(!fulfils(rights, needs));
});
