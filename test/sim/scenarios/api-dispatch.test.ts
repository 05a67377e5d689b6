/** The dispatch of API calls, and their use of the catalogue. */
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { Api, peerId } from '../../../src/api/index.ts';
import type { NodeId } from '../../../src/base/brand.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { MemoryBudget } from '../../../src/base/memory/memory-budget.ts';
import type { LogIndex } from '../../../src/raft/index.ts';
import { type ApiCluster, apiScenario, callTo, errCode, jsonOf } from '../../api/api-cluster.ts';
import { THIRD_TIER } from '../../harness/seeds.ts';
import { NS_PER_MS, settledMembers } from '../clients/jetstream.ts';

const ONE = { nodes: 1 };
const TWO = { nodes: 2 };
const THREE = { nodes: 3 };
const PLAIN_GETS = { allow_direct: true, metadata: { 'millrace.reads': 'plain' } };
const LEADERLESS = { kind: 'leaderless' };
const SMALL_SERVERS = 'max_file_store: 1000, max_memory_store: 0';

/** Creates a stream on all three nodes, and returns its leader once they are up to date. */
async function replicated(cluster: ApiCluster, name: string, config: object = {}): Promise<string> {
  const created = await cluster.call('n1', `STREAM.CREATE.${name}`, { name, num_replicas: 3, ...config });
  assert.equal(errCode(created), undefined);
  const { stage } = cluster;
  const members = await stage.eventually(`${name} is settled`, () => settledMembers(stage.operator.admin, name));
  // The leader allows a follower up to a second of lag, so it reports a new one as current before its first entry.
  await stage.eventually(`each replica of ${name} answers reads`, () =>
    members.every((node) => cluster.backend(node).replicas.localStream('APP', name) !== undefined),
  );
  return members[0]!;
}

apiScenario(
  'a stream can be created through any node, and the answer comes from its leader',
  THREE,
  async (cluster) => {
    const config = { name: 'S', subjects: ['s.>'], num_replicas: 3 };
    const [entry] = cluster.others(cluster.metaLeader);
    const handled = ['n1', 'n2', 'n3'].map((node) => [node, mock.method(cluster.backend(node).api, 'handle')] as const);
    const created = await cluster.call(entry, 'STREAM.CREATE.S', config);
    assert.equal(created?.['did_create'], true);
    const leader = cluster.leaderOf('S');
    const forwarded = handled.flatMap(([node, handle]) =>
      handle.mock.calls.flatMap(({ arguments: [call] }) => (call.forwarded === true ? `${node} ${call.subject}` : [])),
    );
    assert.deepEqual(forwarded, [`${leader} $JS.API.STREAM.INFO.S`]);

    await cluster.stage.eventually('S is settled', () => settledMembers(cluster.stage.operator.admin, 'S'));
    await cluster.stage.eventually('no replica lags', () => cluster.stage.operator.replicasAgree());
    const { catalogue, replicas } = cluster.backend(leader);
    const { groupName } = catalogue.stream('APP', 'S')!;
    const { stream, leaderSinceUs } = replicas.localStream('APP', 'S')!;
    const { leader_since: since, ...shown } = (await cluster.handle(leader, 'STREAM.INFO.S'))!['cluster'] as {
      readonly leader_since: string;
    };
    const activeNs = (name: string): number =>
      Math.round(stream.status.peers.find(({ node }) => node === name)!.silentForMs! * NS_PER_MS);
    assert.match(groupName, /^S-R3F-\w{8}$/);
    assert.equal(Date.parse(since), Math.floor(leaderSinceUs! / 1000));
    assert.deepEqual(shown, {
      name: 'simulated',
      raft_group: groupName,
      leader,
      system_account: true,
      traffic_account: 'SYS',
      replicas: cluster
        .others(leader)
        .map((name) => ({ name, current: true, active: activeNs(name), peer: peerId(name) })),
    });
    const [follower] = cluster.others(leader);
    assert.equal(((await cluster.call(follower, 'STREAM.INFO.S'))!['cluster'] as { leader: string }).leader, leader);
    assert.equal('did_create' in (await cluster.call(follower, 'STREAM.CREATE.S', config))!, false);
  },
);

