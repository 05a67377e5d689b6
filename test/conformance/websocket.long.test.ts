/**
 * WebSocket clients: handshakes, frames, logins and closing. With PEER, the path of the reference server's executable,
 * it tests that server instead.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { deflateRawSync, inflateRawSync, constants } from 'node:zlib';
import { freePorts } from '../harness/free-ports.ts';
import { startServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { closing, frame, RawWebSocket } from '../server/websocket/raw-websocket.ts';

const binary = process.env['PEER'];
const TAIL = Buffer.from([0, 0, 0xff, 0xff]);
const CONNECT = 'CONNECT {"verbose":false,"pedantic":false}\r\n';
const DEFLATE = 'permessage-deflate; client_max_window_bits';
const ANSWERED_DEFLATE = 'permessage-deflate; server_no_context_takeover; client_no_context_takeover';

function withServer(title: string, config: (port: number) => string, scenarios: (port: () => number) => void): void {
  describe(title, () => {
    let servers: Servers;
    let port = 0;
    before(async () => {
      port = (await freePorts(1))[0]!;
      servers = await startServers({ nodes: 1, config: config(port), ...(binary !== undefined && { binary }) });
    });
    after(() => servers.stop());
    scenarios(() => port);
  });
}

function compressed(text: string): Buffer {
  const message = deflateRawSync(Buffer.from(text), { finishFlush: constants.Z_SYNC_FLUSH });
  return message.subarray(0, message.length - TAIL.length);
}

async function connected(port: number, headers: Readonly<Record<string, string>> = {}): Promise<RawWebSocket> {
  const client = await RawWebSocket.open(port, headers);
  assert.equal(client.status, 101);
  return client;
}

/** Sends the frames, and returns everything received up to the PONG. */
async function answered(client: RawWebSocket, ...frames: readonly Buffer[]): Promise<string> {
  await waitFor('INFO', () => client.text.startsWith('INFO '));
  for (const each of frames) client.send(each);
  await waitFor('PONG or the end', () => client.closed || client.text.includes('PONG\r\n'));
  client.end();
  return client.text.replace(/^INFO .*\r\n/gm, '');
}

/** Waits until the server has closed the connection. Only Millrace's reason is compared. */
async function endedWith(client: RawWebSocket, reason: string): Promise<void> {
  await waitFor('the end', () => client.closed);
  if (binary === undefined) assert.equal(client.closing, reason);
}

withServer(
  'WebSocket handshakes',
  (port) => `websocket {
    listen: "127.0.0.1:${port}", no_tls: true, compression: true, same_origin: true, headers { X-Served-By: "the test" }
  }`,
  (port) => {
    test('a valid handshake is answered as in RFC 6455, and the first frame is INFO', async () => {
      const client = await RawWebSocket.open(port());
      assert.equal(client.status, 101);
      assert.equal(client.headers.get('sec-websocket-accept'), 's3pPLMBiTxaQ9kYGzzhZRbK+xOo=');
      assert.equal(client.headers.get('upgrade'), 'websocket');
      assert.equal(client.headers.get('connection')?.toLowerCase(), 'upgrade');
      assert.equal(client.headers.get('x-served-by'), 'the test');
      assert.equal(client.headers.get('sec-websocket-extensions'), undefined);
      await waitFor('INFO', () => client.frames.length > 0);
      const [first] = client.frames;
      const info = JSON.parse(first!.payload.toString().slice('INFO '.length)) as Record<string, unknown>;
      assert.deepEqual([first!.opcode, info['host'], info['port']], [2, '127.0.0.1', port()]);
      client.end();
    });

    const refused: readonly (readonly [what: string, status: number, headers: Record<string, string | undefined>])[] = [
      ['no Host', 400, { Host: undefined }],
      ['no Upgrade', 400, { Upgrade: undefined }],
      ['another Upgrade', 400, { Upgrade: 'h2c' }],
      ['no Connection', 400, { Connection: undefined }],
      ['no key', 400, { 'Sec-WebSocket-Key': undefined }],
      ['an old version', 400, { 'Sec-WebSocket-Version': '8' }],
      ['another origin', 403, { Origin: 'http://elsewhere.example' }],
      ['an origin with another scheme', 403, { Origin: 'https://127.0.0.1' }],
      ['a null origin', 403, { Origin: 'null' }],
    ];
    for (const [what, status, headers] of refused) {
      test(`a request with ${what} is refused with ${status}`, async () => {
        const client = await RawWebSocket.open(port(), headers);
        assert.equal(client.status, status);
        client.end();
      });
    }

    test('a WebSocket handshake needs GET, and accepts any path', async () => {
      const posted = await RawWebSocket.open(port(), {}, 'POST / HTTP/1.1');
      const elsewhere = await RawWebSocket.open(port(), {}, 'GET /some/where?x=1 HTTP/1.1');
      assert.deepEqual([posted.status, elsewhere.status], [405, 101]);
      posted.end();
      elsewhere.end();
    });

    test('a page of the same origin may connect, in upper or lower case', async () => {
      const client = await connected(port(), {
        Host: `Example.com:${port()}`,
        Origin: `http://EXAMPLE.com:${port()}`,
        Connection: 'keep-alive, Upgrade',
        Upgrade: 'WebSocket',
      });
      client.end();
    });

    for (const [offer, answer] of [
      [DEFLATE, ANSWERED_DEFLATE],
      ['x-other, permessage-deflate', ANSWERED_DEFLATE],
      ['x-other', undefined],
    ] as const) {
      test(`an offer of the extensions "${offer}" is answered with ${answer ?? 'none'}`, async () => {
        const client = await connected(port(), { 'Sec-WebSocket-Extensions': offer });
        assert.equal(client.headers.get('sec-websocket-extensions'), answer);
        client.end();
      });
    }

    test(
      'compression is refused if the client demands a smaller window of the server',
      { skip: binary !== undefined && 'an intended difference' },
      async () => {
        const client = await connected(port(), {
          'Sec-WebSocket-Extensions': 'permessage-deflate; server_max_window_bits=10',
        });
        assert.equal(client.headers.get('sec-websocket-extensions'), undefined);
        client.end();
      },
    );
  },
);

