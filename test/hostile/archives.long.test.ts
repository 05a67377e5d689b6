/** Bad backup archives for a real server. It refuses them, keeps nothing of them, and stays within its memory. */
import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { ARCHIVE_MAGIC, STATE_ENTRY } from '../../src/archive/archive-writer.ts';
import { S2Encoder, s2Identifier } from '../../src/archive/index.ts';
import { writeVarint } from '../../src/base/bytes/byte-writing.ts';
import { maskedCrc32c } from '../../src/base/bytes/checksum.ts';
import { PATIENT } from '../harness/patience.ts';
import type { Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { RawClient } from '../rig/raw-client.ts';
import { withSmallServers } from './small-server.ts';

const MB = 1_000_000;
const CONFIG = `accounts { A { users: [{ user: a, password: a }], jetstream { max_file: ${20 * MB} } } }`;

function varints(...values: number[]): Buffer {
  const buffer = Buffer.alloc(10 * values.length);
  const end = values.reduce((at, value) => writeVarint(buffer, at, value), 0);
  return buffer.subarray(0, end);
}

/** An entry of an archive. The sizes that it claims need not be true. */
function entry(name: string, body: string, { seq = 0, headerBytes = 0, bodyBytes = body.length } = {}): Buffer {
  return Buffer.concat([varints(name.length, 0, seq, headerBytes, bodyBytes), Buffer.from(name + body)]);
}

const START = Buffer.concat([Buffer.from(ARCHIVE_MAGIC), entry(STATE_ENTRY, '{}')]);
const END = entry('', '');
const framed = (...parts: Buffer[]): Buffer => new S2Encoder().encodeNow(Buffer.concat(parts), undefined);
const archiveOf = (...entries: Buffer[]): Buffer => framed(START, ...entries, END);
const consumer = (name: string, config: object = { durable_name: name }): Buffer =>
  entry(`consumers/${name}`, JSON.stringify({ config, state: {} }));

/** A tar file, as older versions of the reference server write. Only that format has links and devices. */
function tarOf(name: string, type: string, target = ''): Buffer {
  const header = Buffer.alloc(512);
  const fields = { 0: name, 100: '0000600', 124: '00000000000', 148: ' '.repeat(8), 156: type + target, 257: 'ustar' };
  for (const [offset, text] of Object.entries(fields)) header.write(text, Number(offset));
  const checksum = header.reduce((sum, byte) => sum + byte, 0);
  header.write(`${checksum.toString(8).padStart(6, '0')}\0`, 148);
  return framed(header, Buffer.alloc(1024));
}

/** A compressed chunk of a few bytes that unpacks to a megabyte of zeros: one literal, one copy, and its repetition. */
function packedZeros(claimedBytes = MB): Buffer {
  const operations = Buffer.from([0x00, 0, 0x01, 1, 0x1d, 0, 0, 0, 0]);
  operations.writeUIntLE(MB - 5 - 65_540, 6, 3);
  const chunk = Buffer.concat([Buffer.alloc(8), varints(claimedBytes), operations]);
  chunk.writeUIntLE(chunk.length - 4, 1, 3);
  chunk.writeUInt32LE(maskedCrc32c(Buffer.alloc(MB)), 4);
  return chunk;
}

async function ask(client: RawClient, subject: string, body: string | Buffer = ''): Promise<string> {
  const [answer] = await client.request(subject, body, { timeoutMs: PATIENT.timeout });
  assert.ok(answer !== undefined, `${subject} was not answered`);
  return answer.payload;
}

/** Resolves with the last answer. All restores have one name, so a refused one must have freed it. */
async function restore(client: RawClient, archive: Buffer): Promise<string> {
  const subject = await waitFor('the free name', async () => {
    const begun = await ask(client, '$JS.API.STREAM.RESTORE.S', '{"config":{"name":"S"},"state":{}}');
    return (JSON.parse(begun) as { deliver_subject: string }).deliver_subject || undefined;
  });
  for (let at = 0; at < archive.length; at += MB) await ask(client, subject, archive.subarray(at, at + MB));
  return ask(client, subject);
}

/** After `use`, the account must be empty, and able to restore a sound archive. */
function withAccount(use: (client: RawClient, servers: Servers) => Promise<void>): Promise<void> {
  return withSmallServers({ nodes: 1, config: CONFIG }, async (servers) => {
    const client = await RawClient.connect(servers.first.url, { user: 'a', pass: 'a' });
    try {
      await use(client, servers);
      await waitFor('the free room', async () => /"storage":0,.*"streams":0,/.test(await ask(client, '$JS.API.INFO')));
      const sound = archiveOf(consumer('reader'), entry('S', 'x', { seq: 1 }));
      assert.match(await restore(client, sound), /"messages":1,.*"consumer_count":1/);
    } finally {
      client.close();
    }
  });
}

test('an archive with paths, links, devices, doubled or unknown entries is refused, and creates no file', () =>
  withAccount(async (client, { directory }) => {
    const absolute = join(directory, 'escaped');
    const archives = {
      'a relative path': archiveOf(entry('../escaped', 'x')),
      'an absolute path': archiveOf(entry(absolute, 'x')),
      'a relative path as a consumer': archiveOf(consumer('../escaped')),
      'an absolute path as a consumer': archiveOf(consumer(absolute)),
      'a path as an unnamed consumer': archiveOf(consumer('../escaped', {})),
      'a path as the entry of a sound consumer': archiveOf(consumer('../escaped', { durable_name: 'reader' })),
      'a path in a tar file': tarOf('../escaped', '0'),
      'a hard link': tarOf('escaped', '1', absolute),
      'a symbolic link': tarOf('escaped', '2', directory),
      'a device': tarOf('escaped', '3'),
      'a doubled state': archiveOf(entry(STATE_ENTRY, '{}')),
      'a doubled consumer': archiveOf(consumer('reader'), consumer('reader')),
      'a doubled message': archiveOf(entry('S', 'x', { seq: 1 }), entry('S', 'y', { seq: 1 })),
      'a doubled end': archiveOf(END),
      'an unknown entry': archiveOf(entry('escaped.json', '{}')),
    };
    for (const [what, archive] of Object.entries(archives)) {
      assert.match(await restore(client, archive), /"err_code":10062/, what);
    }
    assert.doesNotMatch((await readdir(directory, { recursive: true })).join('\n'), /escaped/);
  }));

test("an archive that unpacks to 10 GB stops at the account's limit, and false sizes are refused", () =>
  withAccount(async (client) => {
    const zeros = packedZeros();
    const message = (seq: number): Buffer[] => [framed(entry('S', '', { seq, bodyBytes: MB })), zeros];
    const messages = Array.from({ length: 10_000 }, (_, at) => message(at + 1)).flat();
    const claiming = (sizes: object): Buffer => archiveOf(entry('S', 'payload', { seq: 1, ...sizes }));
    const refusals: [Buffer, RegExp][] = [
      [Buffer.concat([framed(START), ...messages, framed(END)]), /resource limits exceeded for account/],
      [claiming({ bodyBytes: 10_000 * MB }), /too large/],
      [claiming({ headerBytes: 10_000 * MB }), /too large/],
      [claiming({ bodyBytes: MB }), /corrupt input/],
      [claiming({ bodyBytes: 1 }), /restore failed/],
      [Buffer.concat([s2Identifier(), packedZeros(4000 * MB)]), /s2: /],
      [Buffer.concat([s2Identifier(), packedZeros(10)]), /s2: /],
    ];
    for (const [archive, reason] of refusals) assert.match(await restore(client, archive), reason);
  }));
