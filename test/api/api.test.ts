/** The dispatch of API calls and their use of the catalogue, on several nodes that share a catalogue. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnavailableError } from '../../src/base/errors.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { MemoryBudget } from '../../src/base/memory-budget.ts';
import type { ConsumerInfo } from '../../src/consumer/index.ts';
import { Api, findEndpoint, peerId } from '../../src/api/index.ts';
import { callTo, FakeCluster, SEEN_INDEX, UNLIMITED } from './fake-node.ts';

function errCode(answer: Record<string, unknown> | undefined): number | undefined {
  return (answer?.['error'] as { readonly err_code: number } | undefined)?.err_code;
}

test('the subject of a call determines the endpoint, the node that answers, and the arguments', () => {
  const found = (subject: string): unknown[] | undefined => {
    const call = findEndpoint(subject);
    return call && [call.endpoint.place, ...call.args];
  };
  assert.deepEqual(found('$JS.API.STREAM.NAMES'), ['metaLeader']);
  assert.deepEqual(found('$JS.API.STREAM.CREATE.S'), ['metaLeader', 'S']);
  assert.deepEqual(found('$JS.API.STREAM.MSG.GET.S'), ['streamLeader', 'S']);
  assert.deepEqual(found('$JS.API.CONSUMER.CREATE.S.c.a.b'), ['streamLeader', 'S', 'c', 'a.b']);
  assert.deepEqual(found('$JS.API.DIRECT.GET.S.a.b'), ['anyReplica', 'S', 'a.b']);
  for (const subject of [
    'STREAM.FOO.S',
    'STREAM.CREATE',
    'STREAM.CREATE.',
    'STREAM.CREATE.S.T',
    'CONSUMER.INFO.S',
    'CONSUMER.CREATE.S.c.',
    '',
  ]) {
    assert.equal(found(`$JS.API.${subject}`), undefined, subject);
  }
  assert.equal(found('$JS.APX.INFO'), undefined);
});

test('a stream can be created through any node, and the answer comes from its leader', async () => {
  const cluster = new FakeCluster(['n1', 'n2', 'n3']);
  const created = await cluster.node('n3').call('STREAM.CREATE.S', { name: 'S', subjects: ['s.>'], num_replicas: 3 });
  assert.equal(created?.['did_create'], true);
  assert.deepEqual(cluster.node('n1').forwarded, ['$JS.API.STREAM.INFO.S']);
  const info = await cluster.node('n2').call('STREAM.INFO.S');
  assert.deepEqual(info?.['cluster'], {
    name: 'C',
    raft_group: 'S-R3F-aaaaaaaa',
    leader: 'n1',
    system_account: true,
    traffic_account: 'SYS',
    replicas: [
      { name: 'n2', current: true, active: 5_000_000, peer: peerId('n2') },
      { name: 'n3', current: true, active: 5_000_000, peer: peerId('n3') },
    ],
  });
  const again = await cluster.node('n2').call('STREAM.CREATE.S', { name: 'S', subjects: ['s.>'], num_replicas: 3 });
  assert.equal('did_create' in again!, false);
});

test('if two streams with the same subjects are created at once, one is refused', async () => {
  const cluster = new FakeCluster(['n1', 'n2']);
  const answers = await Promise.all(
    ['X', 'Y'].map((name) => cluster.node('n2').call(`STREAM.CREATE.${name}`, { name, subjects: ['same.>'] })),
  );
  assert.deepEqual(answers.map(errCode), [undefined, 10065]);
});

test('if two streams are created at once and the account may only have one more, one is refused', async () => {
  const cluster = new FakeCluster(['n1']);
  cluster.limits = { ...UNLIMITED, maxStreams: 1 };
  const answers = await Promise.all(
    ['X', 'Y'].map((name) => cluster.node('n1').call(`STREAM.CREATE.${name}`, { name })),
  );
  assert.deepEqual(answers.map(errCode), [undefined, 10027]);
});

test('a failed change does not block the next one', async () => {
  const cluster = new FakeCluster(['n1', 'n2']);
  cluster.metaLeader = undefined;
  const refused = await cluster.node('n1').call('STREAM.CREATE.S', { name: 'S' });
  assert.deepEqual(refused, { kind: 'leaderless' });
  cluster.metaLeader = cluster.node('n1').node;
  const created = await cluster.node('n1').call('STREAM.CREATE.S', { name: 'S' });
  assert.equal(errCode(created), undefined);
});

test('reservations of all replicas count against the account', async () => {
  const cluster = new FakeCluster(['n1', 'n2', 'n3']);
  cluster.limits = { ...UNLIMITED, maxStorageBytes: 1000 };
  const node = cluster.node('n1');
  assert.equal(errCode(await node.call('STREAM.CREATE.X', { name: 'X', max_bytes: 300, num_replicas: 3 })), undefined);
  assert.equal(errCode(await node.call('STREAM.CREATE.Y', { name: 'Y', max_bytes: 200 })), 10047);
  assert.equal(errCode(await node.call('STREAM.CREATE.Y', { name: 'Y', max_bytes: 100 })), undefined);
  assert.equal(errCode(await node.call('STREAM.UPDATE.Y', { name: 'Y', max_bytes: 101 })), 10047);
});

test('a single server reports a full account before the limit for each stream, and a cluster after it', async () => {
  const refusals = async (names: string[]): Promise<unknown[]> => {
    const cluster = new FakeCluster(names);
    cluster.limits = { ...UNLIMITED, maxStorageBytes: 1000, storageMaxStreamBytes: 500 };
    const create = async (maxBytes: number): Promise<unknown> =>
      errCode(await cluster.node('n1').call('STREAM.CREATE.X', { name: 'X', max_bytes: maxBytes }));
    return [await create(501), await create(1001)];
  };
  assert.deepEqual(await refusals(['n1']), [10122, 10047]);
  assert.deepEqual(await refusals(['n1', 'n2', 'n3']), [10122, 10122]);
});

test('the reservations of streams are limited to the space of a single server', async () => {
  const cluster = new FakeCluster(['n1']);
  const node = cluster.node('n1');
  node.serverLimits = { ...node.serverLimits, maxFileBytes: 1000, maxMemoryBytes: 0 };
  const call = async (action: string, name: string, config: object): Promise<unknown> =>
    errCode(await node.call(`STREAM.${action}.${name}`, { name, ...config }));
  assert.equal(await call('CREATE', 'M', { storage: 'memory' }), 10028);
  assert.equal(await call('CREATE', 'X', { max_bytes: 600 }), undefined);
  assert.equal(await call('CREATE', 'Y', { max_bytes: 600 }), 10047);
  assert.equal(await call('CREATE', 'Y', { max_bytes: 400 }), undefined);
  assert.equal(await call('CREATE', 'Z', {}), 10047);
  assert.equal(await call('UPDATE', 'Y', { max_bytes: 401 }), 10047);
  // The limit is lowered after the stream was created. A change that reserves no more than before is still possible.
  node.serverLimits = { ...node.serverLimits, maxFileBytes: 500 };
  assert.equal(await call('UPDATE', 'X', { max_bytes: 600, description: 'changed' }), undefined);
  assert.equal(await call('UPDATE', 'X', { max_bytes: 550 }), undefined);
  assert.equal(await call('UPDATE', 'X', { max_bytes: 551 }), 10047);
});

test("the reservations of streams are limited to the space of the cluster's nodes", async () => {
  const cluster = new FakeCluster(['n1', 'n2', 'n3']);
  const node = cluster.node('n1');
  node.serverLimits = { ...node.serverLimits, maxFileBytes: 1000, maxMemoryBytes: 0 };
  const call = async (action: string, name: string, config: object): Promise<unknown> =>
    errCode(await node.call(`STREAM.${action}.${name}`, { name, num_replicas: 3, ...config }));
  assert.equal(await call('CREATE', 'X', { max_bytes: 600 }), undefined);
  assert.equal(await call('CREATE', 'Y', { max_bytes: 600 }), 10005);
  assert.equal(await call('CREATE', 'Y', { max_bytes: 400 }), undefined);
  assert.equal(await call('UPDATE', 'Y', { max_bytes: 401 }), 10047);
  assert.equal(await call('CREATE', 'M', { storage: 'memory' }), 10028);
});

test('lists of names have pages of 1024', async () => {
  const cluster = new FakeCluster(['n1']);
  const node = cluster.node('n1');
  for (let index = 0; index < 1030; index++) {
    const name = `S${String(index).padStart(4, '0')}`;
    await node.call(`STREAM.CREATE.${name}`, { name });
  }
  const first = await node.call('STREAM.NAMES');
  const second = await node.call('STREAM.NAMES', { offset: 1024 });
  assert.deepEqual([first?.['total'], first?.['offset'], (first!['streams'] as string[]).length], [1030, 0, 1024]);
  assert.deepEqual(second?.['streams'], ['S1024', 'S1025', 'S1026', 'S1027', 'S1028', 'S1029']);
  assert.equal((await node.call('STREAM.NAMES', { offset: 99_999 }))?.['offset'], 1030);
});

test('without a leader, a member answers STREAM.INFO, and other calls fail', async () => {
  const cluster = new FakeCluster(['n1', 'n2', 'n3']);
  const node = cluster.node('n3');
  await node.call('STREAM.CREATE.S', { name: 'S', num_replicas: 3 });
  cluster.leaders.clear();
  const info = await node.call('STREAM.INFO.S');
  assert.deepEqual((info!['cluster'] as { readonly replicas: object[] }).replicas.length, 3);
  assert.equal('leader' in (info!['cluster'] as object), false);
  for (const call of ['STREAM.PURGE.S', 'CONSUMER.NAMES.S', 'CONSUMER.INFO.S.c']) {
    assert.equal(errCode(await node.call(call)), 10008, call);
  }
});

test('a list of streams names those whose leaders do not answer', async () => {
  const cluster = new FakeCluster(['n1', 'n2']);
  const node = cluster.node('n1');
  await node.call('STREAM.CREATE.A', { name: 'A' });
  await node.call('STREAM.CREATE.B', { name: 'B' });
  cluster.leaders.delete('A');
  const list = await node.call('STREAM.LIST');
  assert.deepEqual([list?.['total'], list?.['missing']], [2, ['A']]);
  const listed = list!['streams'] as { config: { name: string }; cluster: { leader?: string } }[];
  assert.deepEqual(
    listed.map(({ config, cluster }) => [config.name, 'leader' in cluster]),
    [
      ['A', false],
      ['B', true],
    ],
  );
});

test('a node whose replica is not up to date forwards direct gets to another node', async () => {
  const cluster = new FakeCluster(['n1', 'n2', 'n3']);
  const [asked, other] = [cluster.node('n1'), cluster.node('n2')];
  await asked.call('STREAM.CREATE.S', { name: 'S', subjects: ['s'], num_replicas: 3, allow_direct: true });
  await asked.call('STREAM.CREATE.T', { name: 'T', subjects: ['t'], num_replicas: 3 });
  const target = (subject: string) => asked.api.nodeFor(callTo(`DIRECT.GET.${subject}`));
  assert.equal(target('S'), 'n1');
  asked.isCatchingUp = true;
  for (let i = 0; i < 20; i++) assert.notEqual(target('S'), 'n1');
  other.isCatchingUp = true;
  const get = (subject: string) => other.api.handle(callTo(`DIRECT.GET.${subject}`));
  assert.deepEqual(await get('S.s'), { kind: 'leaderless' }, 'it is to be asked again');
  assert.deepEqual(await get('T.t'), { kind: 'noResponders' }, 'the stream allows no direct gets');
  assert.deepEqual(await get('NONE.s'), { kind: 'noResponders' });
});

test('only the meta leader can say that a stream does not exist', async () => {
  const cluster = new FakeCluster(['n1', 'n2']);
  assert.equal(errCode(await cluster.node('n2').call('STREAM.INFO.S')), 10059);
  const request = callTo('STREAM.INFO.S');
  assert.deepEqual(await cluster.node('n2').api.handle(request), { kind: 'leaderless' });
  cluster.metaLeader = undefined;
  assert.deepEqual(await cluster.node('n2').call('STREAM.INFO.S'), { kind: 'leaderless' });
  assert.deepEqual(await cluster.node('n2').call('STREAM.NAMES'), { kind: 'leaderless' });
});

test('a forwarded request is not forwarded again', async () => {
  const cluster = new FakeCluster(['n1', 'n2', 'n3']);
  await cluster.node('n1').call('STREAM.CREATE.S', { name: 'S', num_replicas: 3 });
  const request = callTo('STREAM.PURGE.S');
  const response = await cluster.node('n2').api.handle({ ...request, forwarded: true });
  assert.ok(response.kind === 'json');
  assert.equal(errCode(JSON.parse(response.body.toString()) as Record<string, unknown>), 10008);
});

test('calls from the system account, and from accounts without JetStream, get an error that says so', async () => {
  const cluster = new FakeCluster(['n1', 'n2']);
  assert.equal(errCode(await cluster.node('n1').call('STREAM.NAMES', '', 'SYS')), 10039);
  cluster.limits = undefined;
  assert.equal(errCode(await cluster.node('n1').call('INFO')), 10039);
  assert.deepEqual(await cluster.node('n1').call('DIRECT.GET.S', { seq: 1 }), { kind: 'noResponders' });
});

test("an operator's calls from other accounts get no answer", async () => {
  const cluster = new FakeCluster(['n1', 'n2']);
  assert.equal(await cluster.node('n2').call('META.LEADER.STEPDOWN'), undefined);
  const answer = await cluster.node('n2').call('META.LEADER.STEPDOWN', '', 'SYS');
  assert.equal(answer?.['success'], true);
  assert.equal(cluster.metaLeader, 'n2');
});

test('a preferred leader must exist, be connected, and not be the leader already', async () => {
  const cluster = new FakeCluster(['n1', 'n2', 'n3']);
  const node = cluster.node('n1');
  await node.call('STREAM.CREATE.S', { name: 'S', num_replicas: 3 });
  const stepDown = async (placement: object): Promise<unknown> =>
    (
      (await node.call('STREAM.LEADER.STEPDOWN.S', { placement }))?.['error'] as
        { readonly description: string } | undefined
    )?.description;
  assert.equal(await stepDown({ preferred: 'zz' }), 'preferred server "zz" not known');
  assert.equal(await stepDown({ preferred: 'n1' }), 'preferred server "n1" is already leader');
  assert.equal(await stepDown({ cluster: 'other' }), 'no replacement peer connected');
  assert.equal(await stepDown({ preferred: 'n2' }), undefined);
});

test('changes of streams are announced, but not refused or repeated ones', async () => {
  const cluster = new FakeCluster(['n1']);
  const node = cluster.node('n1');
  for (let i = 0; i < 2; i++) await node.call('STREAM.CREATE.S', { name: 'S' });
  await node.call('STREAM.UPDATE.S', { name: 'S', max_msgs: 5 });
  await node.call('STREAM.UPDATE.T', { name: 'T' });
  for (let i = 0; i < 2; i++) await node.call('STREAM.DELETE.S');
  assert.deepEqual(cluster.announced, ['A S create', 'A S modify', 'A S delete']);
});

test('a replica answers a direct get only when it has applied what the asking node knows', async () => {
  const cluster = new FakeCluster(['n1']);
  const node = cluster.node('n1');
  await node.call('STREAM.CREATE.S', { name: 'S', subjects: ['s'], allow_direct: true });
  const get = callTo('DIRECT.GET.S.s');
  const notBefore = node.api.notBefore(get);
  assert.equal(notBefore, SEEN_INDEX);
  assert.equal(node.api.notBefore(callTo('STREAM.INFO.S')), undefined, 'its leader is asked');
  assert.equal(node.api.notBefore(callTo('DIRECT.GET.NONE.s')), undefined);
  const late = await node.api.handle({ ...get, notBefore: SEEN_INDEX });
  assert.deepEqual([late.kind, node.awaited], ['noResponders', [`S ${SEEN_INDEX}`]]);
  const info = await node.api.handle(callTo('STREAM.INFO.S'));
  assert.ok(info.kind === 'json');
  assert.equal(info.progress?.group, cluster.assignments.get('A S')?.group);
});

test('unknown members are errors unless the server is configured not to be strict', async () => {
  const cluster = new FakeCluster(['n1']);
  const node = cluster.node('n1');
  const request = { name: 'S', bogus: 1 };
  assert.equal(errCode(await node.call('STREAM.CREATE.S', request)), 10025);
  node.strict = false;
  assert.equal(errCode(await node.call('STREAM.CREATE.S', request)), undefined);
});

test('calls are counted per account, including failed ones', async () => {
  const cluster = new FakeCluster(['n1']);
  const node = cluster.node('n1');
  await node.call('STREAM.NAMES');
  await node.call('STREAM.INFO.S');
  await node.call('STREAM.NAMES', '', 'B');
  assert.deepEqual((await node.call('INFO'))?.['api'], { level: 5, total: 2, errors: 1 });
});

test('answers identify peers by the hash of their names', () => {
  assert.deepEqual(['N1', 'N2', 'N3'].map(peerId), ['xZ93l5JM', 'gX64jrmD', 'jaYVmptb']);
});

test('a call whose handler throws is answered with an error, and the exception is logged', async () => {
  const node = new FakeCluster(['n1']).node('n1');
  await node.call('STREAM.CREATE.S', { name: 'S', allow_direct: true });
  const logged: unknown[] = [];
  const api = new Api(node, { ...silentLogger, error: (fields) => logged.push(fields['subject']) });
  // The streams of a fake node can neither be purged nor read.
  const call = (subject: string) => api.handle(callTo(subject));
  const purge = await call('STREAM.PURGE.S');
  assert.ok(purge.kind === 'json');
  assert.deepEqual(JSON.parse(purge.body.toString()), {
    type: 'io.nats.jetstream.api.v1.stream_purge_response',
    error: { code: 500, err_code: 10051, description: 'internal error' },
    purged: 0,
  });
  const get = await call('DIRECT.GET.S.a');
  assert.ok(get.kind === 'messages');
  assert.match(Buffer.concat(get.runs).toString(), /NATS\/1\.0 500 Internal Error/);
  assert.deepEqual(logged, ['$JS.API.STREAM.PURGE.S', '$JS.API.DIRECT.GET.S.a']);
});

test('a call whose leader is deposed before the outcome is known goes to the next one only if it is idempotent', async () => {
  const cluster = new FakeCluster(['n1', 'n2', 'n3']);
  const node = cluster.node('n1');
  await node.call('STREAM.CREATE.S', { name: 'S', num_replicas: 3 });
  const deposed = (): Promise<never> => Promise.reject(new UnavailableError('leadershipLost', 'n2 leads now'));
  cluster.consumers = {
    ...cluster.consumers,
    info: (name) => (name === 'old' ? ({} as ConsumerInfo) : undefined),
    othersThan: () => ({ count: () => 0, countWith: () => 0, overlap: () => false }),
    create: deposed,
    pause: deposed,
    delete: deposed,
  };
  const request = { stream_name: 'S', config: { ack_policy: 'explicit' } };
  assert.deepEqual(await node.call('CONSUMER.PAUSE.S.old'), { kind: 'leaderless' });
  assert.deepEqual(await node.call('CONSUMER.CREATE.S.new', request), { kind: 'leaderless' });
  assert.equal(await node.call('CONSUMER.CREATE.S', request), undefined);
  assert.equal(await node.call('CONSUMER.DELETE.S.old'), undefined);
});

test('a stream with very many tokens is refused while any node is short of memory, also one without a replica', async () => {
  const cluster = new FakeCluster(['n1', 'n2', 'n3']);
  const leader = cluster.node('n1');
  const create = async (name: string, tokens: number): Promise<number | undefined> => {
    const subjects = ['.a', '.b'].map((token) => name + token.repeat(tokens));
    return errCode(await leader.call(`STREAM.CREATE.${name}`, { name, subjects }));
  };
  assert.equal(await create('A', 8000), undefined);
  leader.memory = { ...leader.memory, pressureOf: (node) => (node === 'n3' ? 'high' : 'normal') };
  assert.deepEqual([await create('B', 8000), await create('C', 10)], [10023, undefined]);
});

test('a node with 256 MiB refuses subjects whose trees would fill its reserve', async () => {
  const node = new FakeCluster(['n1']).node('n1');
  node.memory = { ...node.memory, budget: new MemoryBudget(256 * 2 ** 20) };
  const create = async (name: string, count: number, tokens: number): Promise<number | undefined> => {
    const subjects = Array.from({ length: count }, (_, at) => `${name}${at}${'.a'.repeat(tokens - 1)}`);
    return errCode(await node.call(`STREAM.CREATE.${name}`, { name, subjects }));
  };
  assert.deepEqual([await create('A', 5, 8000), await create('B', 8, 8000)], [undefined, 10023]);
  assert.deepEqual([await create('C', 10_000, 1), await create('D', 20_000, 1)], [undefined, 10023]);
});
