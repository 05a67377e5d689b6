/** The web console over HTTP: its page and data without a browser, and the actions of logged-in users. */
import type { Condition, ConsumerRow, StreamRow, View } from '../../src/console/shapes.ts';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Logger, silentLogger } from '../../src/base/logger.ts';
import { isSubjectSubset } from '../../src/base/matching/subjects.ts';
import { SystemRuntime } from '../../src/base/runtime.ts';
import type { Authenticator, Identity } from '../../src/server/rights/connection-auth.ts';
import type { ConsoleOptions } from '../../src/config/index.ts';
import { ConsoleEntry, MonitoringEndpoints, type MonitoringSources } from '../../src/monitoring/index.ts';
import { ACTIONS } from '../../src/monitoring/console/actions/index.ts';
import type { ConsolePeers } from '../../src/monitoring/console/gathering.ts';
import type { MessagePage } from '../../src/console/shapes.ts';
import { MonitoringServer } from '../../src/monitoring/http.ts';
import { ServerMetrics } from '../../src/monitoring/metrics.ts';
import { mayPublish } from '../../src/router/index.ts';
import type { ReceivedMessage, Router } from '../../src/router/types.ts';
import { consumerLoad, loads, replicaLoad, sources, streamLoad } from './fixture.ts';

type Rows = readonly Readonly<Record<string, unknown>>[];

const ALONE: ConsolePeers = { nodes: () => [], ask: () => Promise.reject(new Error('nobody')) };
const OPS: Identity = {
  account: 'A',
  isSystemAccount: false,
  user: 'ops',
  permissions: { mayPublish: (subject) => !subject.includes('PURGE'), maySubscribe: () => true },
};
const authenticator: Authenticator = {
  advertised: true,
  anonymous: undefined,
  challenge: () => undefined,
  authenticate: ({ options: { credentials } }, settle) => {
    const isKnown = credentials.user === 'ops' && credentials.pass === 'päss:word';
    if (isKnown) settle({ kind: 'accepted', identity: OPS });
    else
      settle({
        kind: 'refused',
        error: 'Authorization Violation',
        reason: 'Authentication Failure',
        why: 'wrong',
        user: '',
      });
    return undefined;
  },
};

/** Returns a router that answers API requests with `answer`. */
function apiRouter(answer: (subject: string, body: unknown) => object): Router {
  const inboxes = new Map<string, (message: ReceivedMessage) => void>();
  const router: Pick<Router, 'subscribe' | 'publishAsClient' | 'flushSoon'> = {
    subscribe: (account, subject, handler) => {
      inboxes.set(`${account} ${subject}`, handler);
      return () => inboxes.delete(`${account} ${subject}`);
    },
    publishAsClient: (account, { subject, reply = '', payload }, rights) => {
      if (!mayPublish(rights, Buffer.from(subject))) return 'refused';
      const text = JSON.stringify(answer(subject, JSON.parse(payload.toString())));
      const nothing = Buffer.alloc(0);
      setImmediate(() =>
        inboxes.get(`${account} ${reply}`)?.({
          subject: reply,
          reply: '',
          headers: nothing,
          payload: Buffer.from(text),
        }),
      );
      return 'taken';
    },
    flushSoon: () => undefined,
  };
  return router as Router;
}

interface Setup {
  readonly from?: MonitoringSources;
  readonly options?: Partial<ConsoleOptions>;
  readonly peers?: ConsolePeers;
  readonly router?: Router;
  readonly logger?: Logger;
}

interface Page {
  readonly get: (path: string) => Promise<Response>;
  readonly act: (name: string, input: object, headers?: Readonly<Record<string, string>>) => Promise<Response>;
  readonly refused: () => number;
  readonly entry: ConsoleEntry;
}

