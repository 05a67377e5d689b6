/** Tests the restore of linked streams that failed in the last run, here because it lacked --incremental. */
import assert from 'node:assert/strict';
import { scenario } from '../scenario.ts';
import { MIRROR, Shop } from './shop.ts';

async function saveOnlyNew(shop: Shop, streams: Readonly<Record<string, object>>): Promise<void> {
  await shop.create(streams);
  await shop.run('account backup DIR', 1);
}

scenario(
  'an origin and its mirror are restored from one earlier run, if it has finished',
  { nodes: 1 },
  async (stage) => {
    const shop = new Shop(stage);
    await shop.open({ S: {}, T: MIRROR }, 'old');
    await shop.run('account backup DIR');
    await saveOnlyNew(shop, { A: {} });
    await saveOnlyNew(shop, { B: {} });
    await shop.lose('A', 'B', 'S', 'T');
    await shop.run('server restore DIR');
    await shop.assertHolds({ A: '', B: '', S: 'old', T: 'old' });
    await shop.lose('A', 'B', 'S', 'T');
    shop.removeFiles(/^[ST].run-/);
    assert.match(await shop.run('server restore DIR', 1), /--partial/);
  },
);

scenario('an origin and its mirror from two earlier runs need --partial', { nodes: 1 }, async (stage) => {
  const shop = new Shop(stage);
  await shop.open({ S: {} }, 'old');
  await shop.run('account backup DIR');
  await saveOnlyNew(shop, { T: MIRROR });
  await saveOnlyNew(shop, { A: {} });
  await shop.lose('A', 'S', 'T');
  await shop.follow('server restore DIR');
  await shop.assertHolds({ A: '', S: 'old', T: 'old' });
});