apiScenario('if two streams with the same subjects are created at once, one is refused', TWO, async (cluster) => {
  const [entry] = cluster.others(cluster.metaLeader);
  const answers = await Promise.all(
    ['X', 'Y'].map((name) => cluster.call(entry, `STREAM.CREATE.${name}`, { name, subjects: ['same.>'] })),
  );
  assert.deepEqual(answers.map(errCode), [undefined, 10065]);
});

apiScenario(
  'if two streams are created at once and the account may only have one more, one is refused',
  { nodes: 1, app: 'jetstream { max_streams: 1 }' },
  async (cluster) => {
    const answers = await Promise.all(['X', 'Y'].map((name) => cluster.call('n1', `STREAM.CREATE.${name}`, { name })));
    assert.deepEqual(answers.map(errCode), [undefined, 10027]);
  },
);

apiScenario('a failed change does not block the next one', TWO, async (cluster) => {
  const [node] = cluster.others(cluster.metaLeader);
  assert.deepEqual(await cluster.handle(node, 'STREAM.CREATE.S', { name: 'S' }), LEADERLESS);
  await cluster.call(node, 'META.LEADER.STEPDOWN', undefined, 'operator');
  await cluster.stage.eventually('it leads', () => cluster.backend(node).cluster.meta.status?.ready);
  assert.equal((await cluster.handle(node, 'STREAM.CREATE.S', { name: 'S' }))?.['did_create'], true);
});

apiScenario(
  'reservations of all replicas count against the account',
  { nodes: 3, app: 'jetstream { max_file: 1000 }' },
  async (cluster) => {
    const call = async (action: string, name: string, config: object): Promise<unknown> =>
      errCode(await cluster.call('n1', `STREAM.${action}.${name}`, { name, ...config }));
    assert.equal(await call('CREATE', 'X', { max_bytes: 300, num_replicas: 3 }), undefined);
    assert.equal(await call('CREATE', 'Y', { max_bytes: 200 }), 10047);
    assert.equal(await call('CREATE', 'Y', { max_bytes: 100 }), undefined);
    assert.equal(await call('UPDATE', 'Y', { max_bytes: 101 }), 10047);
  },
);

for (const [title, nodes, refusals] of [
  ['a single server reports a full account before the limit for each stream', 1, [10122, 10047]],
  ['a cluster reports a full account after the limit for each stream', 3, [10122, 10122]],
] as const) {
  apiScenario(title, { nodes, app: 'jetstream { max_file: 1000, disk_max_stream_bytes: 500 }' }, async (cluster) => {
    const create = async (maxBytes: number): Promise<unknown> =>
      errCode(await cluster.call('n1', 'STREAM.CREATE.X', { name: 'X', max_bytes: maxBytes }));
    assert.deepEqual([await create(501), await create(1001)], refusals);
  });
}

apiScenario(
  'the reservations of streams are limited to the space of a single server',
  { nodes: 1, jetstream: SMALL_SERVERS },
  async (cluster) => {
    const call = async (action: string, name: string, config: object): Promise<unknown> =>
      errCode(await cluster.call('n1', `STREAM.${action}.${name}`, { name, ...config }));
    assert.equal(await call('CREATE', 'M', { storage: 'memory' }), 10028);
    assert.equal(await call('CREATE', 'X', { max_bytes: 600 }), undefined);
    assert.equal(await call('CREATE', 'Y', { max_bytes: 600 }), 10047);
    assert.equal(await call('CREATE', 'Y', { max_bytes: 400 }), undefined);
    assert.equal(await call('CREATE', 'Z', {}), 10047);
    assert.equal(await call('UPDATE', 'Y', { max_bytes: 401 }), 10047);
    // The limit is lowered after the stream was created. A change that reserves no more than before is still possible.
    await cluster.restartWith((config) => config.replace('max_file_store: 1000', 'max_file_store: 500'));
    assert.equal(await call('UPDATE', 'X', { max_bytes: 600, description: 'changed' }), undefined);
    assert.equal(await call('UPDATE', 'X', { max_bytes: 550 }), undefined);
    assert.equal(await call('UPDATE', 'X', { max_bytes: 551 }), 10047);
  },
);