withServer(
  'WebSocket frames',
  (port) => `max_payload: 1000\nwebsocket { listen: "127.0.0.1:${port}", no_tls: true, compression: true }`,
  (port) => {
    const hello = 'SUB a 1\r\nPUB a 5\r\nhello\r\nPING\r\n';
    const heard = 'MSG a 1 5\r\nhello\r\nPONG\r\n';

    test('operations may be split and combined in frames in any way', async () => {
      const session = Buffer.from(CONNECT + hello);
      const one = await connected(port());
      assert.equal(await answered(one, frame(session)), heard);
      const many = await connected(port());
      assert.equal(await answered(many, ...Array.from(session, (byte) => frame(Buffer.from([byte])))), heard);
    });

    test('text frames, fragments, and control frames between them are accepted', async () => {
      const client = await connected(port());
      const half = hello.length / 2;
      const text = await answered(
        client,
        frame(CONNECT, { opcode: 1 }),
        frame(hello.slice(0, half), { opcode: 1, final: false }),
        frame('there?', { opcode: 9 }),
        frame(hello.slice(half), { opcode: 0 }),
      );
      assert.equal(text, heard);
      const pong = client.frames.find(({ opcode }) => opcode === 10);
      assert.equal(pong?.payload.toString(), 'there?');
    });

    test('a client that has agreed on unmasked frames can send them', async () => {
      const client = await connected(port(), { 'Nats-No-Masking': 'true' });
      assert.equal(client.headers.get('nats-no-masking'), 'true');
      assert.equal(await answered(client, frame(CONNECT + hello, { masked: false })), heard);
    });

    test('messages are compressed one by one in both directions, except short ones', async () => {
      const client = await connected(port(), { 'Sec-WebSocket-Extensions': DEFLATE });
      const body = 'so '.repeat(300);
      const session = compressed(`${CONNECT}SUB a 1\r\nPUB a ${body.length}\r\n${body}\r\n`);
      await waitFor('INFO', () => client.frames.length > 0);
      client.send(frame(session.subarray(0, 9), { reserved: 0x40, final: false }));
      client.send(frame(session.subarray(9), { opcode: 0 }));
      await waitFor('the message', () => client.frames.length > 1);
      client.send(frame('PING\r\n'));
      await waitFor('PONG', () => client.frames.length > 2);
      const [info, message, pong] = client.frames;
      assert.deepEqual([info!.compressed, message!.compressed, pong!.compressed], [true, true, false]);
      const unfold = (payload: Buffer): string =>
        inflateRawSync(Buffer.concat([payload, TAIL]), { finishFlush: constants.Z_SYNC_FLUSH }).toString();
      assert.match(unfold(info!.payload), /^INFO /);
      assert.equal(unfold(message!.payload), `MSG a 1 ${body.length}\r\n${body}\r\n`);
      assert.equal(pong!.payload.toString(), 'PONG\r\n');
      client.end();
    });

    test('a Close frame is answered with the same status and text', async () => {
      const client = await connected(port());
      client.send(closing(1000, 'that is all'));
      await waitFor('the end', () => client.closed);
      assert.equal(client.closing, '1000 that is all');
    });

    const broken: readonly (readonly [what: string, bytes: Buffer, reason: string])[] = [
      ['an unmasked frame', frame('PING\r\n', { masked: false }), '1002 mask bit missing'],
      ['compression that was not agreed', frame('x', { reserved: 0x40 }), '1002 reserved bits'],
      ['an unknown opcode', frame('x', { opcode: 4 }), '1002 unknown opcode 4'],
      ['a continuation of nothing', frame('x', { opcode: 0 }), '1002 continuation without a message'],
      ['a ping of 126 bytes', frame('x'.repeat(126), { opcode: 9 }), '1002 control frame too large'],
      ['a close without a real status', closing(1005), '1002 invalid close status'],
    ];
    for (const [what, bytes, reason] of broken) {
      test(`${what} closes the connection`, async () => {
        const client = await connected(port());
        client.send(bytes);
        await endedWith(client, reason);
      });
    }

    test('a payload above the limit gets an -ERR, and then a Close frame with a status', async () => {
      const client = await connected(port());
      client.send(frame(`${CONNECT}PUB a 1001\r\n`));
      await waitFor('the end', () => client.closed);
      assert.match(client.text, /-ERR 'Maximum Payload Violation'\r\n$/);
      assert.equal(client.closing, '1009 Maximum Message Payload Exceeded');
    });

    const publishes = `PUB b 400\r\n${'x'.repeat(400)}\r\n`.repeat(3);
    test('a frame may be larger than max_payload if no message in it is', async () => {
      assert.equal(await answered(await connected(port()), frame(`${CONNECT}${publishes}PING\r\n`)), 'PONG\r\n');
    });
    // Differs from the reference server, which counts all operations of a compressed message together: clients that
    // compress would lose their connection for what others may send.
    test(
      'a compressed WebSocket message may be larger than max_payload if no message in it is',
      { skip: binary !== undefined && 'an intended difference' },
      async () => {
        const client = await connected(port(), { 'Sec-WebSocket-Extensions': DEFLATE });
        await waitFor('INFO', () => client.frames.length > 0);
        client.send(frame(compressed(`${CONNECT}${publishes}PING\r\n`), { reserved: 0x40 }));
        await waitFor('PONG', () => client.text.endsWith('PONG\r\n'));
        client.end();
      },
    );
  },
);

