/** Programs create their streams and publish while a restore is under way, after it has made its plan. */
import { scenario } from '../scenario.ts';
import { MIRROR, Shop, SOURCE } from './shop.ts';

const SERVER = { nodes: 1, jetstream: 'domain: hub' };

scenario('an origin makes way if it is created while an earlier stream is restored', SERVER, async (stage) => {
  const shop = new Shop(stage);
  await shop.saveAndLose({ A: {}, S: {}, T: MIRROR, U: SOURCE });
  await shop.runAround('server restore DIR', /STREAM\.RESTORE\.A /, () => shop.create({ S: {}, U: SOURCE }));
  await shop.assertHolds({ A: '', S: 'old', T: 'old', U: 'old' });
});