async function withConsole(setup: Setup, body: (page: Page) => Promise<void>, basePath = ''): Promise<void> {
  const { from = sources(), options, peers = ALONE, router = apiRouter(() => ({})) } = setup;
  let refused = 0;
  const entry = new ConsoleEntry({
    sources: from,
    options: () => ({ enabled: true, messages: false, actions: false, ...options }),
    peers,
    router,
    authenticator,
    runtime: new SystemRuntime(),
    logger: setup.logger ?? silentLogger,
    loginRefused: () => refused++,
  });
  const metrics = new ServerMetrics();
  const settings = { basePath, console: entry };
  const server = new MonitoringServer(new MonitoringEndpoints(from, metrics), settings, {
    runtime: new SystemRuntime(),
    logger: silentLogger,
  });
  await server.listen({ host: '127.0.0.1', port: -1 });
  const origin = `http://127.0.0.1:${server.port}${basePath}`;
  const login = `Basic ${Buffer.from('ops:päss:word').toString('base64')}`;
  try {
    await body({
      get: (path) => fetch(origin + path),
      act: (name, input, headers = {}) =>
        fetch(`${origin}/console/do/${name}`, {
          method: 'POST',
          headers: { 'Content-Type': 'application/json', Authorization: login, ...headers },
          body: JSON.stringify(input),
        }),
      refused: () => refused,
      entry,
    });
  } finally {
    entry.stop();
    await server.close();
    metrics.close();
  }
}

async function rowsOf(response: Response): Promise<Rows> {
  assert.equal(response.status, 200);
  return ((await response.json()) as { readonly rows: Rows }).rows;
}

test('the page loads all its files, and its security policy allows no others', () =>
  withConsole({}, async ({ get }) => {
    const seen = new Set<string>();
    const visit = async (path: string): Promise<void> => {
      if (seen.has(path)) return;
      seen.add(path);
      const response = await get(path);
      assert.equal(response.status, 200, path);
      assert.match(response.headers.get('content-security-policy') ?? '', /^default-src 'none'; script-src 'self';/);
      assert.equal(response.headers.get('access-control-allow-origin'), null);
      const text = await response.text();
      assert.doesNotMatch(text, /innerHTML|outerHTML|insertAdjacentHTML|document\.write|\son\w+="|style="/, path);
      for (const [, file] of text.matchAll(/(?:src|href)="(console\/[^"]+)"/g)) await visit(`/${file}`);
    };
    await visit('/console');
    assert.ok(seen.has('/console/main.js') && seen.has('/console/console.css'));
    assert.equal((await get('/console/nothing.js')).status, 404);
  }));

test('the console uses the base path, and can be switched off', async () => {
  const isThere = async ({ get }: Page): Promise<void> => {
    assert.equal((await get('/console')).status, 200);
  };
  await withConsole({}, isThere, '/nats');
  await withConsole({ options: { enabled: false } }, async ({ get }) => {
    for (const path of ['/console', '/console/main.js', '/console/data/streams']) {
      assert.equal((await get(path)).status, 404, path);
    }
  });
});

test('servers are shown with their health and its reasons', async () => {
  const behind = streamLoad('S<b>', { replica: replicaLoad({ problem: 'no leader' }), leader: undefined });
  await withConsole({ from: sources(loads({ streams: () => [behind], nodes: () => [] })) }, async ({ get }) => {
    const [server] = await rowsOf(await get('/console/data/servers'));
    const [{ label, advice }] = server!['conditions'] as [Condition];
    assert.equal(label, '1 replica unhealthy');
    assert.match(advice, /^\$G > S<b>: no leader\. /);
    assert.deepEqual([server?.['name'], server?.['connections'], server?.['leaderless']], ['n1', 3, 1]);
  });
});

