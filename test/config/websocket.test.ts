import assert from 'node:assert/strict';
import { test } from 'node:test';
import { load, problemsOf } from './fixture.ts';

const webSocket = (block: string, others = '') => load(`${others}\nwebsocket { ${block} }`).options.webSocket;
const PLAIN = 'port: 8080, no_tls: true';

test('a websocket block needs only a port and no_tls', () => {
  assert.deepEqual(webSocket(PLAIN), {
    host: '0.0.0.0',
    port: 8080,
    advertise: undefined,
    tls: undefined,
    compression: false,
    sameOrigin: false,
    allowedOrigins: [],
    handshakeTimeoutMs: 2000,
    pingIntervalMs: undefined,
    cookies: { user: undefined, pass: undefined, authToken: undefined, jwt: undefined },
    headers: {},
    security: undefined,
    loginTimeoutMs: undefined,
  });
  assert.equal(webSocket('no_tls: true'), undefined);
  assert.equal(load('ws { listen: "127.0.0.1:-1", no_tls: true }').options.webSocket?.host, '127.0.0.1');
});

test('every option of the websocket block is read', () => {
  const options = webSocket(`${PLAIN}, host: h, advertise: "ws.example:443", compression: true, same_origin: true
    allowed_origins: ["https://a.example", "http://b.example:81"], handshake_timeout: "3s", ping_interval: "20s"
    user_cookie: u, pass_cookie: p, token_cookie: t, headers { X-A: b }`);
  assert.deepEqual(
    { ...options, headers: { ...options?.headers } },
    {
      host: 'h',
      port: 8080,
      advertise: 'ws.example:443',
      tls: undefined,
      compression: true,
      sameOrigin: true,
      allowedOrigins: ['https://a.example', 'http://b.example:81'],
      handshakeTimeoutMs: 3000,
      pingIntervalMs: 20_000,
      cookies: { user: 'u', pass: 'p', authToken: 't', jwt: undefined },
      headers: { 'X-A': 'b' },
      security: undefined,
      loginTimeoutMs: undefined,
    },
  );
});

test("a login in the websocket block replaces the server's token or single user", () => {
  const own = webSocket(`${PLAIN}, authorization { user: web, password: x, timeout: 5 }`, 'authorization { token: t }');
  assert.deepEqual(own?.security?.accounts[0]?.users, [{ user: 'web', password: 'x' }]);
  assert.deepEqual(
    [own.security.token, own.security.anonymous.kind, own.security.timeoutMs],
    [undefined, 'nobody', 5000],
  );
  const token = webSocket(`${PLAIN}, authorization { token: w }`, 'authorization { user: a, password: b }');
  assert.deepEqual([token?.security?.token, token?.security?.accounts[0]?.users], ['w', []]);
  const guest = webSocket(`${PLAIN}, no_auth_user: a`, 'authorization { users: [{ user: a, password: b }] }');
  assert.deepEqual(guest?.security?.anonymous, { kind: 'user', user: 'a' });
});

const REFUSED: readonly (readonly [block: string, problem: string])[] = [
  ['port: 8080', 'TLS is required, unless "no_tls: true" says that clients may connect without'],
  [`${PLAIN}, jwt_cookie: j`, 'jwt_cookie needs an operator, whose accounts have users with JWTs'],
  [`${PLAIN}, allowed_origins: a.b`, 'allowed_origins: "a.b" is not an origin such as "https://example.com"'],
  [`${PLAIN}, headers { Host: x }`, 'headers: "Host" can not be set, the handshake needs it'],
  [`${PLAIN}, headers { "a b": x }`, 'headers: "a b" is not the name of a header'],
  [`${PLAIN}, headers { a: "x\\r\\nb: y" }`, 'headers: the value of "a" may not have line breaks'],
  [`${PLAIN}, no_auth_user: a`, 'no_auth_user: "a" is not one of the users in authorization or accounts'],
  [`${PLAIN}, authorization { user: a, token: b }`, 'authorization: there is either a user or a token'],
  [`${PLAIN}, authorization { password: b }`, 'authorization: a password needs a user'],
];

for (const [block, problem] of REFUSED) {
  test(`websocket { ${block.replace(`${PLAIN}, `, '')} } is refused`, () => {
    assert.deepEqual(problemsOf(`websocket { ${block} }`), [`1:1: websocket: ${problem}`]);
  });
}

test('a login in the websocket block is refused if the whole server has users', () => {
  const text = `authorization { users: [{ user: a, password: b }] }\nwebsocket { ${PLAIN}, authorization { token: c } }`;
  assert.deepEqual(problemsOf(text), [
    '2:1: websocket: authorization: users are configured for the whole server, they log in here as well',
  ]);
});