apiScenario(
  "the reservations of streams are limited to the space of the cluster's nodes",
  { nodes: 3, jetstream: SMALL_SERVERS },
  async (cluster) => {
    const call = async (action: string, name: string, config: object): Promise<unknown> =>
      errCode(await cluster.call('n1', `STREAM.${action}.${name}`, { name, num_replicas: 3, ...config }));
    assert.equal(await call('CREATE', 'X', { max_bytes: 600 }), undefined);
    assert.equal(await call('CREATE', 'Y', { max_bytes: 600 }), 10005);
    assert.equal(await call('CREATE', 'Y', { max_bytes: 400 }), undefined);
    assert.equal(await call('UPDATE', 'Y', { max_bytes: 401 }), 10047);
    assert.equal(await call('CREATE', 'M', { storage: 'memory' }), 10028);
  },
);

apiScenario('lists of names have pages of 1024', { ...ONE, ...THIRD_TIER, isTestOnly: true }, async (cluster) => {
  const { writer } = cluster.backend('n1').cluster.meta;
  await cluster.call('n1', 'STREAM.CREATE.S0000', { name: 'S0000' });
  const { config } = cluster.backend('n1').catalogue.stream('APP', 'S0000')!;
  const names = Array.from({ length: 1029 }, (_, at) => `S${String(at + 1).padStart(4, '0')}`);
  const create = { kind: 'createStream', account: 'APP', storage: 'file', replicas: 1 } as const;
  await Promise.all(
    names.map((name) => writer.change({ ...create, name, config: { ...config, name, subjects: [name] } })),
  );
  const first = await cluster.call('n1', 'STREAM.NAMES');
  const second = await cluster.call('n1', 'STREAM.NAMES', { offset: 1024 });
  assert.deepEqual([first?.['total'], first?.['offset'], (first!['streams'] as string[]).length], [1030, 0, 1024]);
  assert.deepEqual(second?.['streams'], ['S1024', 'S1025', 'S1026', 'S1027', 'S1028', 'S1029']);
  assert.equal((await cluster.call('n1', 'STREAM.NAMES', { offset: 99_999 }))?.['offset'], 1030);
});

apiScenario('without a leader, a member answers STREAM.INFO, and other calls fail', THREE, async (cluster) => {
  const { world } = cluster.stage;
  const [node] = cluster.others(await replicated(cluster, 'S'));
  for (const other of cluster.others(node)) world.node(other).kill();
  await world.sleep(2000);
  const info = await cluster.call(node, 'STREAM.INFO.S');
  assert.deepEqual((info!['cluster'] as { readonly replicas: object[] }).replicas.length, 3);
  assert.equal('leader' in (info!['cluster'] as object), false);
  for (const call of ['STREAM.PURGE.S', 'CONSUMER.NAMES.S', 'CONSUMER.INFO.S.c']) {
    assert.equal(errCode(await cluster.call(node, call)), 10008, call);
  }
});

apiScenario('without a leader, a member that has not caught up refuses STREAM.INFO', { nodes: 5 }, async (cluster) => {
  const { stage } = cluster;
  const node = await replicated(cluster, 'S');
  const { members, group } = cluster.backend(node).catalogue.stream('APP', 'S')!;
  for (const member of members) stage.world.node(member).kill();
  stage.world.node(node).start();
  await stage.world.sleep(2000);
  await stage.eventually('the replica is open', () => cluster.backend(node).cluster.host.group(group) !== undefined);
  assert.equal(errCode(await cluster.call(node, 'STREAM.INFO.S')), 10008);
});

apiScenario('without a leader, STREAM.INFO still lists subjects and deleted messages', THREE, async (cluster) => {
  const { stage } = cluster;
  const [node] = cluster.others(await replicated(cluster, 'S', { subjects: ['s.*'] }));
  for (const subject of ['s.a', 's.b', 's.a']) await stage.operator.admin.request(subject, 'x');
  await cluster.call(node, 'STREAM.MSG.DELETE.S', { seq: 2, no_erase: true });
  await stage.eventually('no replica lags', () => stage.operator.replicasAgree());
  for (const other of cluster.others(node)) stage.world.node(other).kill();
  await stage.world.sleep(2000);
  const info = await cluster.call(node, 'STREAM.INFO.S', { subjects_filter: '>', deleted_details: true });
  const { subjects, deleted } = info!['state'] as Record<string, unknown>;
  assert.deepEqual([subjects, deleted], [{ 's.a': 2 }, [2]]);
});