test('the server searches, sorts and limits lists', async () => {
  const streams = Array.from({ length: 300 }, (_, i) => {
    const consumers = () => [consumerLoad(`c${i}`, { pending: i })];
    return streamLoad(`S${i}`, { replica: replicaLoad({ messages: i, consumers }) });
  });
  await withConsole({ from: sources(loads({ streams: () => streams, nodes: () => [] })) }, async ({ get }) => {
    const names = async (query: string): Promise<unknown[]> =>
      (await rowsOf(await get(`/console/data/${query}`))).map(({ name }) => name);
    assert.deepEqual(await names('streams?sort=messages&limit=2'), ['S299', 'S298']);
    assert.deepEqual(await names('streams?search=s29&sort=name&limit=3'), ['S29', 'S290', 'S291']);
    assert.deepEqual(await names('consumers?sort=pending&limit=1'), ['c299']);
    assert.deepEqual(await names('consumers?stream=S7'), ['c7']);
    assert.equal((await names('streams?limit=100000')).length, 200);
    assert.deepEqual(await names('connections?search=nobody'), []);
    assert.equal((await get('/console/data/secrets')).status, 404);
    assert.equal((await get('/console/data/blockedKeys')).status, 404);
  });
});

test('stopped streams come before those that lack a replica, and lists have pages, states and their counts', async () => {
  const followers = [{ name: 'n2', isOffline: true, keepsUp: false, lag: 0 }];
  const lacking = Array.from({ length: 60 }, (_, i) =>
    streamLoad(`A${10 + i}`, { replica: replicaLoad({ followers }) }),
  );
  const streams = [
    ...lacking,
    streamLoad('FINE', {}),
    streamLoad('STOPPED', { leader: undefined, replica: undefined }),
  ];
  await withConsole({ from: sources(loads({ streams: () => streams, nodes: () => [] })) }, async ({ get }) => {
    const list = async (query: string) =>
      (await (await get(`/console/data/streams?${query}`)).json()) as View<StreamRow>;
    const { rows, counts } = await list('limit=2');
    assert.deepEqual(
      rows.map(({ name, conditions }) => `${name} ${conditions[0]!.severity}`),
      ['STOPPED bad', 'A10 warn'],
    );
    assert.deepEqual(counts, { stopped: 1, trouble: 60, healthy: 1 });
    const last = await list('state=trouble&offset=58');
    assert.deepEqual([last.total, ...last.rows.map(({ name }) => name)], [60, 'A68', 'A69']);
  });
});

test('each server reports the streams that it leads, and the asked one fills in for servers that do not answer', async () => {
  const led = (leader: string | undefined, name: string) =>
    streamLoad(name, { leader, replica: replicaLoad({ role: leader === 'n1' ? 'leader' : 'follower' }) });
  const catalogue = [led('n1', 'ONE'), led('n2', 'TWO'), led('n3', 'THREE'), led(undefined, 'NONE')];
  const from = sources(loads({ streams: () => catalogue }));
  const peers: ConsolePeers = {
    nodes: () => ['n1', 'n2', 'n3'].map((name) => ({ name, version: '0.1.0', isUp: true })),
    ask: (node, body) => {
      if (node === 'n3') return Promise.reject(new Error('no service'));
      assert.equal((JSON.parse(body.toString()) as { readonly view: string }).view, 'streams');
      return Promise.resolve(
        Buffer.from(JSON.stringify({ rows: [{ account: '$G', name: 'TWO', messages: 22 }], total: 1 })),
      );
    },
  };
  await withConsole({ from, peers }, async ({ get, entry }) => {
    const view = (await (await get('/console/data/streams?sort=name')).json()) as Record<string, unknown>;
    const rows = view['rows'] as Rows;
    assert.deepEqual(
      rows.map(({ name }) => name),
      ['NONE', 'ONE', 'THREE', 'TWO'],
    );
    assert.equal(rows[3]?.['messages'], 22);
    assert.deepEqual(view['silent'], ['n3']);
    const asked = JSON.stringify({ view: 'streams', search: '', limit: 10 });
    const part = JSON.parse((await entry.answerPeer(Buffer.from(asked))).toString()) as { readonly rows: Rows };
    assert.deepEqual(
      part.rows.map(({ name }) => name),
      ['ONE'],
    );
  });
});

