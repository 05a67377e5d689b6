/**
 * A workload at another site, whose server has a leaf link to the cluster and logs in as a user with few rights. Its
 * publishes keep the guarantees of local ones, its worker gets every message, and a forbidden publish is never stored.
 */
import { deliveryOf, isWorkedOff, readStream } from '../clients/jetstream.ts';
import { checkLinksAtRest } from '../epilogue/links.ts';
import { LEAF_PORT } from '../sites.ts';
import type { Workload } from '../stage.ts';
import { PublishHistory } from './publish-history.ts';

const FORBIDDEN = 'branch.forbidden';

export const BRANCH_USER = `{ user: branch, password: secret, permissions: { publish: { deny: "${FORBIDDEN}" } } }`;

export const branch: Workload = async (stage) => {
  const { world, random, history, operator } = stage;
  await stage.addStream('BRANCH', { subjects: ['branch.*'] });
  await stage.addConsumer('BRANCH.worker', { ack_wait: 1e9, deliver_subject: 'toBranch' });
  const urls = random.shuffled(world.nodes).map(({ host }) => `"nats://branch:secret@${host}:${LEAF_PORT}"`);
  const remote = `{ urls: [${urls.join()}], no_randomize: true, compression: off }`;
  const pings = 'ping_interval: 1s';
  const node = world.addOutsider(
    'branch',
    '192.0.2.50',
    `${pings}, leafnodes { reconnect: 300ms, remotes: [${remote}] }`,
  );
  node.start();
  const [far, near] = [stage.client('clerk', { node, stays: true }), stage.client('clerk', { user: 'branch' })];
  const publishes = new PublishHistory(stage, 'BRANCH');
  const done = new Set<string>();
  far.subscribe('toBranch', (message) => {
    done.add(publishes.seen(deliveryOf(message)).id);
    far.publish(message.reply);
    history.count('jobs done at the branch');
  });
  await stage.eventually('the branch has its link', async () => (await publishes.publish(far, 'branch.open')).seq);
  const publishing = stage.repeat('the publishes of the branch', 400, async () => {
    if (random.chance(0.2)) far.publish(FORBIDDEN, 'forbidden');
    await publishes.publish(random.pick([far, far, near]), 'branch.open');
  });
  return async () => {
    await publishing();
    publishes.checkContent(await stage.eventually('BRANCH is read', () => readStream(world, operator.admin, 'BRANCH')));
    await stage.eventually('the branch has done its jobs', () => isWorkedOff(operator.admin, 'BRANCH.worker'));
    history.check(done.size === publishes.count, () => `the branch has got ${done.size} of ${publishes.count} jobs`);
    await checkLinksAtRest(world, [...world.nodes, node]);
  };
};
