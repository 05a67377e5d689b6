import assert from 'node:assert/strict';
import { test } from 'node:test';
import { wholeText } from '../../src/tool/whole-text.ts';

const TEXT = '{\r\n  "description": "grüße"\r\n}';

test('a byte order mark chooses the encoding, and is no part of the text', () => {
  const marked = `\uFEFF${TEXT}`;
  const [little, big] = [Buffer.from(marked, 'utf16le'), Buffer.from(marked, 'utf16le').swap16()];
  for (const bytes of [Buffer.from(TEXT), Buffer.from(marked), little, big]) assert.equal(wholeText(bytes, 'f'), TEXT);
});

test('another encoding is refused with the line of its first unreadable character', () => {
  assert.throws(() => wholeText(Buffer.from(TEXT, 'latin1'), 'f'), { message: /^f: line 2: unreadable character/ });
  assert.throws(() => wholeText(Buffer.from('secret', 'utf16le'), 'f'), { message: /^f: line 1: unreadable/ });
});

test('U+FFFD in valid UTF-8 is kept, so that a backup with it can be restored', () => {
  assert.equal(wholeText(Buffer.from('"a\uFFFD"'), 'f'), '"a\uFFFD"');
});