test('a stream that its new leader has not reported is still found by its name', async () => {
  const from = sources(loads({ streams: () => [streamLoad('MOVED', { leader: 'n2', replica: undefined })] }));
  const peers: ConsolePeers = {
    nodes: () => ['n1', 'n2'].map((name) => ({ name, version: '0.1.0', isUp: true })),
    ask: () => Promise.resolve(Buffer.from(JSON.stringify({ rows: [], total: 0 }))),
  };
  await withConsole({ from, peers }, async ({ get }) => {
    const { rows, silent } = (await (await get('/console/data/streams?stream=MOVED')).json()) as View<StreamRow>;
    assert.deepEqual([rows.map(({ name }) => name), silent], [['MOVED'], []]);
  });
});

test('the consumers of a stream without a leader stay in the list', async () => {
  const replica = replicaLoad({ role: 'follower', recordedConsumers: () => [consumerLoad('stuck')] });
  const from = sources(loads({ streams: () => [streamLoad('JOBS', { leader: undefined, replica })] }));
  await withConsole({ from }, async ({ get }) => {
    const { rows } = (await (await get('/console/data/consumers')).json()) as View<ConsumerRow>;
    assert.deepEqual(
      rows.map(({ name, conditions }) => [name, conditions[0]?.label]),
      [['stuck', 'no leader']],
    );
  });
});

test('reading messages and changing streams must be enabled in the configuration', () =>
  withConsole({ options: { messages: false } }, async ({ act }) => {
    for (const name of Object.keys(ACTIONS)) {
      const response = await act(name, { stream: 'S' });
      assert.equal(response.status, 403);
      assert.match(await response.text(), /Switched off/);
    }
  }));

test('reading messages needs a login, and changes their own permission', () =>
  withConsole({ options: { messages: true } }, async ({ act, refused }) => {
    const rights = { hasJetStream: true, allow: ['>'], deny: [] };
    assert.deepEqual(await (await act('login', {})).json(), { account: 'A', isSystemAccount: false, rights });
    const wrong = await act('login', {}, { Authorization: `Basic ${Buffer.from('ops:no').toString('base64')}` });
    assert.deepEqual([wrong.status, refused()], [401, 1]);
    assert.equal((await act('login', {}, { Authorization: '' })).status, 401);
    for (const name of [
      'stepDownStream',
      'publish',
      'putKey',
      'redrive',
      'saveStream',
      'saveConsumer',
      'deleteStream',
      'deleteConsumer',
      'retryJob',
      'terminateJob',
    ]) {
      assert.equal((await act(name, { stream: 'S' })).status, 403, name);
    }
  }));

test('requests of other sites are refused, even if the user is logged in', () =>
  withConsole({ options: { messages: true } }, async ({ act }) => {
    assert.equal((await act('login', {}, { 'Sec-Fetch-Site': 'cross-site' })).status, 400);
    assert.equal((await act('login', {}, { 'Content-Type': 'text/plain' })).status, 400);
  }));

test('a user gets messages as the API has them, and may do no more than as a client', () => {
  const stored = [3, 4, 9].map((seq) => ({ seq, subject: 'a.b', time: '2026-01-02T03:04:05Z', data: btoa(`m${seq}`) }));
  const asked: string[] = [];
  const router = apiRouter((subject, body) => {
    asked.push(subject);
    const { seq } = body as { readonly seq?: number };
    const message = stored.find((each) => each.seq >= (seq ?? 0));
    return message === undefined
      ? { error: { code: 404, err_code: 10037, description: 'no message found' } }
      : { message };
  });
  return withConsole({ options: { messages: true, actions: true }, router }, async ({ act }) => {
    const page = (await (await act('messages', { stream: 'S', from: 4, count: 5 })).json()) as {
      readonly messages: Rows;
    };
    assert.deepEqual(
      page.messages.map(({ seq, data, bytes }) => [seq, data, bytes]),
      [
        [4, btoa('m4'), 2],
        [9, btoa('m9'), 2],
      ],
    );
    assert.equal(asked[0], '$JS.API.STREAM.MSG.GET.S');
    const purge = await act('purgeStream', { stream: 'S' });
    assert.deepEqual(
      [purge.status, await purge.text()].join(' ').includes('may not publish to $JS.API.STREAM.PURGE.S'),
      true,
    );
    for (const input of [{ stream: 'a.b' }, { stream: '>' }, { stream: 5 }, { stream: 'S', from: -1 }]) {
      assert.equal((await act('messages', input)).status, 400, JSON.stringify(input));
    }
  });
});

