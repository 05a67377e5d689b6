/** Starts a restore while the last request of a killed one is under way, and lets that arrive between two of its own. */
import assert from 'node:assert/strict';
import { THIRD_TIER } from '../../harness/seeds.ts';
import { scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';
import { Shop, SOURCE } from './shop.ts';

const RESTORE = 'server restore DIR --merge';
const COPIES = { WORK: SOURCE, COPY: { mirror: { name: 'WORK' } } };
/** Enough for a server to carry out a request. */
const DONE_MS = 50;

/** Resolves with false if the second run has sent no request that `isBefore` matches. */
async function restoreTwice(
  stage: Stage,
  killedAfter: RegExp,
  isBefore: (count: number, head: string) => boolean,
): Promise<boolean> {
  const shop = new Shop(stage);
  await shop.saveAndLose({ S: {}, ...COPIES });
  await shop.open({ S: {} }, 'new');
  // Its start keeps this source empty, so that it can make way.
  await shop.create({ ...COPIES, WORK: { sources: [{ name: 'S', opt_start_seq: 9 }] } });
  let arrive = (): void => undefined;
  const underWayUntil = new Promise<void>((resolve) => (arrive = resolve));
  assert.equal((await shop.attempt(RESTORE, { killedAfter, underWayUntil })).code, undefined);
  let hasArrived = false;
  const delay = (count: number, head: string): Promise<unknown> | undefined => {
    if (hasArrived || !isBefore(count, head)) return undefined;
    hasArrived = true;
    arrive();
    return stage.world.sleep(DONE_MS);
  };
  const { code, text } = await shop.attempt(RESTORE, { delay });
  arrive();
  assert.equal(code, 0, text);
  await shop.assertHolds({ S: 'old new', WORK: 'old new', COPY: 'old new' });
  await shop.lose('S', 'WORK', 'COPY');
  return hasArrived;
}

/** The first deletion of a stream only tries the user's permission. */
const LAST_REQUESTS = {
  'the deletion of a source': /(STREAM\.DELETE\.WORK .*){2}/s,
  'the deletion of a mirror': /(STREAM\.DELETE\.COPY .*){2}/s,
  'the deletion of an origin': /(STREAM\.DELETE\.S .*){2}/s,
  'the deletion of a holding stream': /(STREAM\.DELETE\.MERGING_S_.*){2}/s,
  'the seal of an origin': /(STREAM\.UPDATE\.S .*){2}/s,
  // The first archive for a holding stream is a trial.
  'the end of an archive for a holding stream': /(RESTORE\.MERGING_S_\S+\.\S+ \S+ 0\r.*){2}/s,
  'the end of an archive for an origin': /RESTORE\.S\.\S+ \S+ 0\r/,
};

scenario('a restore continues if a killed one deletes a stream that it has just found', { nodes: 1 }, async (stage) => {
  const isSnapshot = (_count: number, head: string): boolean => head.includes('STREAM.SNAPSHOT.WORK ');
  assert.ok(await restoreTwice(stage, LAST_REQUESTS['the deletion of a source'], isSnapshot));
});

scenario('a restore continues if a killed one seals a stream just before it', { nodes: 1 }, async (stage) => {
  const isSeal = (_count: number, head: string): boolean => head.startsWith('HPUB $JS.API.STREAM.UPDATE.S ');
  assert.ok(await restoreTwice(stage, LAST_REQUESTS['the seal of an origin'], isSeal));
});

for (const [request, killedAfter] of Object.entries(LAST_REQUESTS)) {
  const options = { nodes: 1, isTestOnly: true, patienceMs: 3_600_000, ...THIRD_TIER };
  scenario(`a restore continues whenever ${request} by a killed one arrives`, options, async (stage) => {
    let next = 1;
    while (await restoreTwice(stage, killedAfter, (count) => count === next)) next++;
    assert.ok(next > 10);
  });
}
