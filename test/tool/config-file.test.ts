/** Tests how the command line describes an edit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { differences, differencesText } from '../../src/tool/config-file.ts';

test("an edit shows each changed key of the metadata on its own line, and none of the server's", () => {
  const before = { metadata: { team: 'a', kept: 'x', 'millrace.rate': '5/s', '_millrace.active': 'rate' } };
  const after = { max_deliver: 5, metadata: { team: 'b', kept: 'x', 'millrace.nak_delay': '1s' } };
  assert.deepEqual(differencesText(differences(before, after)).split('\n'), [
    'max_deliver: not set -> 5',
    'metadata.team: "a" -> "b"',
    'millrace.nak_delay: not set -> "1s"',
    'millrace.rate: "5/s" -> not set',
    '',
  ]);
});
