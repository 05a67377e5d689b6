/**
 * Random users of a hub, a site and an auth callout, against the model of what each may do to streams, jobs and
 * sessions. `SEEDS=300 npm test -- permissions/` runs more.
 */
import { Author } from '../../../src/mqtt/publish/author.ts';
import { Sessions } from '../../../src/mqtt/sessions/sessions.ts';
import { MessagePath } from '../../../src/router/message-path.ts';
import { test } from '../../harness/computing-test.ts';
import { searchSeeds, seedsUpTo, THIRD_TIER } from '../../harness/seeds.ts';
import { faulty, type Faulty, sound, withFaulty } from '../../sim/faulty.ts';
import { assertNoViolation } from '../../sim/scenario.ts';
import { TOKEN } from './effects/cast.ts';
import { runEffectTrial } from './effects/trial.ts';

const SEEDS = 3;
const MOST_PLANTED_SEEDS = 100;

for (const seed of seedsUpTo(SEEDS)) {
  test(`seed ${seed}: no user has an effect beyond its permissions, or costs another one a message`, async () => {
    assertNoViolation(await runEffectTrial(seed));
  });
}

const deliver = sound(MessagePath, 'deliver');
const open = sound(Sessions, 'open');
const absent = Author.absent.bind(Author);

const PLANTED: Record<string, { readonly change: Faulty; readonly symptom: RegExp }> = {
  "the server's answers reach its own services": {
    change: faulty(MessagePath, {
      deliver(source, ...rest) {
        source.reach = { ...source.reach, services: true };
        return deliver.call(this, source, ...rest);
      },
    }),
    symptom: /has (deleted|acknowledged|removed) .* without permission/,
  },
  'a denied delivery counts as an attempt': {
    change: faulty(MessagePath, { denied: () => undefined }),
    symptom: /was used up/,
  },
  "a hub takes a site's user for one that it has removed": {
    change: faulty(
      { prototype: Author },
      { absent: (context, account, login) => absent(context, account, { ...login, site: undefined }) },
    ),
    symptom: /the will of site-\w+ is dropped/,
  },
  'users of the same name are taken for one': {
    change: faulty(Sessions, {
      open(arrival, isCleanStart, client) {
        const rights = arrival.user === TOKEN ? { ...client.rights, permissions: undefined } : client.rights;
        return open.call(this, arrival, isCleanStart, { rights, takes: (record) => client.takes(record) });
      },
    }),
    symptom: /callout-\w+ has cost callout-\w+ the messages/,
  },
};

for (const [bug, { change, symptom }] of Object.entries(PLANTED)) {
  test(`the trials find that ${bug}`, THIRD_TIER, () =>
    withFaulty(change, async () => {
      await searchSeeds(MOST_PLANTED_SEEDS, async (seed) =>
        (await runEffectTrial(seed)).violations.some((violation) => symptom.test(violation)),
      );
    }),
  );
}
