/** The web console in a browser, while servers die, freeze, restart and lose their links. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connectAsync } from 'mqtt';
import { connect, RetentionPolicy, type JetStreamClient, type JetStreamManager, type NatsConnection } from 'nats';
import type { Page } from 'playwright-core';
import type { StreamRow, View } from '../../src/console/shapes.ts';
import { needsChromium } from '../harness/browser.ts';
import { PATIENT } from '../harness/patience.ts';
import { startServers, type ServerOptions, type Servers } from '../harness/server-process.ts';
import { waitFor } from '../harness/wait-for.ts';
import { Network } from '../rig/clusters/network.ts';
import { answer, button, CONFIG, follow, item, logIn, openDialog, sees, takeJob } from './console-stage.ts';
import { warns, withPage, WORKER } from './console-stage.ts';

interface Drill {
  readonly page: Page;
  readonly servers: Servers;
  /** Only if the drill is `partitioned`. */
  readonly network: Network | undefined;
  readonly client: NatsConnection;
  readonly js: JetStreamClient;
  readonly jsm: JetStreamManager;
  readonly visit: (path: string) => Promise<unknown>;
}

const LOGIN = { user: 'ops', pass: 'secret' };

/** Defines a test with servers of its own, whose first one serves the page and the client. */
function drill(
  title: string,
  { partitioned, ...options }: ServerOptions & { partitioned?: true },
  body: (drill: Drill) => Promise<void>,
): void {
  test(title, { skip: needsChromium }, () =>
    withPage(async ({ page }) => {
      const network = partitioned && new Network();
      const servers = await startServers({ ...options, config: CONFIG, ...(network && { relay: network.relay }) });
      network?.identify(servers.nodes);
      const client = await connect({ servers: servers.first.url, ...LOGIN, name: 'former', reconnect: false });
      try {
        const visit = (path: string) => page.goto(`http://127.0.0.1:${servers.first.monitorPort}/console#/${path}`);
        await visit('connections');
        await logIn(page, 'ops');
        const [js, jsm] = [client.jetstream(PATIENT), await client.jetstreamManager(PATIENT)];
        await body({ page, servers, network, client, js, jsm, visit });
      } finally {
        await client.close();
        await servers.stop('SIGKILL');
        network?.close();
      }
    }),
  );
}

/** Resolves with the name of the new leader, which is not the server of the page. */
function leadElsewhere({ client, jsm }: Drill, stream: string): Promise<string> {
  const isThere = async (): Promise<string | undefined> => {
    const { leader, replicas = [] } = (await jsm.streams.info(stream)).cluster ?? {};
    if (leader !== 'n1') return replicas.every(({ current }) => current) ? leader : undefined;
    await client.request(`$JS.API.STREAM.LEADER.STEPDOWN.${stream}`, '', PATIENT);
    return undefined;
  };
  return waitFor(`another leader of ${stream}`, isThere, 60_000);
}

drill('what only dead servers know is shown as unknown', { nodes: 3 }, async (d) => {
  const { page, servers, js, jsm, visit } = d;
  await (await js.views.kv('stock', { replicas: 3 })).put('apples', '3');
  await jsm.streams.add({ name: 'KV_copy', mirror: { name: 'KV_stock' }, num_replicas: 3 });
  const victim = await leadElsewhere(d, 'KV_stock');
  let lone = '';
  for (let i = 0; lone === ''; i++) {
    if ((await jsm.streams.add({ name: `LONE${i}` })).cluster?.leader === victim) lone = `LONE${i}`;
  }
  await jsm.consumers.add(lone, WORKER);
  await js.publish(lone);
  await visit('cluster');
  const backlog = page.getByRole('figure', { name: 'Backlog of all consumers' });
  await sees(backlog, 'Unprocessed 1');

  await servers.byName(victim).kill('SIGKILL');
  const stock = page.getByRole('row', { name: new RegExp(`KV_stock.*${victim} offline`) });
  await stock.waitFor();
  assert.doesNotMatch(await stock.innerText(), /lacks/);
  await sees(backlog, 'Unprocessed –');
  await page.locator('#doubt').waitFor({ state: 'hidden' });

  await Promise.all(servers.nodes.slice(1).map((node) => node.kill('SIGKILL')));
  await page.getByRole('row', { name: /KV_copy.*no leader/ }).waitFor();
  await visit('buckets/$G/copy');
  await sees(page, 'Not up to date');
  assert.doesNotMatch(await page.getByRole('main').innerText(), /0 keys|No keys|Put a key/);

  await servers.first.kill('SIGKILL');
  servers.first.start();
  await waitFor('the page', () => page.reload().catch(() => undefined), 60_000);
  await page.getByText('Streams may be missing from its lists').waitFor();
  await checkNothingDenied(d, lone);
});

