/**
 * Plants incidents on a simulated cluster, and asks the real `server check`, the console and the metrics what is in
 * trouble. They must name the same, and nothing on a cluster that is healthy.
 */
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import type { Condition, ConsumerRow, ServerRow, StreamRow } from '../../src/console/shapes.ts';
import { viewRequest } from '../../src/monitoring/console/view-request.ts';
import { Views } from '../../src/monitoring/console/views.ts';
import { Authority, needsOpenssl } from '../harness/certificates.ts';
import { THIRD_TIER } from '../harness/seeds.ts';
import { api, type Delivery, fetch } from '../sim/clients/jetstream.ts';
import { runCommand, type ToolRun, urlOf } from '../sim/commands/simulated-tool.ts';
import { createStream, leaderOf, scenario } from '../sim/scenario.ts';
import type { Stage } from '../sim/stage.ts';
import { readExposition } from './exposition-rules.ts';

const HOUR_NS = 3600e9;
const CLUSTER = { nodes: 3, isTestOnly: true, patienceMs: 3_600_000 };
const SLOW = { ...CLUSTER, ...THIRD_TIER };
const DISK_CODES = /disk_almost_full|storage_full/;

/** The lists need no history. */
type ViewParts = ConstructorParameters<typeof Views>[0];

interface Check {
  readonly what: string;
  readonly conditions?: readonly Condition[];
}

/** Each queue has one consumer, `w`. */
class Shop {
  readonly stage: Stage;
  #isOpen = true;

  constructor(stage: Stage) {
    this.stage = stage;
  }

  async queue(name: string, stream: object = {}, consumer: object = {}): Promise<void> {
    await createStream(this.stage, name, {
      subjects: [`${name}.*`],
      retention: 'workqueue',
      num_replicas: 3,
      ...stream,
    });
    await this.stage.addConsumer(`${name}.w`, consumer);
  }

  async publish(subject: string, count = 5, payload = 'job'): Promise<void> {
    for (let left = count; left > 0; left--) await this.stage.operator.admin.request(subject, payload);
  }

