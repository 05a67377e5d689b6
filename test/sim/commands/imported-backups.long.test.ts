/** Tests which backups an import takes from the directory of an account. */
import { scenario } from '../scenario.ts';
import { Shop } from './shop.ts';

scenario('an import takes what "stream backup" has added after the last run', { nodes: 1 }, async (stage) => {
  const shop = new Shop(stage);
  await shop.open({ S: {} }, 'old');
  await shop.run('server backup DIR');
  await shop.open({ T: {} }, 'new');
  await shop.run('stream backup S DIR/S --incremental');
  await shop.run('stream backup T DIR/T');
  await shop.lose('S', 'T');
  await shop.run('import --from DIR');
  await shop.assertHolds({ S: 'old new', T: '' });
});
