/**
 * Random users, permissions and reloads on every kind of connection, against the model of who may cause and read what.
 * `SEEDS=300 npm test -- permissions/` runs more.
 */
import assert from 'node:assert/strict';
import { ListenerAuthenticator } from '../../../src/auth/login/listener-authenticator.ts';
import { storedMessageOf } from '../../../src/mqtt/message-layout.ts';
import type { Author } from '../../../src/mqtt/publish/author.ts';
import { Dispatch } from '../../../src/mqtt/publish/dispatch.ts';
import { ResponseRoutes } from '../../../src/mqtt/publish/response-routes.ts';
import type { Deliveries } from '../../../src/mqtt/client/deliveries.ts';
import { Share } from '../../../src/mqtt/sessions/share.ts';
import { PublishGate } from '../../../src/router/publish-gate.ts';
import type { Filter } from '../../../src/mqtt/core/index.ts';
import { test } from '../../harness/computing-test.ts';
import { searchSeeds, seedsUpTo, THIRD_TIER } from '../../harness/seeds.ts';
import { faulty, type Faulty, sound, withFaulty } from '../../sim/faulty.ts';
import { assertNoViolation } from '../../sim/scenario.ts';
import { ADMIN } from './generator.ts';
import { runTrial } from './trial.ts';

const SEEDS = 6;
const MOST_PLANTED_SEEDS = 100;

for (const seed of seedsUpTo(SEEDS)) {
  test(`seed ${seed}: exactly the permitted messages reach exactly the permitted readers`, async () => {
    const { history, arrivals, refusals } = await runTrial(seed);
    assertNoViolation(history);
    assert.ok(arrivals > 0 && refusals > 0);
  });
}

const publishOnce = sound(Dispatch, 'publishOnce');
const replyFor = sound(ResponseRoutes, 'replyFor');
const permit = sound(PublishGate, 'permit');
const deliver = sound(Share, 'deliver');

const PLANTED: Record<string, { readonly change: Faulty; readonly symptom: RegExp }> = {
  'the subject of a held message is trimmed after its check': {
    change: faulty(Dispatch, {
      publishOnce(message, ...rest) {
        const subject = message.subject.replace(/^[^!-~]+|[^!-~]+$/g, '') as typeof message.subject;
        return publishOnce.call(this, { ...message, subject }, ...rest);
      },
    }),
    symptom: /arrives on another subject/,
  },
  'any response topic is allowed': {
    change: faulty(ResponseRoutes, {
      replyFor(properties) {
        const admin = { gate: { allows: () => true }, login: { user: ADMIN } };
        return replyFor.call(this, properties, admin as unknown as Author);
      },
    }),
    symptom: /answer-\d+ arrives on .* without permission/,
  },
  "a device's trace is not checked": {
    change: faulty(PublishGate, {
      permit(message, _headers, ground) {
        return permit.call(this, message, Buffer.alloc(0), ground) as never;
      },
    }),
    symptom: /(trace|-\d+) arrives on .* without permission/,
  },
  'a will is checked only at CONNECT': {
    change: faulty(ListenerAuthenticator, {
      rightsOf: (account, { user }) => ({ account, user, isSystemAccount: false }),
    }),
    symptom: /will-\d+ arrives on .* without permission/,
  },
  'a member of a shared subscription acknowledges what it may not read': {
    change: faulty(Share, {
      deliver(chosen, given) {
        const { member, filter } = chosen as unknown as { member: Deliveries; filter: Filter };
        if (member.mayReceive(filter, storedMessageOf(given).subject)) return deliver.call(this, chosen, given);
        member.ackShared(given.replyBuffer.toString('latin1', given.replyStart, given.replyEnd));
        return true;
      },
    }),
    symptom: /share1\S+ misses/,
  },
};

for (const [bug, { change, symptom }] of Object.entries(PLANTED)) {
  test(`the trials find that ${bug}`, THIRD_TIER, () =>
    withFaulty(change, async () => {
      await searchSeeds(MOST_PLANTED_SEEDS, async (seed) =>
        (await runTrial(seed)).history.violations.some((violation) => symptom.test(violation)),
      );
    }),
  );
}
