import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load, problemsOf } from './fixture.ts';

const TEXT = '# Zürich 水\r\nport: 4555\r\nserver_name: "Zürich"\r\nserver_tags: [\r\n  a\r\n  b\r\n]\r\n';

function utf16(text: string, order: 'little' | 'big'): Buffer {
  const bytes = Buffer.from(text, 'utf16le');
  return order === 'little' ? bytes : bytes.swap16();
}

const READ: readonly (readonly [encoding: string, bytes: Buffer])[] = [
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${TEXT}`)],
  ['UTF-16LE with a byte order mark', utf16(`\uFEFF${TEXT}`, 'little')],
  ['UTF-16BE with a byte order mark', utf16(`\uFEFF${TEXT}`, 'big')],
  ['UTF-16LE', utf16(TEXT, 'little')],
  ['UTF-16BE', utf16(TEXT, 'big')],
];
for (const [encoding, bytes] of READ) {
  test(`a configuration in ${encoding} is read, and so is an included file`, () => {
    const { options } = load(bytes);
    assert.deepEqual([options.port, options.serverName], [4555, 'Zürich']);
    const including = load('port: 1\r\ninclude ./more.conf\r\n', { files: { '/etc/more.conf': bytes } });
    assert.deepEqual([including.options.port, including.options.serverName], [4555, 'Zürich']);
  });
}

const SAVE = 'save the file as UTF-8';
const REFUSED: readonly (readonly [title: string, bytes: Buffer, problem: string])[] = [
  [
    'ISO-8859-1',
    Buffer.from('port: 1\nserver_name: Zürich', 'latin1'),
    `2:15: byte 0xFC is not UTF-8, possibly ISO-8859-1 or Windows-1252: ${SAVE}`,
  ],
  ['UTF-32LE', Buffer.from('p\0\0\0o\0\0\0'), `1:1: the encoding is UTF-32: ${SAVE}`],
  ['UTF-32BE with a byte order mark', Buffer.from('0000feff00000070', 'hex'), `1:1: the encoding is UTF-32: ${SAVE}`],
  [
    'half a character at the end of UTF-16',
    utf16('\uFEFFport: 1\n#', 'little').subarray(0, -1),
    `2:1: a character is cut off (UTF-16LE): ${SAVE}`,
  ],
  [
    'UTF-8 with zero bytes',
    Buffer.from('p\0ort: 4222, server_name: name'),
    `1:1: the encoding is unclear, possibly UTF-16LE without a byte order mark: ${SAVE}`,
  ],
];
for (const [title, bytes, problem] of REFUSED) {
  test(`${title} is refused with its place, in an included file as well`, () => {
    assert.deepEqual(problemsOf(bytes), [problem]);
    const including = problemsOf('include more.conf', { files: { '/etc/more.conf': bytes } });
    assert.deepEqual(including, [`/etc/more.conf:${problem}`]);
  });
}

test('invalid UTF-8 in a comment is ignored', () => {
  assert.equal(load(Buffer.from('# Zürich\nport: 4555 // größer', 'latin1')).options.port, 4555);
});

// The second half of the first two in UTF-16 is among the values that stand for bytes that are not UTF-8.
for (const character of ['\u{1F4E6}', '\u{20080}', '\u{1F680}']) {
  test(`${character} is one character, in every kind of string and in every encoding`, () => {
    const text = `${character}: a${character}\nserver_tags: ["${character}", 'b${character}', $${character}]`;
    const withForeignComment = Buffer.concat([Buffer.from('# Zürich\n', 'latin1'), Buffer.from(text)]);
    for (const bytes of [Buffer.from(text), utf16(`\uFEFF${text}`, 'big'), withForeignComment]) {
      assert.deepEqual(load(bytes).options.serverTags, [character, `b${character}`, `a${character}`]);
    }
    assert.deepEqual(problemsOf(`server_name: "${character}" ${character}`), [
      `1:18: expected the end of the line, "," or ";" after a value, but found '${character}'`,
    ]);
  });
}
