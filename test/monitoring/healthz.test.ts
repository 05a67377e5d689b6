import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Readiness } from '../../src/monitoring/index.ts';
import { load } from '../config/fixture.ts';
import { TestOperator } from '../harness/operator.ts';
import { readiness, sources, withMonitoring } from './fixture.ts';

async function probe(more: Partial<Readiness>, query = ''): Promise<[status: number, body: unknown]> {
  let result: [number, unknown] = [0, undefined];
  await withMonitoring(sources({ readiness: () => readiness(more) }), async (get) => {
    const reply = await get(`/healthz${query}`);
    result = [reply.status, reply.json()];
  });
  return result;
}

const unavailable = (error: string) => [503, { status: 'unavailable', error }];

test('a healthy server is reported as ok, with and without JetStream', async () => {
  assert.deepEqual(await probe({}), [200, { status: 'ok' }]);
  assert.deepEqual(await probe({ jetStream: 'off', meta: 'leaderless' }), [200, { status: 'ok' }]);
  assert.deepEqual(await probe({ meta: 'standalone' }), [200, { status: 'ok' }]);
});

test('a missing listener fails every probe with status 500', async () => {
  const error = 'failed to be ready for connections after 1ms: server';
  for (const query of ['', '?js-server-only=1', '?js-enabled-only=true']) {
    assert.deepEqual(await probe({ missingListeners: ['server'] }, query), [500, { status: 'error', error }]);
  }
});

test('each layer of JetStream has its own error text', async () => {
  assert.deepEqual(await probe({ jetStream: 'down' }), unavailable('JetStream not enabled'));
  assert.deepEqual(await probe({ meta: 'recovering' }), unavailable('JetStream is still recovering meta layer'));
  assert.deepEqual(
    await probe({ meta: 'leaderless' }),
    unavailable('JetStream has not established contact with a meta leader'),
  );
  assert.deepEqual(await probe({ meta: 'behind' }), unavailable('JetStream is not current with the meta leader'));
});

test('a lost quorum fails neither the readiness nor the liveness probe', async () => {
  for (const query of ['?js-server-only=1', '?js-enabled-only=1', '?js-enabled=1']) {
    assert.deepEqual(await probe({ meta: 'leaderless' }, query), [200, { status: 'ok' }], query);
  }
  assert.equal((await probe({ meta: 'leaderless' }, '?js-meta-only=1'))[0], 503);
});

const BEHIND: Partial<Readiness> = {
  assets: () => [
    { account: '$G', stream: 'A', problem: 'group is 5 entries behind', consumers: [] },
    { account: '$G', stream: 'B', problem: undefined, consumers: [{ name: 'C', problem: 'no leader' }] },
  ],
};

test('the error names streams and consumers that are not current', async () => {
  assert.deepEqual(
    await probe(BEHIND),
    unavailable(`JetStream stream '$G > A' is not current: group is 5 entries behind`),
  );
  assert.deepEqual(
    await probe(BEHIND, '?account=$G&stream=B'),
    unavailable(`JetStream consumer '$G > B > C' is not current: no leader`),
  );
  assert.equal((await probe(BEHIND, '?js-meta-only=1'))[0], 200);
});

test('with details all errors are listed', async () => {
  assert.deepEqual(await probe(BEHIND, '?details=1'), [
    503,
    {
      status: 'error',
      errors: [
        {
          type: 'STREAM',
          account: '$G',
          stream: 'A',
          error: `JetStream stream '$G > A' is not current: group is 5 entries behind`,
        },
        {
          type: 'CONSUMER',
          account: '$G',
          stream: 'B',
          consumer: 'C',
          error: `JetStream consumer '$G > B > C' is not current: no leader`,
        },
      ],
    },
  ]);
});

test('a probe for a missing stream or consumer fails, and so does one for a consumer without its stream', async () => {
  const missing = (error: string) => [404, { status: 'unavailable', error }];
  const bad = (error: string) => [400, { status: 'error', error }];
  assert.deepEqual(await probe({}, '?account=zz'), missing('JetStream account "zz" not found'));
  assert.deepEqual(
    await probe({}, '?account=$G&stream=ZZ'),
    missing('JetStream stream "ZZ" not found on account "$G"'),
  );
  assert.deepEqual(
    await probe({}, '?account=$G&stream=ORDERS&consumer=X'),
    missing('JetStream consumer "X" not found for stream "ORDERS" on account "$G"'),
  );
  assert.deepEqual(await probe({}, '?account=$G&stream=ORDERS&consumer=C'), [200, { status: 'ok' }]);
  assert.deepEqual(await probe({}, '?stream=X'), bad('"account" must not be empty when checking stream health'));
  assert.deepEqual(await probe({}, '?consumer=X'), bad('"stream" must not be empty when checking consumer health'));
});

