/** Tests that each period which a client can set takes its real time, whatever happens to clocks and leaders meanwhile. */
import assert from 'node:assert/strict';
import { api, fetch, NS_PER_MS, streamInfo } from '../clients/jetstream.ts';
import { createStream, restart, restartLeader, scenario } from '../scenario.ts';
import type { Stage } from '../stage.ts';

const PERIOD_MS = 12_000;
const HOUR_MS = 3_600_000;
/** Clocks drift by a hundredth, a stream's time may run a tenth slow, and messages expire in steps. */
const BOUNDS = { leastMs: 0.97 * PERIOD_MS, mostMs: PERIOD_MS / 0.88 + 800 };
const POLL_MS = 400;

function setClocks({ world }: Stage, offsetMs: number): Promise<void> {
  for (const node of world.nodes) node.setClock(offsetMs);
  return world.sleep(1500);
}

const stepDown = ({ operator }: Stage) => api(operator.admin, 'STREAM.LEADER.STEPDOWN.S');

const EVENTS: Readonly<Record<string, (stage: Stage) => Promise<unknown>>> = {
  'the clocks are set forward': (stage) => setClocks(stage, HOUR_MS),
  'the clocks are set back before a handover': (stage) => setClocks(stage, -HOUR_MS).then(() => stepDown(stage)),
  'the leader crashes': (stage) => restartLeader(stage, 'S'),
  async 'all nodes are off for a while'(stage) {
    for (const node of stage.world.nodes) node.cutPower();
    await stage.world.sleep(3000);
    await restart(stage, stage.world.nodes);
  },
};

for (const [title, event] of Object.entries(EVENTS)) {
  scenario(`ages, ack waits and delays count real time when ${title}`, { nodes: 3 }, async (stage) => {
    const { world, operator } = stage;
    const { admin } = operator;
    const period = PERIOD_MS * NS_PER_MS;
    const publish = (subject: string, headers = {}) => admin.request(subject, 'x', { headers });
    const pull = async (name: string) =>
      (await fetch(world, admin, { consumer: `S.${name}`, batch: 1, expiresMs: 0 }))[0];
    const isDuplicate = async () =>
      (await publish('s.named', { 'Nats-Msg-Id': 'once' }))?.payload.includes('duplicate');
    await stage.addStream('S', { subjects: ['s.*'], allow_msg_ttl: true, duplicate_window: period });
    await stage.addStream('AGING', { max_age: period, duplicate_window: period });
    await stage.addConsumer('S.silent', { filter_subject: 's.job', ack_wait: period });
    await stage.addConsumer('S.refusing', { filter_subject: 's.job' });
    // A stream can tell a step of the clock only from entries that it has seen arrive.
    await Promise.all([publish('s.job'), publish('AGING'), world.sleep(2500)]);
    const startMs = world.nowMs;
    await Promise.all([publish('AGING'), publish('s.brief', { 'Nats-TTL': `${PERIOD_MS}ms` }), pull('silent')]);
    assert.equal(await isDuplicate(), false);
    await admin.request((await pull('refusing'))!.reply, `-NAK {"delay":${period}}`);
    await world.sleep(1000);
    await event(stage);
    await world.sleep(startMs + BOUNDS.leastMs - POLL_MS - world.nowMs);
    assert.equal(await isDuplicate(), true);
    const ends: Record<string, () => Promise<unknown>> = {
      max_age: async () => (await streamInfo(admin, 'AGING'))?.state.messages === 0,
      'the time to live': async () => (await api(admin, 'STREAM.MSG.GET.S', { last_by_subj: 's.brief' })) === undefined,
      ack_wait: () => pull('silent'),
      'the delay of the nak': () => pull('refusing'),
    };
    await Promise.all(
      Object.entries(ends).map(async ([what, hasEnded]) => {
        await world.within(startMs + BOUNDS.mostMs - world.nowMs, `${what} ends`, hasEnded, POLL_MS);
        assert.ok(world.nowMs - startMs >= BOUNDS.leastMs, `${what} has ended early`);
      }),
    );
    // After a step forward, an id may last up to twice its window.
    await world.within(PERIOD_MS, 'the id is forgotten', async () => (await isDuplicate()) === false, POLL_MS);
  });
}

for (const [pauseMs, total] of [
  [3000, 3],
  [PERIOD_MS + 1000, 4],
] as const) {
  scenario(
    `a counter has ${total} if an addition is repeated ${pauseMs} ms after a step of the clock`,
    { nodes: 1 },
    async (stage) => {
      const { world, operator } = stage;
      const add = (id: string) =>
        operator.admin.request('S', '', { headers: { 'Nats-Incr': '+1', 'Nats-Msg-Id': id } });
      await createStream(stage, 'S', { allow_msg_counter: true, duplicate_window: PERIOD_MS * NS_PER_MS });
      await Promise.all([add('a'), world.sleep(2500)]);
      await add('b');
      await Promise.all([setClocks(stage, HOUR_MS), world.sleep(pauseMs)]);
      const [, last] = await Promise.all([add('b'), add('c')]);
      assert.match(last!.payload, new RegExp(`"val":"${total}"`));
    },
  );
}
