/** Tests the pure parts between bytes and messages: topics and subjects, the reader, records, and Sparkplug's time. */
import assert from 'node:assert/strict';
import { decodeRecord, parseFilter, subjectOfTopic, topicOfSubject } from '../../src/mqtt/core/index.ts';
import { withDeathTime } from '../../src/mqtt/core/message/sparkplug.ts';
import { widestSubjects } from '../../src/mqtt/core/message/topics.ts';
import { fuzzMqtt } from '../fuzz/mqtt-fuzzer.ts';
import { test } from '../harness/computing-test.ts';
import { sampleCount } from '../harness/seeds.ts';

test('topics and subjects map to each other as in the reference server, and blanks and stars reversibly', () => {
  const pairs = {
    'a/b': 'a.b',
    'a/': 'a./',
    'a//b': 'a./.b',
    'a///b': 'a././.b',
    '/a': '/.a',
    '/': '/./',
    '//a': '/./.a',
    'a//': 'a././',
    'a.b/c': 'a//b.c',
    '.': '//',
    'a./b': 'a//.b',
    'a/.b': 'a.//b',
    'a b/ ': 'a/%20b./%20',
    '.%20': '//%20',
    '*/>/a*': '/%2A./%3E.a*',
  };
  for (const [topic, subject] of Object.entries(pairs))
    assert.deepEqual([subjectOfTopic(topic), topicOfSubject(subject)], [subject, topic]);
});

test('a subject keeps its slashes in a topic, and brings no wildcard', () => {
  assert.deepEqual(['a/b', 'a.+', '#'].map(topicOfSubject), ['a/b', 'a/%2B', '%23']);
});

test('filters become subjects, and a consumer gets only the widest', () => {
  assert.deepEqual(parseFilter('$share/a b/x/+/#'), { subjects: ['x.*.>', 'x.*'], group: 'a%20b' });
  for (const bad of ['', 'a#', '+a', '#/a', '$share/g', '$share//a', '$share/+/a'])
    assert.equal(parseFilter(bad), undefined);
  assert.deepEqual(widestSubjects(['a.b', 'a.*', 'a.>', 'a', '*.b', 'c.b', 'a']), ['*.b', 'a', 'a.>']);
});

test('damaged sessions are read the same however they are cut (npm run fuzz has more)', () => {
  for (let seed = 1; seed <= sampleCount(3000); seed++)
    assert.doesNotThrow(() => {
      fuzzMqtt(seed);
    }, `seed ${seed}`);
});

test('what a client has stored under the subject of a session is no record, unless it has the shape of one', () => {
  const owns = [
    '1',
    '{"filters":[],"outbox":{}}',
    '{"filters":[1]}',
    '{"filters":[],"will":{}}',
    '{"filters":[],"owner":1}',
    '{"filters":[],"former":[null]}',
  ];
  for (const text of [
    '',
    'null',
    '{}',
    '{"id":"a","cons":{"a":null}}',
    ...owns.map((own) => `{"id":"a","millrace":${own}}`),
  ])
    assert.equal(decodeRecord(Buffer.from(text), 0), undefined, text);
});

test("a death's time is replaced or added, and a payload that is no protobuf stays", () => {
  const stamped = (hex: string): string =>
    withDeathTime('spBv1//0.g.NDEATH.n', Buffer.from(hex, 'hex'), 300).toString('hex');
  assert.deepEqual(['0801120161', '120161', '', '1205', 'ff'].map(stamped), [
    '08ac02120161',
    '12016108ac02',
    '08ac02',
    '1205',
    'ff',
  ]);
});