apiScenario('a list of streams names those whose leaders do not answer', THREE, async (cluster) => {
  const { world } = cluster.stage;
  for (const name of ['A', 'B']) await cluster.call('n1', `STREAM.CREATE.${name}`, { name });
  const node = cluster.leaderOf('B');
  world.node(cluster.leaderOf('A')).kill();
  await world.sleep(2000);
  const list = await cluster.call(node, 'STREAM.LIST');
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

apiScenario('a node whose replica is not up to date forwards plain gets to another node', THREE, async (cluster) => {
  await replicated(cluster, 'S', { subjects: ['s'], ...PLAIN_GETS });
  await replicated(cluster, 'T', { subjects: ['t'] });
  const catchUp = (node: string) => mock.method(cluster.backend(node).replicas, 'localStream', () => undefined);
  const target = () => cluster.backend('n1').api.nodeFor(callTo('DIRECT.GET.S'));
  assert.equal(target(), 'n1');
  catchUp('n1');
  for (let i = 0; i < 20; i++) assert.notEqual(target(), 'n1');
  catchUp('n2');
  const get = (subject: string) => cluster.handle('n2', `DIRECT.GET.${subject}`);
  assert.deepEqual(await get('S.s'), LEADERLESS, 'it is to be asked again');
  assert.deepEqual(await get('T.t'), { kind: 'noResponders' }, 'the stream allows no direct gets');
  assert.deepEqual(await get('NONE.s'), { kind: 'noResponders' });
});

apiScenario('only the meta leader can say that a stream does not exist', TWO, async (cluster) => {
  const { stage, metaLeader } = cluster;
  const [node] = cluster.others(metaLeader);
  assert.equal(errCode(await cluster.call(node, 'STREAM.INFO.S')), 10059);
  assert.deepEqual(await cluster.handle(node, 'STREAM.INFO.S'), LEADERLESS);
  stage.world.node(metaLeader).kill();
  await stage.eventually('there is no meta leader', () => cluster.backend(node).metaLeader() === undefined);
  assert.deepEqual(await cluster.handle(node, 'STREAM.INFO.S'), LEADERLESS);
  assert.deepEqual(await cluster.handle(node, 'STREAM.NAMES'), LEADERLESS);
});

apiScenario('a forwarded request is not forwarded again', THREE, async (cluster) => {
  const [follower] = cluster.others(await replicated(cluster, 'S'));
  const response = await cluster.backend(follower).api.handle({ ...callTo('STREAM.PURGE.S'), forwarded: true });
  assert.equal(errCode(jsonOf(response)), 10008);
});

apiScenario(
  'calls from the system account, and from accounts without JetStream, get an error that says so',
  { nodes: 2, accounts: 'PLAIN { users: [{ user: plain, password: secret }] }' },
  async (cluster) => {
    assert.equal(errCode(await cluster.call('n1', 'STREAM.NAMES', undefined, 'operator')), 10039);
    assert.equal(errCode(await cluster.call('n1', 'INFO', undefined, 'plain')), 10039);
    assert.deepEqual(await cluster.call('n1', 'DIRECT.GET.S', { seq: 1 }, 'plain'), { kind: 'noResponders' });
  },
);

apiScenario("an operator's calls from other accounts get no answer", TWO, async (cluster) => {
  const [node] = cluster.others(cluster.metaLeader);
  assert.equal(await cluster.call(node, 'META.LEADER.STEPDOWN'), undefined);
  const answer = await cluster.call(node, 'META.LEADER.STEPDOWN', undefined, 'operator');
  assert.equal(answer?.['success'], true);
  await cluster.stage.eventually('the other node leads', () => cluster.backend(node).metaLeader() === node);
});

apiScenario('a preferred leader must exist, be connected, and not be the leader already', THREE, async (cluster) => {
  const leader = await replicated(cluster, 'S');
  const stepDown = async (placement: object): Promise<unknown> => {
    const answer = await cluster.call('n1', 'STREAM.LEADER.STEPDOWN.S', { placement });
    return (answer!['error'] as { readonly description: string } | undefined)?.description;
  };
  assert.equal(await stepDown({ preferred: 'zz' }), 'preferred server "zz" not known');
  assert.equal(await stepDown({ preferred: leader }), `preferred server "${leader}" is already leader`);
  assert.equal(await stepDown({ cluster: 'other' }), 'no replacement peer connected');
  assert.equal(await stepDown({ preferred: cluster.others(leader)[0] }), undefined);
});

apiScenario('changes of streams are announced, but not refused or repeated ones', ONE, async (cluster) => {
  const announced: string[] = [];
  cluster.client('n1').subscribe('$JS.EVENT.ADVISORY.STREAM.>', ({ payload }) => {
    const { stream, action } = JSON.parse(payload) as { readonly stream: string; readonly action: string };
    announced.push(`${stream} ${action}`);
  });
  for (let i = 0; i < 2; i++) await cluster.call('n1', 'STREAM.CREATE.S', { name: 'S' });
  await cluster.call('n1', 'STREAM.UPDATE.S', { name: 'S', max_msgs: 5 });
  await cluster.call('n1', 'STREAM.UPDATE.T', { name: 'T' });
  for (let i = 0; i < 2; i++) await cluster.call('n1', 'STREAM.DELETE.S');
  assert.deepEqual(announced, ['S create', 'S modify', 'S delete']);
});

apiScenario(
  'a replica answers a plain get only when it has applied what the asking node knows',
  ONE,
  async (cluster) => {
    await cluster.call('n1', 'STREAM.CREATE.S', { name: 'S', subjects: ['s'], ...PLAIN_GETS });
    await cluster.client('n1').request('s', 'seen');
    await cluster.call('n1', 'STREAM.INFO.S');
    const { api, catalogue, replicas } = cluster.backend('n1');
    const { stream } = replicas.localStream('APP', 'S')!;
    const get = callTo('DIRECT.GET.S.s');
    assert.ok(stream.appliedIndex > 0);
    assert.equal(api.notBefore(get), stream.appliedIndex);
    assert.equal(api.notBefore(callTo('STREAM.INFO.S')), undefined, 'its leader is asked');
    assert.equal(api.notBefore(callTo('DIRECT.GET.NONE.s')), undefined);
    const notBefore = (stream.appliedIndex + 1) as LogIndex;
    assert.equal((await api.handle({ ...get, notBefore })).kind, 'noResponders');
    const waiting = api.handle({ ...get, notBefore });
    await cluster.client('n1').request('s', 'awaited');
    const late = await waiting;
    assert.ok(late.kind === 'messages' && Buffer.concat(late.runs).includes('awaited'));
    const info = await api.handle(callTo('STREAM.INFO.S'));
    assert.ok(info.kind === 'json');
    assert.equal(info.progress?.group, catalogue.stream('APP', 'S')?.group);
  },
);

apiScenario(
  'unknown members are errors unless the server is configured not to be strict',
  { nodes: 1, jetstream: 'strict: true' },
  async (cluster) => {
    const request = { name: 'S', bogus: 1 };
    assert.equal(errCode(await cluster.call('n1', 'STREAM.CREATE.S', request)), 10025);
    await cluster.restartWith((config) => config.replace('strict: true', 'strict: false'));
    assert.equal(errCode(await cluster.call('n1', 'STREAM.CREATE.S', request)), undefined);
  },
);

apiScenario(
  'calls are counted per account, including failed ones',
  { nodes: 1, accounts: 'B { jetstream: enabled, users: [{ user: b, password: secret }] }' },
  async (cluster) => {
    await cluster.call('n1', 'STREAM.NAMES');
    await cluster.call('n1', 'STREAM.INFO.S');
    await cluster.call('n1', 'STREAM.NAMES', undefined, 'b');
    assert.deepEqual((await cluster.call('n1', 'INFO'))?.['api'], { level: 5, total: 2, errors: 1 });
  },
);

apiScenario(
  'a call whose handler throws is answered with an error, and the exception is logged',
  ONE,
  async (cluster) => {
    await cluster.call('n1', 'STREAM.CREATE.S', { name: 'S', allow_direct: true });
    const backend = cluster.backend('n1');
    const logged: unknown[] = [];
    const api = new Api(backend, { ...silentLogger, error: (fields) => logged.push(fields['subject']) });
    const { stream } = backend.replicas.localStream('APP', 'S')!;
    const fail = (): never => assert.fail('a bug in the stream');
    Object.assign(stream, { execute: fail, lastUnpurged: fail, lastSeqOfSubject: fail });
    assert.deepEqual(jsonOf(await api.handle(callTo('STREAM.PURGE.S'))), {
      type: 'io.nats.jetstream.api.v1.stream_purge_response',
      error: { code: 500, err_code: 10051, description: 'internal error' },
      purged: 0,
    });
    const get = await api.handle(callTo('DIRECT.GET.S.a'));
    assert.ok(get.kind === 'messages');
    assert.match(Buffer.concat(get.runs).toString(), /NATS\/1\.0 500 Internal Error/);
    assert.deepEqual(logged, ['$JS.API.STREAM.PURGE.S', '$JS.API.DIRECT.GET.S.a']);
  },
);

apiScenario(
  'a call whose leader is deposed before the outcome is known goes to the next one only if it is idempotent',
  THREE,
  async (cluster) => {
    const { world } = cluster.stage;
    const leader = await replicated(cluster, 'S');
    const request = { stream_name: 'S', config: { ack_policy: 'explicit' } };
    for (const name of ['paused', 'old']) await cluster.call(leader, `CONSUMER.CREATE.S.${name}`, request);
    // The leader's disk is free, so that it proposes the first call at once, and the others when that is written.
    await world.sleep(20);
    for (const other of cluster.others(leader)) world.network.cut(world.node(leader).host, world.node(other).host);
    const { consumers } = cluster.backend(leader).replicas.localStream('APP', 'S')!;
    const changes = [
      mock.method(consumers, 'pause'),
      mock.method(consumers, 'create'),
      mock.method(consumers, 'delete'),
    ];
    const answers = await Promise.all([
      cluster.handle(leader, 'CONSUMER.PAUSE.S.paused'),
      cluster.handle(leader, 'CONSUMER.CREATE.S.new', request),
      cluster.handle(leader, 'CONSUMER.CREATE.S', request),
      cluster.handle(leader, 'CONSUMER.DELETE.S.old'),
    ]);
    assert.deepEqual(answers, [LEADERLESS, LEADERLESS, { kind: 'none' }, { kind: 'none' }]);
    const results = changes.flatMap((change) => change.mock.calls.map(({ result }): Promise<unknown> => result!));
    assert.equal(results.length, answers.length);
    for (const result of results) await assert.rejects(result, { safeToRetry: false });
  },
);

apiScenario(
  'a stream with very many tokens is refused while any node is short of memory, also one without a replica',
  THREE,
  async (cluster) => {
    const { stage, metaLeader } = cluster;
    const create = async (name: string, tokens: number): Promise<number | undefined> => {
      const subjects = ['.a', '.b'].map((token) => name + token.repeat(tokens));
      return errCode(await cluster.call(metaLeader, `STREAM.CREATE.${name}`, { name, subjects }));
    };
    assert.equal(await create('A', 8000), undefined);
    const short = cluster.others(metaLeader).find((node) => node !== cluster.leaderOf('A')) as NodeId;
    stage.world.node(short).isShortOfMemory = true;
    await stage.eventually('that is known', () => cluster.backend(metaLeader).memory.pressureOf(short) !== 'normal');
    assert.deepEqual([await create('B', 8000), await create('C', 10)], [10023, undefined]);
  },
);

apiScenario('a node with 256 MiB refuses subjects whose trees would fill its reserve', ONE, async (cluster) => {
  Object.assign(cluster.backend('n1').memory, { budget: new MemoryBudget(256 * 2 ** 20) });
  const create = async (name: string, count: number, tokens: number): Promise<number | undefined> => {
    const subjects = Array.from({ length: count }, (_, at) => `${name}${at}${'.a'.repeat(tokens - 1)}`);
    return errCode(await cluster.call('n1', `STREAM.CREATE.${name}`, { name, subjects }));
  };
  assert.deepEqual([await create('A', 5, 8000), await create('B', 8, 8000)], [undefined, 10023]);
  assert.deepEqual([await create('C', 10_000, 1), await create('D', 20_000, 1)], [undefined, 10023]);
});

apiScenario('calls that wait while their account is removed end with an answer', { nodes: 3 }, async (cluster) => {
  const node = cluster.metaLeader;
  const calls = [cluster.handle(node, 'INFO'), cluster.handle(node, 'STREAM.CREATE.S', { name: 'S' })];
  const removed = mock.method(cluster.backend(node).accounts, 'get', () => undefined);
  const answers = await Promise.all(calls).finally(() => {
    removed.mock.restore();
  });
  assert.deepEqual(answers.map(errCode), [undefined, 10039]);
});