/** A server that starts without the others may know of no stream at all. */
async function checkNothingDenied({ page, visit }: Drill, stream: string): Promise<void> {
  const denials = /No streams|No consumers|None found|no such|No keys|No messages|0 B|0 of 0|Unprocessed 0/;
  const lists = ['cluster', 'streams', 'consumers', 'buckets', 'objects', 'connections'];
  const items = [
    `streams/$G/${stream}`,
    `consumers/$G/${stream}/w`,
    `messages/$G/${stream}`,
    'buckets/$G/stock',
    'connections/n2/1/',
  ];
  for (const path of [...lists, ...items]) {
    const former = await page.locator('main > div').elementHandle();
    await visit(path);
    await former.waitForElementState('hidden');
    await sees(
      page.getByRole('main'),
      /not up to date with the cluster|no leader|n2 (may be out of reach|does not answer)/,
    );
    assert.doesNotMatch(await page.getByRole('main').innerText(), denials, path);
  }
}

drill(
  "a frozen server's streams are neither healthy nor missing, from the first answer on",
  { nodes: 3 },
  async (d) => {
    const { page, servers, js, jsm, visit } = d;
    await (await js.views.kv('stock', { replicas: 3 })).put('apples', 'three');
    const victim = await leadElsewhere(d, 'KV_stock');
    const streams = ['KV_stock'];
    // One stream that only the victim has, and one of which it is a follower.
    for (const replicas of [1, 3]) {
      for (let i = 0; ; i++) {
        const { config, cluster } = await jsm.streams.add({ name: `KV_r${replicas}_${i}`, num_replicas: replicas });
        if ((cluster?.leader === victim) !== (replicas === 1)) continue;
        streams.push(config.name);
        break;
      }
    }
    await visit(`buckets/$G/${streams[1]!.slice('KV_'.length)}`);
    await sees(page, 'Live, 0 keys');
    process.kill(servers.byName(victim).pid!, 'SIGSTOP');
    // These requests differ from the page's, whose answers the server reuses for a moment.
    const views = streams.map((stream) =>
      servers.first.document<View<StreamRow>>(`/console/data/streams?stream=${stream}`),
    );
    for (const { rows } of await Promise.all(views)) {
      assert.equal(rows.length, 1);
      assert.match(rows[0]!.conditions.map(({ label }) => label).join(), /does not answer|offline|no leader/);
    }
    await sees(page.locator('.heading'), /leader does not answer|no leader/);
    await sees(page, /May be out of date|Not up to date/);
  },
);

drill('a device on a dead server is not shown as connected', { nodes: 3, mqtt: '' }, async (d) => {
  const { page, servers, visit } = d;
  const victim = servers.byName('n3');
  const login = { host: '127.0.0.1', port: victim.mqttPort, username: 'ops', password: 'secret' };
  const lamp = await connectAsync({ ...login, clientId: 'lamp', clean: false, reconnectPeriod: 0 });
  try {
    await visit('mqtt');
    await page.getByRole('row', { name: /lamp connected/ }).waitFor();
    process.kill(victim.pid!, 'SIGSTOP');
    await page.getByRole('row', { name: /lamp unknown: n3 does not answer/ }).waitFor();
    await victim.kill('SIGKILL');
    await page.getByRole('row', { name: /lamp absent/ }).waitFor();
    await servers.byName('n2').kill('SIGKILL');
    await sees(page, 'Unknown for now');
    assert.equal(await page.getByRole('row').count(), 0);
  } finally {
    await lamp.endAsync(true);
  }
});

drill('each side of a partition shows only what it knows', { nodes: 3, partitioned: true }, async (d) => {
  const { page, servers, network, js, visit } = d;
  await (await js.views.kv('stock', { replicas: 3 })).put('apples', 'three');
  await visit('buckets/$G/stock');
  await item(page, 'three').waitFor();
  network!.cut('n1');
  const majority = await connect({ servers: servers.byName('n2').url, ...LOGIN, reconnect: false });
  const put = () => majority.jetstream().publish('$KV.stock.apples', 'four', { msgID: 'four' });
  await waitFor('a put on the other side', () => put().catch(() => undefined), 60_000).finally(() => majority.close());
  await sees(page.locator('.heading'), 'no leader');
  await sees(page, 'Not up to date');
  await page.locator('#doubt').waitFor();
  await button(page, 'Put a key …').waitFor({ state: 'detached' });
  await visit('streams/$G/KV_stock');
  await sees(page, 'Unknown, because no leader answers');
  await openDialog(page, page, 'Purge …');
  await answer(page, 'Delete messages', { 'Name of the stream': 'KV_stock' });
  await warns(page, 'may or may not have been done');

  await page.goto(`http://127.0.0.1:${servers.byName('n2').monitorPort}/console#/buckets/$G/stock`);
  await logIn(page, 'ops');
  await item(page, 'four').waitFor();
  await sees(page.locator('.heading'), 'n1 offline');
  assert.equal(await page.locator('#doubt').isVisible(), false);

  network!.heal();
  await visit('buckets/$G/stock');
  await sees(page.locator('.heading'), 'healthy');
  await item(page, 'four').waitFor();
  await page.locator('#doubt').waitFor({ state: 'hidden' });
});

