/** Tests the effects on clients when users and accounts of the configuration change while they are connected. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startServers, withServers, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { RawClient } from '../rig/raw-client.ts';
import { LineClient, nameAndPassword } from './session-scenarios.ts';

/** `[client, what it says before, what it says after, what it hears after]`; `CLOSED`: the server has hung up. */
type Part = readonly [client: string, before: string, after: string, hears: string];

const CLOSED = 'CLOSED';

interface Reload {
  readonly title: string;
  readonly before: string;
  readonly after: string;
  readonly parts: readonly Part[];
  /** Why the reference server does otherwise: it is not asked then. */
  readonly differs?: string;
}

const VIOLATION = `-ERR 'Authorization Violation'\n${CLOSED}`;

const RELOADS: readonly Reload[] = [
  {
    title: 'who is gone or has another password is cut off, who may do less is told, and the others notice nothing',
    before: `authorization { users: [
      { user: gone, password: gone }, { user: other, password: other }
      { user: less, password: less }, { user: same, password: same }
    ] }`,
    after: `authorization { users: [
      { user: other, password: hidden }, { user: same, password: same }
      { user: less, password: less, permissions { publish { deny: p }, subscribe { deny: s.x } } }
    ] }`,
    parts: [
      ['gone', '', '', CLOSED],
      ['other', '', '', VIOLATION],
      [
        'less',
        'SUB s.x 1\nSUB t 3\n',
        'PUB p 0\n\nPUB t 0\n\n',
        `-ERR 'Permissions Violation for Subscription to "s.x" (sid "1")'\n` +
          `-ERR 'Permissions Violation for Publish to "p"'\nMSG t 3 0\n\n`,
      ],
      [
        'less/2',
        'SUB s.x q 2\n',
        '',
        `-ERR 'Permissions Violation for Subscription to "s.x" using queue "q" (sid "2")'\n`,
      ],
      ['same', 'SUB u 1\n', 'PUB u 0\n\n', 'MSG u 1 0\n\n'],
    ],
  },
  {
    title: 'accounts get other users, mappings, imports and limits',
    before: `accounts {
      A { users: [{ user: a, password: a }] }
      B { users: [{ user: moved, password: moved }, { user: b, password: b }] }
      D { users: [{ user: d, password: d }] }
    }`,
    after: `accounts {
      A { users: [{ user: a, password: a }, { user: moved, password: moved }], mappings { from: to }, exports: [{ stream: news }] }
      B { users: [{ user: b, password: b }], imports: [{ stream { account: A, subject: news } }] }
    }`,
    parts: [
      ['a', 'SUB to 1\nPUB from 0\n\n', 'PUB from 0\n\nPUB news 0\n\n', 'MSG to 1 0\n\n'],
      ['moved', '', '', CLOSED],
      ['b', 'SUB news 1\n', '', 'MSG news 1 0\n\n'],
      ['d', '', '', CLOSED],
    ],
  },
  {
    title: 'of an account that may have fewer clients, those go that came last',
    differs: 'it picks any of them',
    before: 'accounts { C { users: [{ user: c, password: c }] } }',
    after: 'accounts { C { users: [{ user: c, password: c }], limits { max_connections: 1 } } }',
    parts: [
      ['c', '', '', ''],
      ['c/2', '', '', `-ERR 'maximum account active connections exceeded'\n${CLOSED}`],
    ],
  },
  {
    title: 'a server that was open asks everybody who they are',
    before: '',
    after: 'authorization { users: [{ user: u, password: u }] }',
    parts: [['-', '', '', VIOLATION]],
  },
  {
    title: 'clients without credentials become another user',
    differs: 'it refuses to change no_auth_user',
    before: `accounts { A { users: [{ user: a, password: a }, { user: b, password: b, permissions { publish: x } }] } }
      no_auth_user: a`,
    after: `accounts { A { users: [{ user: a, password: a }, { user: b, password: b, permissions { publish: x } }] } }
      no_auth_user: b`,
    parts: [
      ['-', '', 'PUB y 0\n\n', `-ERR 'Permissions Violation for Publish to "y"'\n`],
      ['a', '', 'PUB y 0\n\n', ''],
    ],
  },
];

const binary = process.env['PEER'];

for (const { title, differs, ...reload } of RELOADS) {
  test(title, { skip: binary !== undefined && differs !== undefined && 'an intended difference' }, async () => {
    await withServers({ nodes: 1, config: reload.before, ...(binary !== undefined && { binary }) }, async (servers) => {
      await play(servers, reload);
    });
  });
}

// The reference server drops the account's memory streams.
const skip = binary !== undefined && 'an intended difference';
test(
  'streams of an account that loses JetStream stay, and store nothing until it has JetStream again',
  { skip },
  async () => {
    const config = 'accounts { A { users: [{ user: a, password: a }], jetstream: enabled } }';
    const servers = await startServers({ nodes: 1, config });
    const { first, directory } = servers;
    const client = await RawClient.connect(`nats://a:a@127.0.0.1:${first.port}`);
    const publish = async (): Promise<string> => {
      const [reply] = await client.request('s', 'x');
      return reply!.payload || reply!.headers.split('\r\n')[0]!;
    };
    const file = join(directory, `${first.name}.conf`);
    const written = readFileSync(file, 'utf8');
    let reloads = 0;
    const reload = async (text: string): Promise<void> => {
      writeFileSync(file, text);
      process.kill(first.pid!, 'SIGHUP');
      reloads++;
      await waitFor('the reload', async () => (await first.log()).split('Reloaded server conf').length > reloads);
    };
    try {
      await client.request(
        '$JS.API.STREAM.CREATE.S',
        JSON.stringify({ name: 'S', subjects: ['s'], storage: 'memory' }),
      );
      const answers = [await publish()];
      await reload(written.replace(', jetstream: enabled', ''));
      answers.push(await publish());
      await reload(written);
      answers.push(await publish());
      assert.deepEqual(answers, ['{"stream":"S","seq":1}', 'NATS/1.0 503', '{"stream":"S","seq":2}']);
    } finally {
      client.close();
      await servers.stop();
    }
  },
);

async function play({ first, directory }: Servers, { before, after, parts }: Omit<Reload, 'title'>): Promise<void> {
  const clients: LineClient[] = [];
  try {
    for (const [name, says] of parts) {
      const client = await LineClient.connect(first.port, name.split('/')[0]!, nameAndPassword);
      clients.push(client);
      await client.say(says, '');
    }
    const file = join(directory, `${first.name}.conf`);
    const written = readFileSync(file, 'utf8');
    writeFileSync(file, before === '' ? `${written}\n${after}\n` : written.replace(before, after));
    process.kill(first.pid!, 'SIGHUP');
    await waitFor('the reload', async () => / server configuration/.test(await first.log()));
    const log = await first.log();
    assert.match(log, /Reloaded server configuration/);
    assert.doesNotMatch(log, /hidden/);
    for (const [index, [name, , says, hears]] of parts.entries()) {
      const client = clients[index]!;
      if (hears.endsWith(CLOSED)) await waitFor(`the end of ${name}`, () => client.closed);
      const heard = await client.say(says, hears.replace(CLOSED, ''));
      assert.equal(heard + (client.closed ? CLOSED : ''), hears, name);
    }
  } finally {
    for (const client of clients) client.close();
  }
}
