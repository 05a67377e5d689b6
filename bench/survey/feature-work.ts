/** The survey's work with a stream's options: limits, expiry, counters, batches, schedules, transforms and sources. */
import { type PubAck, StorageType, type StreamConfig } from '@nats-io/jetstream';
import { Objm } from '@nats-io/obj';
import { createInbox, headers, type MsgHdrs } from '@nats-io/transport-node';
import { randomBytes } from 'node:crypto';
import { waitFor } from '../../test/harness/wait-for.ts';
import { times } from '../contest.ts';
import { KIB, MANY_IN_FLIGHT, MIB, ORDER, receive, scattered, several, STREAM } from './application.ts';
import type { Application, Kind, Work } from './application.ts';
import { retryingOnce } from './brief-refusals.ts';
import { Arrivals } from './flood.ts';

const ATOMIC_BATCH = 10;
const FAST_BATCH = { start: 0, append: 1, commit: 2, ackEvery: 200, maxAhead: 1000 };
/** Without the former names that `Intl` lists, and that the time zone data of some systems lacks. */
const ZONES = Intl.supportedValuesOf('timeZone')
  .filter((zone) => /^(Europe|Africa)\/(?!Asmera|Kiev)/.test(zone))
  .slice(0, 100);

type Headers = Readonly<Record<string, string>>;

function headersOf(fields: Headers): MsgHdrs {
  const all = headers();
  for (const [name, value] of Object.entries(fields)) all.set(name, value);
  return all;
}

/** Publishes `count` orders, each with the subject and headers that `describe` returns. */
function store({ js }: Application, count: number, describe: (number: number) => [string, Headers?]): Promise<void> {
  return times(count, MANY_IN_FLIGHT, (number) => {
    const [subject, fields] = describe(number);
    return retryingOnce(() => js.publish(subject, ORDER, fields && { headers: headersOf(fields) }));
  });
}

function storeAndPull(
  count: number,
  options: {
    readonly config?: Partial<StreamConfig>;
    readonly payload?: Buffer;
    readonly inFlight?: number;
    readonly batch?: number;
  } = {},
): Work {
  const { config, payload = ORDER, inFlight = MANY_IN_FLIGHT, batch = 500 } = options;
  return async (application) => {
    await application.addStream(config);
    const [consumer, scaled] = [await application.addConsumer(), application.scaled(count)];
    return async () => {
      await times(scaled, inFlight, (n) => retryingOnce(() => application.js.publish(`s.${n % 100}`, payload)));
      await receive(consumer, scaled, { batch });
    };
  };
}

function dueIn(delayMs: number, target: string): Headers {
  return { 'Nats-Schedule': `@at ${new Date(Date.now() + delayMs).toISOString()}`, 'Nats-Schedule-Target': target };
}

function addStreams(application: Application, count: number): Promise<void> {
  return times(count, 4, (n) => application.addStream({ name: `T${n}`, subjects: [`s.${n}`] }));
}

function untilLastSeq({ manager }: Application, seq: number): Promise<unknown> {
  return waitFor('the schedules', async () => (await manager.streams.info(STREAM)).state.last_seq >= seq);
}