test('a node is ready although a stream is down everywhere, but not while its own replica is behind', async () => {
  const down = { account: '$G', stream: 'DOWN', problem: 'no leader', isDownEverywhere: true, consumers: [] };
  const behind = { account: '$G', stream: 'BEHIND', problem: 'still recovering', consumers: [] };
  assert.deepEqual(await probe({ assets: () => [down] }, '?ready=1'), [200, { status: 'ok' }]);
  assert.equal((await probe({ assets: () => [down] }))[0], 503);
  assert.equal((await probe({ assets: () => [down], meta: 'behind' }, '?ready=1'))[0], 503);
  assert.deepEqual(
    await probe({ assets: () => [down, behind] }, '?ready=1'),
    unavailable("JetStream stream '$G > BEHIND' is not current: still recovering"),
  );
});

test('a probe for a long name gets only an excerpt of it back', async () => {
  for (const scope of ['account=', 'account=$G&stream=', 'account=$G&stream=ORDERS&consumer=']) {
    const [status, body] = await probe({}, `?details=true&${scope}${'x'.repeat(5000)}`);
    assert.equal(status, 404);
    assert.ok(JSON.stringify(body).length < 1000, scope);
  }
});

test('an error that a restart would repeat is only a warning for readiness and for the probes of Kubernetes', async () => {
  const stopped = { account: '$G', stream: 'A', problem: 'stopped', consumers: [], passesProbe: true };
  const cases: Partial<Readiness>[] = [{ possibleLoss: 'check your streams' }, { meta: 'stopped' }];
  for (const more of cases) {
    const [status, body] = await probe(more);
    const { error } = body as { error: string };
    assert.equal(status, 503);
    assert.deepEqual(await probe(more, '?ready=1'), [200, { status: 'ok', warning: error }]);
  }
  for (const more of [...cases, { assets: () => [stopped] }]) {
    await withMonitoring(sources({ readiness: () => readiness(more) }), async (get) => {
      assert.equal((await get('/healthz')).status, 503);
      assert.equal((await get('/healthz', 'GET', { 'User-Agent': 'kube-probe/1.31' })).status, 200);
    });
  }
  assert.equal((await probe(BEHIND, '?probe=1'))[0], 503);
});

test('a leaf remote without a link fails only the probes that ask, and its password is not shown', async () => {
  const { remotes } = load('leafnodes { remotes: [{ url: "leaf://u:secret@hub" }] }').options.leafNodes!;
  const failed = unavailable('leafnode remote for account "$G" at hub:7422 is not connected');
  for (const query of ['?leaf-remotes-connected=true', '?leaf-remotes-connected=1&js-server-only=1']) {
    assert.deepEqual(await probe({ unlinkedRemotes: remotes, jetStream: 'off' }, query), failed);
    assert.equal((await probe({ unlinkedRemotes: [] }, query))[0], 200);
  }
  assert.equal((await probe({ unlinkedRemotes: remotes }))[0], 200);
});

test('operators-valid fails once every operator has expired', async () => {
  const { options } = load(await new TestOperator().config({}));
  const statusWith = async (expiries: Readonly<Record<string, number>>, query: string): Promise<number> => {
    const operator = {
      ...options.security.operator!,
      trustedKeys: ['A', 'B'],
      expiries: new Map(Object.entries(expiries)),
    };
    const changed = { ...options, security: { ...options.security, operator } };
    let status = 0;
    await withMonitoring(sources({ options: () => changed, nowUs: () => 100e6 }), async (get) => {
      ({ status } = await get(`/healthz${query}`));
    });
    return status;
  };
  assert.equal(await statusWith({ A: 50, B: 100 }, '?operators-valid=true'), 503);
  assert.equal(await statusWith({ A: 50, B: 101 }, '?operators-valid=true'), 200);
  assert.equal(await statusWith({ A: 50 }, '?operators-valid=true'), 200);
  assert.equal(await statusWith({ A: 50, B: 100 }, ''), 200);
  assert.equal((await probe({}, '?operators-valid=true'))[0], 200);
});
