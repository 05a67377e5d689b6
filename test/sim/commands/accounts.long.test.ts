/** Backs up and restores several accounts in one run. The account OTHER copies streams of APP. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { THIRD_TIER } from '../../harness/seeds.ts';
import type { Client } from '../clients/client.ts';
import { api, outcomeOf, storedPayloads } from '../clients/jetstream.ts';
import { scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';
import { type Mishaps, runCommand, scratch, urlOf } from './simulated-tool.ts';

const MANUAL = readFileSync(join(import.meta.dirname, '..', '..', '..', 'docs', 'accounts.md'), 'utf8');
const DOCUMENTED = /^permissions \{ publish: \["\$JS\.API.*/m.exec(MANUAL)![0];
const SERVER = {
  nodes: 1,
  app: 'exports: [{ service: "$JS.API.CONSUMER.>", response_type: stream }, { service: "$JS.FC.>" }, { stream: "to.>" }]',
  accounts: `OTHER {
    jetstream: enabled
    users: [
      { user: other, password: secret }
      { user: documented, password: secret, ${DOCUMENTED} }
      { user: nameless, password: secret, permissions { publish: ["$JS.>"] } }
      { user: lacking, password: secret, permissions { publish: ["$JS.API.>", "$SYS.>"] } }
      { user: unlisting, password: secret, permissions { publish: { deny: ["$JS.API.STREAM.NAMES"] } } }
    ]
    imports: [
      { service: { account: APP, subject: "$JS.API.CONSUMER.>" }, to: "APP.API.CONSUMER.>" }
      { service: { account: APP, subject: "$JS.FC.>" } }
      { stream: { account: APP, subject: "to.>" } }
    ]
  }`,
};
const FROM_APP = { name: 'S', external: { api: 'APP.API', deliver: 'to.other' } };
const COPIED_MS = 5000;

const loginOf = (user: string): object => ({ user, password: 'secret' });
const BOTH = { logins: [loginOf('app'), loginOf('other')] };

class Tenants {
  readonly app: Client;
  readonly other: Client;
  readonly #home = mkdtempSync(join(scratch, 'accounts-'));
  readonly backups = join(this.#home, 'backups');
  readonly #stage: Stage;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.app = stage.operator.admin;
    this.other = stage.client('tenant', { user: 'other' });
  }

  /** Both accounts have a stream S. Unless it is a copy, that of OTHER has a message of its own. */
  async open(origin: object = {}, copy?: object): Promise<void> {
    await this.create(origin, copy);
    await this.publish('app');
    if (copy === undefined) await this.publish('other', this.other);
  }

  async create(origin: object, copy: object = {}): Promise<void> {
    await this.#stage.world.sleep(1000);
    assert.ok(await api(this.app, 'STREAM.CREATE.S', { name: 'S', ...origin }));
    assert.ok(await api(this.other, 'STREAM.CREATE.S', { name: 'S', ...copy }));
    await this.#stage.world.sleep(COPIED_MS);
  }

  async publish(payload: string, client = this.app): Promise<void> {
    assert.equal(outcomeOf(await client.request('S', payload)).kind, 'done');
    await this.#stage.world.sleep(COPIED_MS);
  }

  async lose(): Promise<void> {
    for (const client of [this.other, this.app]) await api(client, 'STREAM.DELETE.S');
  }

  /** `who`: a user, or the content of a file with logins, which may be its bytes. Resolves with the output. */
  async run(line: string, who: string | object, expectedCode = 0, mishaps?: Mishaps): Promise<string> {
    const { world } = this.#stage;
    const file = join(this.#home, 'logins.json');
    writeFileSync(file, Buffer.isBuffer(who) ? who : JSON.stringify(who));
    const login = typeof who === 'string' ? `--server ${urlOf(world, who)}` : `--logins ${file}`;
    const { code, text } = await runCommand(world, `${line.replaceAll('DIR', this.backups)} ${login}`, mishaps);
    assert.equal(code, expectedCode, `${line}: ${text}`);
    return text;
  }

  /** The payloads of S in APP and in OTHER. */
  async held(): Promise<(string | undefined)[]> {
    await this.#stage.world.sleep(30_000);
    const of = async (client: Client) =>
      (await api(client, 'STREAM.INFO.S')) && (await storedPayloads(client, 'S')).join(' ');
    return [await of(this.app), await of(this.other)];
  }
}

scenario('one run saves all accounts, and one restore brings back all or the chosen ones', SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  await tenants.open();
  await tenants.run('server backup DIR', BOTH);
  assert.deepEqual(readdirSync(tenants.backups), ['APP.account', 'OTHER.account']);
  await tenants.lose();
  await tenants.run('server restore DIR --dry-run', BOTH);
  await tenants.run('server restore DIR --account OTHER', BOTH);
  assert.deepEqual(await tenants.held(), [undefined, 'other']);
  await tenants.lose();
  assert.match(await tenants.run('server restore DIR', 'app', 1), /OTHER has no login/);
  await tenants.run('server restore DIR/OTHER.account', 'other');
  assert.deepEqual(await tenants.held(), ['app', 'other']);
  await tenants.lose();
  await tenants.run('server restore DIR', BOTH);
  assert.deepEqual(await tenants.held(), ['app', 'other']);
  await tenants.lose();
  await tenants.run('server restore DIR --map-account APP=OTHER --map-account OTHER=APP', BOTH);
  assert.deepEqual(await tenants.held(), ['other', 'app']);
  await tenants.lose();
  rmSync(join(tenants.backups, 'APP.account'), { recursive: true });
  assert.match(
    await tenants.run('server restore DIR', BOTH, 1),
    /APP: the run of that time has no backup of this account/,
  );
  assert.deepEqual(await tenants.held(), [undefined, 'other']);
});