withServer(
  'WebSocket logins',
  (port) => `authorization { users: [
      { user: web, password: secret, allowed_connection_types: [WEBSOCKET] }
      { user: plain, password: secret, allowed_connection_types: [STANDARD] }
      { user: guest, password: guest }
    ] }
    websocket {
      port: ${port}, no_tls: true, no_auth_user: guest, user_cookie: who, pass_cookie: word
      allowed_origins: ["https://app.example", "http://localhost:3000"]
    }`,
  (port) => {
    const whoami = 'SUB r 1\r\nPUB $SYS.REQ.USER.INFO r 0\r\n\r\n';
    const login = async (fields: object, headers: Record<string, string> = {}): Promise<string> => {
      const client = await connected(port(), headers);
      await waitFor('INFO', () => client.text.startsWith('INFO '));
      client.send(frame(`CONNECT ${JSON.stringify({ verbose: false, ...fields })}\r\n${whoami}`));
      await waitFor('an answer', () => /"user":"\w+"|-ERR.*\r\n/.test(client.text.replace(/INFO .*\r\n/, '')));
      const refusal = /-ERR '(.*)'/.exec(client.text)?.[1];
      if (refusal !== undefined) await endedWith(client, '1008 Authentication Failure');
      client.end();
      return refusal ?? /"user":"(\w+)"/.exec(client.text)![1]!;
    };

    test('users log in as over TCP, unless WebSocket is not allowed for them', async () => {
      assert.equal(await login({ user: 'web', pass: 'secret' }), 'web');
      assert.equal(await login({ user: 'plain', pass: 'secret' }), 'Authorization Violation');
      assert.equal(await login({ user: 'web', pass: 'wrong' }), 'Authorization Violation');
      assert.equal(await login({}), 'guest');
    });

    test('cookies are only used for credentials that CONNECT does not have', async () => {
      assert.equal(await login({}, { Cookie: 'x=1; who=web; word="secret"' }), 'web');
      assert.equal(await login({ user: 'web' }, { Cookie: 'who=plain; word=secret' }), 'web');
      assert.equal(await login({ pass: 'wrong' }, { Cookie: 'who=web; word=secret' }), 'Authorization Violation');
    });

    test('only pages of the allowed origins may connect', async () => {
      const status = async (Origin: string): Promise<number> => {
        const client = await RawWebSocket.open(port(), { Origin });
        client.end();
        return client.status;
      };
      assert.equal(await status('https://app.example'), 101);
      assert.equal(await status('https://APP.example:443'), 101);
      assert.equal(await status('http://localhost:3000'), 101);
      assert.equal(await status('http://app.example'), 403);
      assert.equal(await status('http://localhost:3001'), 403);
      assert.equal(await status('https://app.example.evil.example'), 403);
    });
  },
);