drill("a frozen server turns grey, and a connection's page never shows another client", { nodes: 1 }, async (d) => {
  const { page, servers, client } = d;
  const { first: server } = servers;
  const id = client.info!.client_id;
  await follow(page, 'former');
  await page.getByRole('heading', { name: 'former' }).waitFor();
  process.kill(server.pid!, 'SIGSTOP');
  await sees(page, /has not answered yet\. The figures below are from/);
  await server.kill('SIGKILL');
  server.start();
  await server.ready();
  const later: NatsConnection[] = [];
  try {
    while ((later.at(-1)?.info?.client_id ?? 0) < id)
      later.push(await connect({ servers: server.url, ...LOGIN, name: 'later' }));
    await sees(page, 'n1 has restarted, which closed this connection');
  } finally {
    await Promise.all(later.map((each) => each.close()));
  }
});

/**
 * Submits the open dialog while the leader is frozen, which then dies with the request. Repeats that for as long as the
 * page says that the outcome is unknown, or that nothing was done. Resolves with the notice.
 */
async function submitThroughDeath({ page, servers }: Drill, leader: string, confirm: string): Promise<string> {
  const victim = servers.byName(leader);
  process.kill(victim.pid!, 'SIGSTOP');
  await Promise.all([page.waitForRequest(/\/do\/(save|redrive)/), answer(page, confirm)]);
  await victim.kill('SIGKILL');
  const [dialog, notice] = [page.getByRole('dialog'), page.locator('#notice span')];
  const outcome = async (): Promise<string | undefined> => {
    if ((await dialog.count()) === 0) return notice.innerText();
    if ((await page.locator('dialog button.primary:enabled').count()) === 0) return undefined;
    assert.match(await page.getByRole('alert').innerText(), /may or may not have been done|does not answer/);
    await answer(page, confirm);
    return undefined;
  };
  return waitFor('the notice', outcome, 120_000);
}

drill('a save and a redrive end well if their leader dies', { nodes: 3 }, async (d) => {
  const { page, servers, client, js, jsm, visit } = d;
  const accepting = { 'millrace.accept_dead_letters': 'true' };
  await jsm.streams.add({ name: 'JOBS', retention: RetentionPolicy.Workqueue, num_replicas: 3 });
  await jsm.streams.add({ name: 'DEAD', subjects: ['dead.>'], metadata: accepting, num_replicas: 3 });
  await jsm.consumers.add('JOBS', { ...WORKER, metadata: { 'millrace.dead_letter': 'dead' } });
  const count = async (stream: string): Promise<number> => (await jsm.streams.info(stream)).state.messages;
  for (let job = 0; job < 20; job++) {
    await js.publish('JOBS', `job ${job}`);
    await takeJob(client, 'JOBS', '+TERM');
  }
  await waitFor('the dead letters', async () => (await count('DEAD')) === 20 && (await count('JOBS')) === 0);

  const first = await leadElsewhere(d, 'JOBS');
  await visit('consumers/$G/JOBS/w');
  await openDialog(page, page, 'Edit …');
  await page.getByLabel('Ack wait').fill('5m');
  assert.match(await submitThroughDeath(d, first, 'Save'), /^w (is changed|stays as it was)$/);
  assert.equal((await jsm.consumers.info('JOBS', 'w')).config.ack_wait, 300e9);
  servers.byName(first).start();
  await servers.byName(first).ready();

  const second = await leadElsewhere(d, 'JOBS');
  await button(page, 'Close').click();
  await openDialog(page, page, 'Send all back …');
  assert.match(await submitThroughDeath(d, second, 'Send back'), /^Sent \d+ dead letters? back|^Nothing was sent/);
  assert.deepEqual([await count('JOBS'), await count('DEAD')], [20, 0]);
});