export const FEATURE_WORK: Readonly<Record<string, Kind>> = {
  'publish and pull: 128 KiB': storeAndPull(1600, { payload: randomBytes(128 * KIB), inFlight: 16, batch: 64 }),
  'publish and pull: 8 MiB': {
    needs: { config: 'max_payload: 8MB' },
    work: storeAndPull(30, { payload: randomBytes(8 * MIB), inFlight: 2, batch: 2 }),
  },
  'publish and pull: in memory': storeAndPull(60_000, { config: { storage: StorageType.Memory } }),
  'publish and pull: over TLS': { needs: { offersTls: true, way: 'tls' }, work: storeAndPull(40_000) },
  'publish and pull: encrypted': {
    needs: { jetstream: 'key: "a key that is long enough for a store"' },
    work: storeAndPull(50_000),
  },

  'publish: a TTL each, until they expire': async (application) => {
    await application.addStream({ allow_msg_ttl: true });
    return async () => {
      await store(application, application.scaled(30_000), (n) => [`s.${n}`, { 'Nats-TTL': `${1 + (n % 2)}s` }]);
      await application.untilStored(0);
    };
  },

  'publish: at max_bytes, a subject each': async (application) => {
    await application.addStream({ max_bytes: application.scaled(5_000_000) });
    return () => application.fill(application.scaled(60_000), Infinity);
  },

  'publish: counters': async (application) => {
    await application.addStream({ allow_msg_counter: true, max_msgs_per_subject: 1 });
    const add = (n: number): Promise<PubAck> =>
      application.js.publish(`s.${n % 1000}`, '', { headers: headersOf({ 'Nats-Incr': '+1' }) });
    return () => times(application.scaled(30_000), MANY_IN_FLIGHT, (n) => retryingOnce(() => add(n)));
  },

  'publish: atomic batches of 10': async (application) => {
    await application.addStream({ allow_atomic: true });
    return () =>
      times(application.scaled(1500), 10, async () => {
        const batch = await application.js.startBatch('s.0', ORDER);
        for (let added = 2; added < ATOMIC_BATCH; added++) batch.add('s.0', ORDER);
        await batch.commit('s.0', ORDER);
      });
  },

  'publish: a fast batch': async (application) => {
    await application.addStream({ allow_batched: true });
    const { start, append, commit, ackEvery, maxAhead } = FAST_BATCH;
    const [count, inbox] = [application.scaled(100_000), createInbox()];
    const answers = application.connection.subscribe(`${inbox}.>`)[Symbol.asyncIterator]();
    return async () => {
      for (let seq = 1, stored = 0; seq <= count; seq++) {
        const operation = seq === 1 ? start : seq === count ? commit : append;
        application.connection.publish('s.0', ORDER, { reply: `${inbox}.${ackEvery}.fail.${seq}.${operation}.$FI` });
        while (seq - stored > maxAhead) {
          const answer = await answers.next();
          stored = answer.done === true ? count : answer.value.json<{ seq: number }>().seq;
        }
      }
      await application.untilStored(count);
    };
  },

  'publish: transformed and republished': async (application) => {
    await application.addStream({
      subject_transform: { src: 's.*', dest: 's.{{partition(8,1)}}.{{wildcard(1)}}' },
      republish: { src: 's.>', dest: 't.>' },
    });
    const [arrivals, count] = [await Arrivals.at(await application.connect(), 't.>'), application.scaled(50_000)];
    return () => Promise.all([application.fill(count, 1000), arrivals.reach(count)]);
  },

  'publish: every fifth a rollup': async (application) => {
    await application.addStream({ allow_rollup_hdrs: true });
    const rollup = { 'Nats-Rollup': 'sub' };
    return () =>
      store(application, application.scaled(20_000), (n) =>
        n % 5 > 0 ? [`s.${n % 1001}`] : [`s.${n % 1001}`, rollup],
      );
  },

  'publish: over 300 streams': async (application) => {
    await addStreams(application, 300);
    return () => application.fill(application.scaled(30_000), 300);
  },

  'sources: 100 into one': async (application) => {
    const count = application.scaled(20_000);
    await addStreams(application, 100);
    await application.addStream({ subjects: [], sources: several(100, (n) => ({ name: `T${n}` })) });
    // Each source has begun once its first message is there.
    await application.fill(100, 100);
    await application.untilStored(100);
    return async () => {
      await application.fill(count, 100);
      await application.untilStored(100 + count);
    };
  },

  'schedules: 10,000 fire': async (application) => {
    const count = application.scaled(10_000);
    await application.addStream({ allow_msg_schedules: true });
    return async () => {
      await store(application, count, (n) => [`s.plan.${n}`, dueIn(1000, `s.due.${n % 10}`)]);
      await untilLastSeq(application, 2 * count);
    };
  },

  'schedules: daily, in 100 time zones': async (application) => {
    const count = application.scaled(10_000);
    await application.addStream({ allow_msg_schedules: true });
    const daily = (n: number): Headers => ({
      'Nats-Schedule': `0 ${n % 60} 9 * * *`,
      'Nats-Schedule-Time-Zone': ZONES[scattered(n, ZONES.length)]!,
      'Nats-Schedule-Target': 's.due',
    });
    return async () => {
      await store(application, count, (n) => [`s.plan.${n}`, daily(n)]);
      // This one fires once the others are planned.
      await store(application, 1, () => ['s.plan.last', dueIn(0, 's.last')]);
      await untilLastSeq(application, count + 2);
    };
  },

  'kv: get, then compare and set': async (application) => {
    const bucket = await application.addBucket(20);
    const update = async (key: string): Promise<unknown> =>
      bucket.update(key, ORDER, (await bucket.get(key))!.revision);
    return () => times(20, 20, (key) => times(application.scaled(500), 1, () => update(`k.${key}`)));
  },

  'kv: put, delete and purge': async (application) => {
    const bucket = await application.addBucket(0, 5);
    return () =>
      times(application.scaled(6000), 50, async (number) => {
        await bucket.put(`k.${number}`, ORDER);
        await bucket.delete(`k.${number}`);
        await bucket.purge(`k.${number}`);
      });
  },

  'objects: 600 small ones, put, get and delete': async (application) => {
    const files = await new Objm(application.js).create('FILES', { replicas: application.replicas });
    const [count, content] = [application.scaled(600), randomBytes(4 * KIB)];
    return async () => {
      await times(count, 10, (n) => files.putBlob({ name: `file-${n}` }, content));
      await times(count, 10, (n) => files.getBlob(`file-${n}`));
      await files.list();
      await times(count, 10, (n) => files.delete(`file-${n}`));
    };
  },
};
