/**
 * Random attempts at every listener of real servers, against the model of who may enter. `npm run logins` makes more.
 */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { byTier } from '../../harness/seeds.ts';
import { Keyring } from './keyring.ts';
import { runTrial } from './trial.ts';

const keyring = new Keyring();
after(() => {
  keyring.authority.remove();
});

const SITES = {
  1: 'a callout service beside certificates',
  2: 'an operator',
  3: 'a callout service',
  5: 'tokens',
  6: 'users',
};

for (const [seed, site] of Object.entries(SITES)) {
  test(`a server with ${site} admits exactly the clients that the model admits, also after reloads`, async () => {
    const { admitted, refused, findings } = await runTrial({
      seed: Number(seed),
      ...byTier({ merge: { configurations: 2, attempts: 30 }, all: { configurations: 3, attempts: 70 } }),
      keyring,
    });
    assert.deepEqual(findings, []);
    assert.ok(admitted > 0 && refused > 0);
  });
}