for (const [kind, copy] of [
  ['stream', undefined],
  ['mirror', { mirror: FROM_APP }],
  ['source', { sources: [FROM_APP] }],
] as const) {
  scenario(
    `a repeated restore keeps a ${kind} that is back, but doesn't call a purged one restored`,
    SERVER,
    async (stage) => {
      const tenants = new Tenants(stage);
      await tenants.open({}, copy);
      await tenants.run('server backup DIR', BOTH);
      await tenants.lose();
      await tenants.run('server restore DIR', 'app', 1);
      assert.match(await tenants.run('server restore DIR', BOTH), /APP: S was restored before, and stays as it is/);
      await tenants.publish('new');
      await tenants.run('server restore DIR', BOTH);
      assert.deepEqual(await tenants.held(), ['app new', copy ? 'app new' : 'other']);
      assert.ok(await api(tenants.app, 'STREAM.PURGE.S'));
      assert.match(await tenants.run('server restore DIR', BOTH, 1), /S was restored before, but .* removed since/);
      await tenants.run('server restore DIR --merge', BOTH);
    },
  );
}

scenario('a repeated restore is no success for a stream that lacks a consumer or subject', SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  await tenants.open();
  const consumer = { stream_name: 'S', config: { durable_name: 'C', ack_policy: 'explicit' } };
  assert.ok(await api(tenants.app, 'CONSUMER.CREATE.S.C', consumer));
  await tenants.run('server backup DIR', BOTH);
  await tenants.lose();
  await tenants.run('server restore DIR', BOTH);
  assert.ok(await api(tenants.app, 'CONSUMER.DELETE.S.C'));
  assert.match(await tenants.run('server restore DIR', BOTH, 1), /S was restored before, but/);
  assert.ok(await api(tenants.app, 'CONSUMER.CREATE.S.C', consumer));
  await tenants.run('server restore DIR', BOTH);
  const { config } = (await api<{ config: object }>(tenants.app, 'STREAM.INFO.S'))!;
  assert.ok(await api(tenants.app, 'STREAM.UPDATE.S', { ...config, subjects: ['elsewhere'] }));
  assert.match(await tenants.run('server restore DIR', BOTH, 1), /S was restored before, but/);
});

scenario('a stream that was restored from a later run does not pass for an earlier one', SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  await tenants.open();
  await tenants.run('server backup DIR', BOTH);
  await stage.world.sleep(60_000);
  await tenants.publish('later');
  await tenants.run('server backup DIR', BOTH);
  await tenants.lose();
  await tenants.run('server restore DIR', BOTH);
  assert.match(
    await tenants.run('server restore DIR --at 40s', BOTH, 1),
    /S was restored before, but from another run/,
  );
});

scenario('a mirror with the name of its origin does not pass for the restored origin', SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  await tenants.open({}, { mirror: FROM_APP });
  await tenants.run('server backup DIR', 'app');
  assert.match(await tenants.run('server restore DIR --map-account APP=OTHER', 'other', 1), /S is taken by a mirror/);
});