  /** Starts a worker. It holds the jobs for which `answer` returns nothing. */
  work(queue: string, answer: (job: Delivery) => string | undefined): void {
    const { world } = this.stage;
    const client = this.stage.client('worker');
    const received = (job: Delivery): void => {
      const text = answer(job);
      if (text !== undefined) client.publish(job.reply, text);
    };
    void (async () => {
      while (this.#isOpen) await fetch(world, client, { consumer: `${queue}.w`, batch: 10, expiresMs: 5000, received });
    })();
  }

  close(): void {
    this.#isOpen = false;
  }

  run(line: string, user = 'app', node = this.stage.world.nodes[0]): Promise<ToolRun> {
    const { world } = this.stage;
    return runCommand(world, `${line} --server ${urlOf(world, user, node)}`);
  }

  /** The conditions that `server check` finds, each after the last word of its subject's path. */
  async checked(user: string, node = this.stage.world.nodes[0]): Promise<string[]> {
    const checks = JSON.parse((await this.run('server check --json', user, node)).stdout) as Check[];
    const subjectOf = (what: string): string => what.replace(/^\w+ (APP > )?/, '');
    return sorted(
      checks.flatMap(({ what, conditions = [] }) => conditions.map(({ code }) => `${subjectOf(what)} ${code}`)),
    );
  }

  async scraped(): Promise<string[]> {
    const found: string[] = [];
    for (const node of this.stage.world.nodes) {
      for (const { name, labels } of readExposition((await node.scrape())!).samples) {
        const { stream, consumer, code } = labels;
        if (name === 'millrace_condition') found.push([stream || node.name, consumer, code].filter(Boolean).join(' '));
      }
    }
    return sorted(found);
  }

  async shown(): Promise<string[]> {
    const found: string[] = [];
    for (const { server } of this.stage.world.nodes) {
      const views = new Views({ sources: server!.monitored.sources } as ViewParts);
      for (const view of ['servers', 'streams', 'consumers']) {
        const { rows } = await views.collect(viewRequest(view, () => null)!);
        for (const row of rows as unknown as (ServerRow | StreamRow | ConsumerRow)[])
          found.push(
            ...row.conditions.map(({ code }) => `${'stream' in row ? `${row.stream} ` : ''}${row.name} ${code}`),
          );
      }
    }
    return sorted(found);
  }
}

function sorted(texts: readonly string[]): string[] {
  return [...new Set(texts)].sort();
}

async function plantInQueues(shop: Shop): Promise<void> {
  const { stage } = shop;
  await shop.queue('FULL', { discard: 'new', max_msgs: 3 }, { pause_until: '2200-01-01T00:00:00Z' });
  await shop.queue('UNSTORED', {}, { metadata: { 'millrace.dead_letter': 'nowhere' } });
  await shop.queue('LEAKED', {}, { max_ack_pending: 2, ack_wait: HOUR_NS });
  await shop.queue('SPENT', { retention: 'interest' }, { max_deliver: 2 });
  await shop.queue('UNREAD', {}, { filter_subject: 'UNREAD.mail' });
  await shop.queue('DROPPED', { max_msgs: 2 });
  await shop.queue('POISON');
  await shop.queue('FORGOTTEN', { retention: 'limits' });
  await shop.queue('TYPO', { retention: 'limits' }, { filter_subject: 'TPYO.a' });
  await shop.queue('ROLLED', { allow_rollup_hdrs: true });
  await shop.queue('FINE');
  for (const name of 'FULL UNSTORED LEAKED SPENT UNREAD DROPPED FORGOTTEN TYPO ROLLED FINE'.split(' '))
    await shop.publish(`${name}.a`);
  await shop.publish('POISON.a', 1, 'poison');
  await shop.publish('POISON.a');
  await stage.operator.admin.request('ROLLED.a', 'all', { headers: { 'Nats-Rollup': 'all' } });
  shop.work('UNSTORED', () => '+TERM');
  shop.work('LEAKED', () => undefined);
  shop.work('SPENT', () => '-NAK');
  shop.work('POISON', ({ payload }) => (payload === 'poison' ? '-NAK {"delay":1000000000}' : '+ACK'));
  for (const name of ['ROLLED', 'FINE']) shop.work(name, () => '+ACK');
}

const OF_QUEUES = [
  'DROPPED w messages_dropped',
  'DROPPED w no_worker',
  'FORGOTTEN w no_worker',
  'FULL publishes_refused',
  'FULL stream_almost_full',
  'FULL w paused',
  'LEAKED w ack_limit',
  'POISON w redelivering',
  'ROLLED w messages_dropped',
  'SPENT w out_of_attempts',
  'TYPO w filter_unmatched',
  'UNREAD no_consumer',
  'UNREAD w no_consumer',
  'UNSTORED w dead_letters_failing',
];

scenario(
  'one command names twelve incidents, as the console and the metric do',
  { ...CLUSTER, skip: needsOpenssl },
  async (stage) => {
    const { world } = stage;
    const shop = new Shop(stage);
    const [, second, third] = world.nodes;
    const authority = new Authority();
    try {
      const { certFile, keyFile } = authority.issue();
      for (const node of world.nodes) node.kill();
      for (const node of world.nodes) node.setClock(Date.now() - world.clients.wallUs() / 1000);
      second!.reload(
        (config) => `${config}\nallow_non_tls: true\ntls { cert_file: "${certFile}", key_file: "${keyFile}" }`,
      );
      for (const node of world.nodes) node.start();
      await stage.healthy();
    } finally {
      authority.remove();
    }
    await plantInQueues(shop);
    third!.volume.foreignBytes = third!.volume.freeBytes - 10e6;
    await world.sleep(20_000);

    const all = [...OF_QUEUES, 'n2 certificate_expiring', 'n3 disk_almost_full', 'n3 storage_full'];
    assert.deepEqual(await shop.checked('operator'), all);
    assert.deepEqual(await shop.scraped(), all);
    // A stream also shows that the disk of its leader is full, and an account only sees one node's certificate.
    const isShared = (text: string): boolean => !all.includes(text) && DISK_CODES.test(text);
    const withoutShared = (texts: string[]): string[] => texts.filter((text) => !isShared(text));
    assert.deepEqual(withoutShared(await shop.shown()), all);
    const ofAccount = await shop.checked('app');
    assert.deepEqual(
      withoutShared(ofAccount).filter((text) => !text.startsWith('JetStream')),
      OF_QUEUES,
    );
    assert.deepEqual(ofAccount.filter(isShared), (await shop.shown()).filter(isShared));

    const { stdout } = await shop.run('server check', 'operator');
    assert.match(stdout, /stream APP > FULL +warning +100% full; publishes refused \S+ ago: maximum messages exceeded/);
    assert.match(stdout, /consumer APP > ROLLED w +FAILED +messages dropped by rollup/);
    assert.match(stdout, /dead_letters_failing: +No stream stores the dead letters/);
    assert.match((await shop.run('stream info FULL')).stdout, /stream_almost_full: +100% full\. At its limit/);
    assert.match((await shop.run('consumer info DROPPED w')).stdout, /messages_dropped: .*\n +no_worker: /);

    for (const user of ['app', 'operator']) {
      const codeOf = async (options: string) => (await shop.run(`server check ${options}`, user)).code;
      assert.deepEqual([await codeOf('--stream LEAKED'), await codeOf('--stream LEAKED --strict')], [0, 1], user);
      assert.equal(await codeOf('--stream DROPPED'), 1, user);
      assert.equal(await codeOf('--stream ABSENT'), 1, user);
    }
    for (const bound of ['--max-pending', '--max-lag'])
      assert.equal((await shop.run(`server check ${bound} 1`, 'operator')).code, 2, bound);
    shop.close();
  },
);

scenario('a full stream with a source shows why it refuses', CLUSTER, async (stage) => {
  const shop = new Shop(stage);
  await createStream(stage, 'ORIGIN', { subjects: ['ORIGIN.*'] });
  await shop.publish('ORIGIN.a');
  await createStream(stage, 'COPY', { discard: 'new', max_msgs: 2, sources: [{ name: 'ORIGIN' }] });
  await stage.world.sleep(5000);
  const { stdout } = await shop.run('server check --stream COPY');
  assert.match(stdout, /publishes refused \S+ ago: maximum messages exceeded/);
  assert.match(stdout, /Sources\s+and\s+dead\s+letters\s+then\s+continue/);
});

scenario('a flood is no condition, and the report of connections finds its source', CLUSTER, async (stage) => {
  const shop = new Shop(stage);
  const flooder = stage.client('flooder');
  const end = stage.repeat('the flood', 20, async () => {
    await flooder.connected();
    for (let count = 0; count < 20; count++) flooder.publish('noise', 'x');
  });
  assert.deepEqual(await shop.checked('operator'), []);
  const { stdout } = await shop.run('server report connections --top 1', 'operator');
  assert.match(stdout, /APP +\S+ +[\d,]{3,}, /, 'the first client sends hundreds of messages a second');
  stage.endFaults();
  await end();
});

scenario(
  'the system login fails for a silent node, and for the stream that has stopped with it',
  CLUSTER,
  async (stage) => {
    const shop = new Shop(stage);
    await createStream(stage, 'SINGLE');
    const owner = await leaderOf(stage, 'SINGLE');
    owner.cutPower();
    await stage.world.sleep(10_000);
    const other = stage.world.nodes.find((node) => node !== owner);
    const { code, stdout } = await shop.run('server check', 'operator', other);
    assert.equal(code, 1);
    assert.match(stdout, new RegExp(`server ${owner.name} +FAILED +does not answer`));
    assert.match(stdout, /stream APP > SINGLE +FAILED +no leader\n/);
  },
);

scenario('a healthy cluster has no condition after an idle hour, or for a new consumer', SLOW, async (stage) => {
  const shop = new Shop(stage);
  await shop.queue('IDLE');
  await shop.queue('LOG', { retention: 'limits' });
  await shop.publish('IDLE.a');
  await shop.publish('LOG.a');
  const take = (queue: string, answer: string) => {
    const { admin } = stage.operator;
    const received = ({ reply }: Delivery): void => {
      admin.publish(reply, answer);
    };
    return fetch(stage.world, admin, { consumer: `${queue}.w`, batch: 5, expiresMs: 1000, received });
  };
  await take('IDLE', '+ACK');
  await take('LOG', `-NAK {"delay":${HOUR_NS}}`);
  await stage.world.sleep(1_800_000);
  assert.deepEqual(await shop.checked('operator'), [], 'while jobs are put off');
  await stage.world.sleep(1_801_000);
  await shop.publish('IDLE.a');
  await stage.addConsumer('LOG.new', {});
  for (const user of ['app', 'operator']) {
    assert.deepEqual(await shop.checked(user), []);
    assert.equal((await shop.run('server check --strict', user)).code, 0);
  }
});

scenario('during a rollout, the only conditions are those of the node that restarts', SLOW, async (stage) => {
  const { world } = stage;
  const shop = new Shop(stage);
  const names = ['A', 'B', 'C'];
  for (const name of names) {
    await shop.queue(
      name,
      {},
      name === 'A' ? { metadata: { 'millrace.order_by': 'subject' } } : { max_ack_pending: 2 },
    );
    shop.work(name, () => '+ACK');
  }
  const end = stage.repeat('the load', 200, () => Promise.all(names.map((name) => shop.publish(`${name}.a`, 3))));
  await world.sleep(2000);
  const seen = new Set<string>();
  for (const node of world.nodes) {
    const other = world.nodes.find((each) => each !== node);
    const watch = async (): Promise<void> => {
      for (const text of await shop.checked('app', other)) seen.add(text.split(' ').at(-1)!);
    };
    node.beginStop('lameDuck');
    await world.within(60_000, `${node.name} has stopped`, () => watch().then(() => !node.isRunning), 500);
    await watch();
    node.start();
    await world.within(60_000, `${node.name} is back`, () => watch().then(() => stage.operator.areHealthy()), 500);
    await world.sleep(1000);
    assert.equal((await shop.run('server check --strict', 'operator', other)).code, 0);
  }
  assert.deepEqual([...seen.difference(new Set(['replica_behind']))], ['replica_offline']);
  stage.endFaults();
  await end();
  shop.close();
});

scenario(
  'a program that does not ask for conditions gets none, and none are judged',
  { nodes: 1, isTestOnly: true },
  async (stage) => {
    const shop = new Shop(stage);
    await shop.queue('Q', { num_replicas: 1 }, { filter_subject: 'typo' });
    const { sources } = stage.world.nodes[0]!.server!.monitored;
    const reads = [mock.method(sources, 'stream'), mock.method(sources, 'storage')];
    for (const call of ['INFO', 'STREAM.INFO.Q', 'STREAM.LIST', 'CONSUMER.INFO.Q.w', 'CONSUMER.LIST.Q']) {
      const answer = await stage.eventually(call, () => api(stage.operator.admin, call));
      assert.doesNotMatch(JSON.stringify(answer), /millrace"|conditions/, call);
    }
    assert.ok(reads.every((read) => read.mock.callCount() === 0));
    assert.deepEqual(await shop.checked('app'), ['Q w filter_unmatched']);
    assert.ok(reads.every((read) => read.mock.callCount() > 0));
  },
);
