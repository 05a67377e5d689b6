import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configText } from '../../src/config/load.ts';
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
];
for (const [encoding, bytes] of READ) {
  test(`a configuration in ${encoding} is read, and so is an included file`, () => {
    const { options } = load(bytes);
    assert.deepEqual([options.port, options.serverName], [4555, 'Zürich']);
    const including = load('port: 1\r\ninclude ./more.conf\r\n', { files: { '/etc/more.conf': bytes } });
    assert.deepEqual([including.options.port, including.options.serverName], [4555, 'Zürich']);
  });
}

const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1');
const REFUSED: readonly (readonly [title: string, bytes: Buffer, place: string])[] = [
  ['Windows-1252 in a word', latin1('port: 1\r\nserver_name: Zürich'), '2:15'],
  ['Windows-1252 before a closing quote', latin1('port: 1\nserver_name: "café"'), '2:18'],
  ['Windows-1252 in a name', latin1('größe: 1'), '1:3'],
  ['Windows-1252 in a block', latin1('server_name: (\né\n)\n'), '2:1'],
  ['UTF-16LE without a byte order mark', utf16('port: 1', 'little'), '1:2'],
  ['UTF-16BE without a byte order mark', utf16(TEXT, 'big'), '1:1'],
  ['UTF-16LE without a byte order mark that begins with a comment', utf16(TEXT, 'little'), '2:1'],
  ['UTF-16 that was appended to UTF-8', Buffer.concat([latin1('port: 1\n'), utf16('debug: true', 'little')]), '2:2'],
  ['UTF-32LE with a byte order mark', Buffer.from('fffe000070000000', 'hex'), '1:1'],
  ['UTF-32BE with a byte order mark', Buffer.from('0000feff00000070', 'hex'), '1:1'],
  ['half a character at the end of UTF-16', utf16('\uFEFF#\nport: 12', 'little').subarray(0, -1), '2:8'],
];
for (const [title, bytes, place] of REFUSED) {
  test(`${title} is refused with its place, in an included file as well`, () => {
    const problem = `${place}: unreadable character: save the text as UTF-8`;
    assert.deepEqual(problemsOf(bytes), [problem]);
    const including = problemsOf('include more.conf', { files: { '/etc/more.conf': bytes } });
    assert.deepEqual(including, [`/etc/more.conf:${problem}`]);
  });
}

test('U+FFFD can be written as an escape, and comes unchanged from the environment', () => {
  assert.equal(load('server_name: "a\\uFFFD"').options.serverName, 'a\uFFFD');
  assert.equal(load('server_name: $NAME', { env: { NAME: 'a\uFFFD' } }).options.serverName, 'a\uFFFD');
});

test('UTF-16 with half a character is refused, also if that would hide appended text in a comment', () => {
  const appended = latin1('\r\nauthorization { token: secret }\r\n');
  assert.throws(() => configText(Buffer.concat([utf16('\uFEFF# end', 'little'), appended])), /cut off/);
});

test('invalid UTF-8 in a comment is ignored', () => {
  assert.equal(load(Buffer.from('# Zürich\nport: 4555 // größer', 'latin1')).options.port, 4555);
});

for (const character of ['\u{1F4E6}', '\u{20080}']) {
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
