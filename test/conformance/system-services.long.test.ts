/** Services in the system account for operators, services for clients about their own account, and events. */
import { ownSession, runSessions, session, type SessionScenario, type Step } from './session-scenarios.ts';

const CONFIG = `
server_tags: ["az:1", "ssd"]
system_account: SYS
accounts {
  SYS { users: [{ user: sys, password: sys }] }
  A { jetstream: enabled, users: [{ user: a, password: a, permissions { publish { deny: secret } } }] }
  B { users: [{ user: b, password: b }] }
}`;

const SERVER = '"server":\\{"name":"n1",.*"ver":"\\d+\\.\\d+\\.\\d+".*"jetstream":true.*"seq":\\d+,"time":"[^"]+"\\}';
const NO_ANSWER = /^HMSG _INBOX\.r 1 \d+ \d+\nNATS\/1\.0 503\n/;

function asked(user: string, subject: string, body = ''): Step[] {
  return [[user, `SUB _INBOX.r 1\nPUB ${subject} _INBOX.r ${body.length}\n${body}\n`, /^H?MSG _INBOX\.r 1 /]];
}

/** Sends a request as `user`, and expects `members` in the answer, in this order. */
function answers(user: string, subject: string, body: string, ...members: readonly string[]): SessionScenario {
  const [[, sends]] = asked(user, subject, body) as [Step];
  const expected = new RegExp(`^MSG _INBOX\\.r 1 +\\d+\\n\\{.*${members.join('.*')}`);
  return session(`${user} asks ${subject} ${body}`.trim(), [user, sends, expected]);
}

function unanswered(user: string, subject: string): SessionScenario {
  const [[, sends]] = asked(user, subject) as [Step];
  return session(`no server offers ${subject} to ${user}`, [user, sends, NO_ANSWER]);
}

const DOCUMENTS: Readonly<Record<string, string>> = {
  VARZ: '"server_name":"n1"',
  CONNZ: '"num_connections":\\d+.*"connections":\\[\\{"cid":',
  ROUTEZ: '"num_routes":0,"routes":\\[\\]',
  SUBSZ: '"num_subscriptions":\\d+',
  GATEWAYZ: '"outbound_gateways":\\{\\},"inbound_gateways":\\{\\}',
  LEAFZ: '"leafnodes":0,"leafs":\\[\\]',
  ACCOUNTZ: '"system_account":"SYS","accounts":\\[.*"A"',
  JSZ: '"streams":\\d+,"consumers":\\d+',
  HEALTHZ: '"status":"ok","status_code":200',
  EXPVARZ: '"memstats":\\{',
};

