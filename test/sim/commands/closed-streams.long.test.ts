/** Restores a closed stream whose former subjects another stream has taken. */
import assert from 'node:assert/strict';
import { scenario } from '../scenario.ts';
import { MIRROR, Shop } from './shop.ts';

for (const successor of ['NEXT', 'T']) {
  scenario(
    `a closed stream and its mirror are restored beside the successor ${successor}`,
    { nodes: 1 },
    async (stage) => {
      const shop = new Shop(stage);
      await shop.open({ S: {}, COPY: MIRROR }, 'first');
      await shop.run('stream close S');
      await shop.saveAndLose({ [successor]: { subjects: ['S'] } });
      await shop.lose('S', 'COPY');
      await shop.run('server restore DIR --dry-run');
      await shop.run(`server restore DIR --stream ${successor}`);
      await shop.run('server restore DIR --merge --dry-run');
      await shop.run('server restore DIR --stream S --stream COPY --dry-run');
      await shop.run('server restore DIR --stream S --stream COPY');
      await shop.assertHolds({ S: 'first', COPY: 'first', [successor]: 'old' });
    },
  );
}

scenario('a dry run fails if a closed stream could not be reopened on its new server', { nodes: 1 }, async (stage) => {
  const shop = new Shop(stage);
  await shop.open({ S: {} }, 'old');
  await shop.run('stream close S');
  await shop.run('server backup DIR');
  await shop.create({ OTHER: { subjects: ['S'] } });
  await shop.run('server restore DIR --dry-run');
  await shop.lose('S');
  assert.match(await shop.run('server restore DIR --dry-run', 1), /not be reopened: its subjects overlap S of OTHER/);
  await shop.run('server restore DIR');
});