scenario('a stream with as many messages as a run, but other ones, does not pass for it', SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  await tenants.open();
  await tenants.publish('second');
  await tenants.run('server backup DIR/first', 'app');
  assert.ok(await api(tenants.app, 'STREAM.MSG.DELETE.S', { seq: 1 }));
  await tenants.run('server backup DIR/second', 'app');
  await tenants.lose();
  await tenants.run('server restore DIR/first', 'app');
  assert.ok(await api(tenants.app, 'STREAM.MSG.DELETE.S', { seq: 2 }));
  assert.match(await tenants.run('server restore DIR/second', 'app', 1), /S was restored before, but from another run/);
});

scenario('a run fails for an account without a login, after saving the others', SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  const system = loginOf('operator');
  const backUp = 'server backup DIR --metrics-file DIR.prom';
  const lastSuccess = (): number => Number(/ (\d+)\n$/.exec(readFileSync(`${tenants.backups}.prom`, 'utf8'))![1]);
  await tenants.open();
  for (const logins of [{ system }, { expected: ['APP', 'OTHER'] }])
    assert.match(await tenants.run(backUp, logins, 1), /OTHER: not saved/);
  assert.match(
    await tenants.run(backUp, { logins: [loginOf('unknown'), {}] }, 1),
    /login 1 \(unknown\): cannot log in/,
  );
  assert.match(await tenants.run(backUp, { system: loginOf('app') }, 1), /the system login: /);
  assert.equal(lastSuccess(), 0);
  await tenants.run(backUp, { system, left_out: ['OTHER'] });
  assert.ok(lastSuccess() > 0);
  await tenants.run(backUp, { ...BOTH, system });
  assert.deepEqual(readdirSync(tenants.backups), ['OTHER.account', 'S']);
  assert.match(await tenants.run(backUp, 'app', 1), /OTHER: not saved: earlier runs have saved it/);
  await tenants.lose();
  assert.match(await tenants.run('server restore DIR', BOTH), /OTHER is not in the last run/);
  assert.deepEqual(await tenants.held(), ['app', 'other']);
  assert.match(await tenants.run('server report accounts', 'operator'), /APP[^]*OTHER|OTHER[^]*APP/);
});

scenario('the backup of one account is not used for another without a mapping', SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  await tenants.open();
  await tenants.run('server backup DIR', 'app');
  const refusal = /is of the account APP, but this login is of OTHER/;
  for (const line of ['server backup DIR --keep 0s', 'stream backup S DIR/S --incremental --keep 0s'])
    assert.match(await tenants.run(line, 'other', 1), refusal);
  await tenants.lose();
  for (const line of [
    'server restore DIR',
    'server restore DIR --dry-run',
    'stream restore DIR/S',
    'import --from DIR',
  ])
    assert.match(await tenants.run(line, 'other', 1), refusal);
  assert.match(await tenants.run('server restore DIR', 'nameless', 1), /doesn't tell the account/);
  const mapped = 'DIR --map-account APP=OTHER';
  assert.match(await tenants.run(`server restore ${mapped} --dry-run`, 'other'), /APP goes into the account OTHER/);
  await tenants.run(`server restore ${mapped}`, 'other');
  assert.deepEqual(await tenants.held(), [undefined, 'app']);
  await tenants.run(`server backup ${mapped}`, 'other');
  await tenants.run('server backup DIR', 'other');
});

scenario('a backup that records no account restores into any, and stays in its place', SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  await tenants.open();
  await tenants.run('server backup DIR', 'nameless');
  assert.ok(await api(tenants.app, 'STREAM.DELETE.S'));
  await tenants.run('server restore DIR', { logins: [loginOf('other'), {}] });
  assert.deepEqual(await tenants.held(), ['other', 'other']);
  await tenants.run('server backup DIR', BOTH);
  assert.ok(existsSync(join(tenants.backups, 'S', 'increment-1.s2')));
  assert.deepEqual(readdirSync(tenants.backups), ['APP.account', 'S']);
});

scenario('a backup that records no account never goes to a login outside the list', SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  await tenants.open();
  await tenants.run('server backup DIR', 'nameless');
  await tenants.lose();
  assert.match(await tenants.run('server restore DIR', BOTH, 1), /records no account, and there are several logins/);
  await tenants.run('server restore DIR', { logins: [loginOf('other')] });
  assert.deepEqual(await tenants.held(), [undefined, 'other']);
});

scenario('the account that a run records also guards the earlier runs', SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  await tenants.open();
  await tenants.run('server backup DIR', 'nameless');
  await stage.world.sleep(60_000);
  await tenants.run('server backup DIR', 'other');
  await tenants.lose();
  for (const line of ['server restore DIR --at 30s', 'stream restore DIR/S --at 30s'])
    assert.match(await tenants.run(line, 'app', 1), /is of the account OTHER, but this login is of APP/);
  await tenants.run('server restore DIR --at 30s', 'other');
  assert.deepEqual(await tenants.held(), [undefined, 'other']);
});

