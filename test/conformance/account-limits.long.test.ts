/** Limits and subject mappings of accounts, tested as sequences of protocol lines. */
import { runSessions, session } from './session-scenarios.ts';

const CONFIG = `
mappings { "top.*": "moved.$1" }
accounts {
  A {
    limits { max_connections: 2, max_subscriptions: 2, max_payload: 10 }
    users: [{ user: a, password: a }]
  }
  M {
    mappings {
      "from.*": "to.$1", literal: other, "to.x": never, "swap.*.*": "swapped.$2.$1"
      half: [{ destination: gone, weight: 100% }]
    }
    users: [
      { user: m, password: m }
      { user: careful, password: careful, permissions { publish { deny: "to.secret" } } }
    ]
  }
  K { users: [
    { user: web, password: web, allowed_connection_types: ["WEBSOCKET"] }
    { user: both, password: both, allowed_connection_types: ["websocket", "standard"] }
  ] }
}`;

runSessions('accounts', CONFIG, [
  session(
    'an account takes no more clients than it may have, and another one when one is gone',
    ['a/1', '', ''],
    ['a/2', '', ''],
    ['a/3', '', "-ERR 'maximum account active connections exceeded'\n"],
  ),
  session('an account limits subscriptions of a connection', [
    'a',
    'SUB x 1\nSUB y 2\nSUB z 3\nUNSUB 1\nSUB z 4\n',
    "-ERR 'maximum subscriptions exceeded'\n",
  ]),
  session(
    'an account limits the size of messages',
    ['a', 'SUB x 1\nPUB x 10\n0123456789\n', 'MSG x 1 10\n0123456789\n'],
    ['a', 'PUB x 11\n01234567890\n', "-ERR 'Maximum Payload Violation'\n"],
  ),
  session(
    'messages are published under the subject that their own is mapped to, once',
    ['m', 'SUB > 1\n', ''],
    ['m', 'PUB from.x r.r 2\nhi\n', 'MSG to.x 1 r.r 2\nhi\n'],
    ['m', 'PUB literal 0\n\n', 'MSG other 1 0\n\n'],
    ['m', 'PUB to.x 0\n\n', 'MSG never 1 0\n\n'],
    [
      'm',
      'PUB swap.a.b 0\n\nPUB swap.a.b 0\n\nPUB swap.c 0\n\n',
      'MSG swapped.b.a 1 0\n\n'.repeat(2) + 'MSG swap.c 1 0\n\n',
    ],
    ['m', 'PUB half 0\n\n', 'MSG gone 1 0\n\n'],
    [
      'm',
      'HPUB from.h 14 16\nNATS/1.0\r\n\r\n\nhi\n'.replace('14 16', '12 14').replace('\r\n\r\n\n', '\n\n'),
      'HMSG to.h 1 12 14\nNATS/1.0\n\nhi\n',
    ],
  ),
  session(
    'permissions are those for the subject that a message is mapped to',
    ['careful', 'PUB from.open 0\n\n', ''],
    ['careful', 'PUB from.secret 0\n\n', `-ERR 'Permissions Violation for Publish to "to.secret"'\n`],
  ),
  session('a user comes only by the kinds of connection that it may use', [
    'web',
    '',
    "-ERR 'Authorization Violation'\n",
  ]),
  session('kinds of connection are written in any case', ['both', 'SUB x 1\nPUB x 0\n\n', 'MSG x 1 0\n\n']),
]);
