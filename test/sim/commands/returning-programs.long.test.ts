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

const MOMENTS = {
  'while another stream is restored': /STREAM\.RESTORE\.A /,
  // The first update only tries the user's permission.
  'just before its origin is sealed': /STREAM\.UPDATE\.S .*STREAM\.UPDATE\.S /s,
};

for (const [kind, T] of Object.entries({ mirror: MIRROR, source: SOURCE })) {
  for (const [moment, requests] of Object.entries(MOMENTS)) {
    scenario(`a recreated ${kind} is restored if a message is published ${moment}`, SERVER, async (stage) => {
      const shop = new Shop(stage);
      await shop.saveAndLose({ A: {}, S: {}, T });
      await shop.create({ S: {}, T });
      await shop.runAround('server restore DIR --timeout 20s', requests, () => shop.publish('new'));
      await shop.assertHolds({ A: '', S: 'old new', T: 'old new' });
    });
  }
}

scenario('a source that names its own domain makes way before its origin is restored', SERVER, async (stage) => {
  const shop = new Shop(stage);
  const streams = { S: {}, T: { sources: [{ name: 'S', external: { api: '$JS.hub.API' } }] } };
  await shop.saveAndLose(streams);
  await shop.create(streams);
  const afterOrigin = /SNAPSHOT\.RESTORE\.S\.(?!trial).*STREAM\.INFO\.T /s;
  await shop.runAround('server restore DIR --timeout 1m', afterOrigin, () => stage.world.sleep(40_000));
  await shop.assertHolds({ S: 'old', T: 'old' });
});

for (const retention of ['workqueue', 'limits']) {
  scenario(`a source is restored if the server refuses one of its two ${retention} origins`, SERVER, async (stage) => {
    const shop = new Shop(stage);
    const T = { sources: [{ name: 'A' }, { name: 'S' }] };
    await shop.saveAndLose({ A: { retention }, S: { retention }, T });
    await shop.create({ T });
    const takeSubject = (): Promise<void> => shop.create({ X: { subjects: ['S'] } });
    await shop.runAround('server restore DIR', /SNAPSHOT\.RESTORE\.A\.(?!trial)/, takeSubject, 1);
    await shop.publish('new', 'A');
    await shop.lose('X');
    await shop.run('server restore DIR --stream S');
    await stage.world.sleep(60_000);
    await shop.publish('last');
    const origins = retention === 'limits' ? { A: 'new', S: 'old last' } : { A: '', S: '' };
    await shop.assertHolds({ ...origins, T: 'old new last' });
  });
}