scenario('a restore fails if a login of its run was refused', SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  await tenants.open();
  await tenants.run('server backup DIR', { logins: [loginOf('app'), { user: 'other', password: 'typo' }] }, 1);
  await tenants.lose();
  assert.match(await tenants.run('server restore DIR --dry-run', BOTH, 1), /name each with --account/);
  await tenants.run('server restore DIR --dry-run --account APP', BOTH);
  assert.match(await tenants.run('server restore DIR', BOTH, 1), /login 2 \(other\): the run of that time has no/);
  assert.deepEqual(await tenants.held(), ['app', undefined]);
});

scenario('the error for malformed logins quotes no password', SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  const malformed = Buffer.from('{"logins":[{"user":"app","password":hunter2}]}');
  assert.doesNotMatch(await tenants.run('server backup DIR', malformed, 1), /hunter2/);
  assert.doesNotMatch(await tenants.run('server backup DIR --logins [{"password":"hunter2"}]', 'app', 2), /hunter2/);
});

scenario("the manual's permissions are enough, and a dry run notices if one is missing", SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  await tenants.open();
  await tenants.run('server backup DIR', 'documented');
  await tenants.lose();
  assert.match(await tenants.run('server restore DIR --dry-run', 'lacking', 1), /\$JS\.SNAPSHOT\.RESTORE/);
  await tenants.run('server restore DIR', 'documented');
  assert.deepEqual(await tenants.held(), [undefined, 'other']);
});

for (const retention of ['limits', 'workqueue']) {
  for (const [kind, copy] of Object.entries({ mirror: { mirror: FROM_APP }, source: { sources: [FROM_APP] } })) {
    // The order of the logins is the one that would be wrong.
    const logins = { logins: retention === 'limits' ? BOTH.logins : BOTH.logins.toReversed() };
    scenario(`the ${kind} of a busy ${retention} stream in another account continues`, SERVER, async (stage) => {
      const tenants = new Tenants(stage);
      const published = ['app'];
      await tenants.open({ retention }, copy);
      const delay = (_count: number, head: string): Promise<unknown> | undefined =>
        head.includes('STREAM.SNAPSHOT')
          ? tenants.publish(published[published.push(`${published.length}`) - 1]!)
          : undefined;
      await tenants.run('server backup DIR --timeout 1m', logins, 0, { delay });
      await tenants.lose();
      // Programs have created both again.
      await tenants.create({ retention }, copy);
      await tenants.run('server restore DIR', logins);
      await tenants.publish('later');
      const all = [...published, 'later'].join(' ');
      // A source is saved last, and so has one message more than its origin.
      const ofOrigin = kind === 'mirror' ? all : all.replace(/ \d later/, ' later');
      assert.deepEqual(await tenants.held(), [retention === 'limits' ? ofOrigin : '', all]);
    });
  }
}

scenario('an origin and its copy from different runs need --partial', SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  await tenants.open({ retention: 'workqueue' }, { sources: [FROM_APP] });
  await tenants.run('server backup DIR', BOTH);
  await tenants.publish('moved');
  await tenants.run('server backup DIR', 'app', 1);
  await tenants.lose();
  assert.match(await tenants.run('server restore DIR', BOTH, 1), /repeat this command with --partial/);
  assert.deepEqual(await tenants.held(), [undefined, undefined]);
  await tenants.run('server restore DIR --partial', BOTH);
});

scenario(
  'a restore waits for a cluster that has no leader yet',
  { ...SERVER, ...THIRD_TIER, nodes: 3 },
  async (stage) => {
    const { world } = stage;
    const tenants = new Tenants(stage);
    await tenants.open();
    await tenants.run('server backup DIR', BOTH);
    await tenants.lose();
    const late = world.nodes.slice(1);
    for (const node of late) node.kill();
    await world.sleep(5000);
    const restoring = tenants.run('server restore DIR', BOTH);
    await world.sleep(30_000);
    for (const node of late) node.start();
    assert.match(await restoring, /Waiting for the cluster/);
    assert.deepEqual(await tenants.held(), ['app', 'other']);
  },
);

scenario('a restore needs no permission to list streams', SERVER, async (stage) => {
  const tenants = new Tenants(stage);
  await tenants.open();
  await tenants.run('account backup DIR', 'other');
  await tenants.lose();
  await tenants.run('account restore DIR', 'unlisting');
  assert.deepEqual(await tenants.held(), [undefined, 'other']);
});