test('a change is logged with its user, and without payload or headers', () => {
  const lines: string[] = [];
  const logger: Logger = { ...silentLogger, info: (fields, event) => lines.push(JSON.stringify([event, fields])) };
  const router = apiRouter(() => ({ config: { name: 'S', subjects: ['a.b'] }, stream: 'S', seq: 1 }));
  return withConsole({ options: { messages: true, actions: true }, router, logger }, async ({ act }) => {
    await act('publish', { stream: 'S', subject: 'a.b', headers: 'Card: 4711', data: btoa('"secret"') });
    assert.equal(lines.length, 1);
    assert.match(lines[0]!, /^\["console\.action",.*"user":"ops".*"action":"publish".*"subject":"a\.b"/);
    assert.ok(!lines[0]!.includes('4711') && !lines[0]!.includes(btoa('"secret"')), lines[0]);
  });
});

test('an action on a stream of another account is refused, and never reaches the API', () => {
  const asked: string[] = [];
  const router = apiRouter((subject) => {
    asked.push(subject);
    return {};
  });
  const browser = { Origin: 'http://console.example' };
  const input = { stream: 'S', bucket: 'B', consumer: 'C', seq: 1 };
  return withConsole({ options: { messages: true, actions: true }, router }, async ({ act }) => {
    for (const name of Object.keys(ACTIONS).filter((each) => each !== 'login' && each !== 'stepDownMeta')) {
      const foreign = await act(name, { ...input, account: 'B' }, browser);
      assert.equal(foreign.status, 403, name);
      assert.deepEqual(await foreign.json(), { error: 'You are logged in to A, but this stream belongs to B' });
      assert.equal((await act(name, input, browser)).status, 400, `${name} from a page that names no account`);
    }
    assert.deepEqual(asked, []);
    assert.equal((await act('deleteMessage', { ...input, account: 'A' }, browser)).status, 200);
    assert.deepEqual(asked, ['$JS.API.STREAM.MSG.DELETE.S']);
  });
});

test('the page of a stream asks for it by account and exact name', () => {
  const streams = [
    streamLoad('S', { account: 'A' }),
    streamLoad('S', { account: 'B' }),
    streamLoad('S2', { account: 'B' }),
  ];
  return withConsole({ from: sources(loads({ streams: () => streams, nodes: () => [] })) }, async ({ get }) => {
    const rows = await rowsOf(await get('/console/data/streams?account=B&stream=S'));
    assert.deepEqual(
      rows.map(({ account, name }) => [account, name]),
      [['B', 'S']],
    );
  });
});

test('the first view of consumers has those in trouble first, each with its cause', () => {
  const longAgo = { deliveredUs: 0, ackedUs: 0 };
  const consumers = () => [
    consumerLoad('a-idle', longAgo),
    consumerLoad('b-busy', { pending: 9, ackPending: 1, deliveries: 5 }),
    consumerLoad('c-retrying', { ackPending: 1, redelivered: 1, deliveries: 3, mostTried: { seq: 7, attempts: 3 } }),
    consumerLoad('d-deserted', { pending: 9, deliveries: 5, ...longAgo }),
    consumerLoad('e-poisoned', { pending: 9, ackPending: 1, redelivered: 1, isAtAckLimit: true, ackedUs: 0 }),
  ];
  const from = sources(loads({ streams: () => [streamLoad('S', { replica: replicaLoad({ consumers }) })] }));
  return withConsole({ from }, async ({ get }) => {
    const { rows } = (await (await get('/console/data/consumers')).json()) as View<ConsumerRow>;
    assert.deepEqual(
      rows.map(({ name, conditions, activity }) => [name, conditions[0]?.label ?? activity]),
      [
        ['d-deserted', 'no worker'],
        ['e-poisoned', 'ack limit reached'],
        ['c-retrying', 'redelivering message 7, attempt 3'],
        ['a-idle', 'up to date'],
        ['b-busy', 'working'],
      ],
    );
  });
});

test('messages come newest first in pages, with few requests however wide the gaps are', () => {
  const seqs = [1, 2, 700, 701, 5e6, ...Array.from({ length: 40 }, (_, i) => 9e9 + i), 9e9 + 1000];
  let requests = 0;
  const router = apiRouter((_, body) => {
    const { seq: from } = body as { readonly seq?: number };
    const seq = from === undefined ? seqs.at(-1) : seqs.find((each) => each >= from);
    requests++;
    return { message: { seq, subject: 'a', time: '2026-01-02T03:04:05Z' } };
  });
  return withConsole({ options: { messages: true }, router }, async ({ act }) => {
    const found: number[] = [];
    for (let upTo: number | undefined = 0; upTo !== undefined;) {
      const page = (await (await act('latestMessages', { stream: 'S', upTo, count: 25 })).json()) as MessagePage;
      found.push(...page.messages.map(({ seq }) => seq));
      upTo = page.next;
    }
    assert.deepEqual(found, seqs.toReversed());
    assert.ok(requests < 4 * seqs.length, `${requests} requests`);
  });
});

test('a read of a stream without a majority says why it fails', () => {
  const router = apiRouter(() => ({ error: { code: 503, err_code: 10008, description: 'temporarily unavailable' } }));
  return withConsole({ options: { messages: true }, router }, async ({ act }) => {
    const answer = await act('keys', { bucket: 'stock' });
    assert.equal(answer.status, 503);
    assert.match(await answer.text(), /KV_stock has no leader\. A read needs a majority of the replicas/);
  });
});

test('a publish is refused before it is sent if its subject, headers or data are wrong', () => {
  const asked: string[] = [];
  const router = apiRouter((subject) => {
    asked.push(subject);
    return { config: { subjects: ['orders.>'] } };
  });
  return withConsole({ options: { messages: true, actions: true }, router }, async ({ act }) => {
    for (const [input, problem] of [
      [{ subject: 'other' }, /S does not store other\. Its subjects: orders\.>/],
      [{ subject: 'orders.*' }, /without wildcards/],
      [{ subject: 'orders.a', headers: 'no colon' }, /Name: value/],
      [{ subject: 'orders.a', headers: 'A: b\rC: d' }, /Name: value/],
      [{ subject: 'orders.a', data: '%%' }, /base64/],
    ] as const) {
      assert.match(await (await act('publish', { stream: 'S', ...input })).text(), problem);
    }
    assert.deepEqual(asked, ['$JS.API.STREAM.INFO.S']);
  });
});

test('the keys of a mirror are listed under the subjects of its origin, or under its own after a transform', async () => {
  for (const subject of ['$KV.origin.key', '$KV.copy.key']) {
    const router = apiRouter((_, body) => {
      const asked = body as { readonly last_by_subj?: string; readonly subjects_filter?: string };
      const isMatch = isSubjectSubset(subject, asked.last_by_subj ?? asked.subjects_filter!);
      if (asked.last_by_subj === undefined)
        return isMatch ? { total: 1, state: { subjects: { [subject]: 1 } } } : { total: 0, state: {} };
      return isMatch ? { message: { seq: 1, subject } } : { error: { code: 404, err_code: 10037 } };
    });
    await withConsole({ options: { messages: true }, router }, async ({ act }) => {
      const { messages } = (await (await act('keys', { bucket: 'copy', isMirror: true })).json()) as MessagePage;
      assert.deepEqual(
        messages.map((message) => message.subject),
        [subject],
      );
    });
  }
});