runSessions('system services', CONFIG, [
  answers('sys', '$SYS.REQ.SERVER.PING', '', SERVER, '"statsz":\\{"start"', '"active_servers":1', '"jetstream":\\{'),
  answers('sys', '$SYS.REQ.SERVER.PING.STATSZ', '', SERVER, '"statsz":\\{"start"'),
  answers('sys', '$SYS.REQ.SERVER.PING.IDZ', '', '"name":"n1","host":"[^"]+","id":"N[A-Z0-9]{55}"\\}'),
  ...Object.entries(DOCUMENTS).map(([document, members]) =>
    answers('sys', `$SYS.REQ.SERVER.PING.${document}`, '', SERVER, '"data":\\{', members),
  ),
  answers('sys', '$SYS.REQ.SERVER.PING.VARZ', '{"server_name":"n"}', '"server_name":"n1"'),
  answers('sys', '$SYS.REQ.SERVER.PING.VARZ', '{"server_name":"n1","exact_match":true}', '"server_name":"n1"'),
  answers('sys', '$SYS.REQ.SERVER.PING.VARZ', '{"tags":["ssd"]}', '"server_name":"n1"'),
  answers('sys', '$SYS.REQ.SERVER.PING.CONNZ', '{"limit":1,"user":"sys","auth":true}', '"limit":1', '"account":"SYS"'),
  answers('sys', '$SYS.REQ.SERVER.PING.JSZ', '{"leader_only":true}', SERVER, '"config":\\{'),
  answers('sys', '$SYS.REQ.SERVER.PING.HEALTHZ', '{"details":true}', '"status":"ok"'),
  answers('sys', '$SYS.REQ.SERVER.PING.CONNZ', '{"sort":"x"}', '"code":500,"description":"invalid sorting option: x"'),
  answers('sys', '$SYS.REQ.SERVER.PING.VARZ', '{"server_name":', SERVER, '"error":\\{"code":400'),
  unanswered('sys', '$SYS.REQ.SERVER.PING.RELOAD'),
  unanswered('sys', '$SYS.REQ.SERVER.PING.FOO'),
  unanswered('sys', '$SYS.REQ.SERVER.FOO.VARZ'),
  ownSession(
    'a server that a request is not for says nothing, and the next request is answered',
    'the reference server ignores the filters of IDZ',
    [
      'sys',
      'SUB _INBOX.r 1\nPUB $SYS.REQ.SERVER.PING.IDZ _INBOX.r 19\n{"server_name":"x"}\nPUB $SYS.REQ.SERVER.PING.IDZ _INBOX.r 14\n{"tags":["x"]}\n' +
        'PUB $SYS.REQ.SERVER.PING.IDZ _INBOX.r 37\n{"server_name":"n","exact_match":true}\nPUB $SYS.REQ.SERVER.PING.STATSZ _INBOX.r 0\n\n'.replace(
          '37',
          '38',
        ),
      /^MSG _INBOX\.r 1 +\d+\n\{"server":.*"statsz"/,
    ],
  ),
  ...[
    ['CONNZ', '"num_connections":1'],
    ['LEAFZ', '"leafnodes":0'],
    ['SUBSZ', '"subscriptions_list":\\['],
    ['JSZ', '"name":"A","id":"A"'],
    ['INFO', '"account_name":"A".*"jetstream_enabled":true.*"client_connections":1'],
    ['STATZ', '"account_statz":\\[\\{"acc":"A"'],
    ['CONNS', '"type":"io.nats.server.advisory.v1.account_connections".*"acc":"A".*"conns":1'],
  ].map(([document, members]): SessionScenario => {
    const [[, sends]] = asked('sys', `$SYS.REQ.ACCOUNT.A.${document!}`) as [Step];
    return session(
      `sys asks for ${document!} of an account`,
      ['a', 'SUB x 1\n', ''],
      ['sys', sends, new RegExp(`^MSG _INBOX\\.r 1 +\\d+\\n\\{.*${members!}`)],
    );
  }),
  answers('sys', '$SYS.REQ.ACCOUNT.ZZ.INFO', '', '"error":\\{"code":500,"description":"Account ZZ does not exist"'),
  answers(
    'sys',
    '$SYS.REQ.ACCOUNT.PING.STATZ',
    '{"accounts":["B"],"include_unused":true}',
    '"account_statz":\\[\\{"acc":"B"',
  ),
  answers('sys', '$SYS.REQ.USER.INFO', '', SERVER, '"data":\\{"user":"sys","account":"SYS"'),
  answers(
    'a',
    '$SYS.REQ.USER.INFO',
    '',
    '"user":"a","account":"A"',
    '"permissions":\\{"publish":\\{"deny":\\["secret"\\]\\}',
  ),
  answers('a', '$SYS.REQ.ACCOUNT.PING.STATZ', '', '"account_statz":\\[\\{"acc":"A"[^\\]]*\\]'),
  answers('a', '$SYS.REQ.ACCOUNT.PING.CONNZ', '', '"num_connections":1,"total":1'),
  answers('a', '$SYS.REQ.SERVER.PING.CONNZ', '{"acc":"SYS"}', '"num_connections":1,"total":1'),
  unanswered('a', '$SYS.REQ.SERVER.PING'),
  unanswered('a', '$SYS.REQ.SERVER.PING.VARZ'),
  unanswered('a', '$SYS.REQ.ACCOUNT.A.INFO'),
  session(
    'the system account hears of clients that come, go and fail to log in',
    ['sys', 'SUB $SYS.ACCOUNT.B.> 1\nSUB $SYS.SERVER.*.CLIENT.AUTH.ERR 2\n', ''],
    ['b', '', ''],
    ['sys', '', /client_connect".*"client":\{"start":"[^"]+","host":"127\.0\.0\.1","id":\d+,"acc":"B","user":"b"/],
    ['nobody', '', "-ERR 'Authorization Violation'\n"],
    [
      'sys',
      '',
      /MSG \$SYS\.SERVER\.N[A-Z0-9]+\.CLIENT\.AUTH\.ERR 2 .*\n.*"user":"nobody".*"reason":"Authentication Failure"/,
    ],
  ),
  session('a server reports its statistics while a client subscribes to them', [
    'sys',
    'SUB $SYS.SERVER.*.STATSZ 1\n',
    /^MSG \$SYS\.SERVER\.N[A-Z0-9]+\.STATSZ 1 .*\n\{"server":.*"statsz":\{"start"/,
  ]),
]);
