/** The survey's work with many consumers, pulls or connections, and that of operators who look at them. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type JsMsg, RetentionPolicy } from '@nats-io/jetstream';
import { type Msg, nanos, nuid } from '@nats-io/transport-node';
import { MILLRACE } from '../../test/harness/server-process.ts';
import { times } from '../contest.ts';
import {
  CONSUMER,
  event,
  MANY_IN_FLIGHT,
  ORDER,
  PATIENCE,
  receive,
  scattered,
  several,
  STREAM,
} from './application.ts';
import type { Application, Kind } from './application.ts';
import { Arrivals, spread } from './flood.ts';

const CROWD = 1000;
const NEXT = `$JS.API.CONSUMER.MSG.NEXT.${STREAM}`;
const LONG_PULL = JSON.stringify({ batch: 1, expires: nanos(60_000), idle_heartbeat: nanos(15_000) });
const EMPTY_POLLS = [{ no_wait: true }, { expires: nanos(20) }].map((form) => JSON.stringify({ batch: 10, ...form }));

function command({ servers }: Application, ...words: (string | number)[]): Promise<unknown> {
  const all = [...words.map(String), '--server', servers.first.url, '--timeout', '30s'];
  return promisify(execFile)(MILLRACE, all, { maxBuffer: Infinity });
}

export const CROWD_WORK: Readonly<Record<string, Kind>> = {
  'consumers: 1,000 that push': async (application) => {
    const [reader, arrivals] = [await application.connect(), new Arrivals()];
    const callback = (_: unknown, message: Msg): void => {
      message.respond('+ACK');
      arrivals.callback();
    };
    several(CROWD, (n) => reader.subscribe(`push.${n}`, { callback }));
    await spread([reader]);
    await application.addStream();
    await times(CROWD, 10, (n) =>
      application.manager.consumers.add(STREAM, {
        durable_name: `c${n}`,
        deliver_subject: `push.${n}`,
        ack_policy: 'explicit',
      }),
    );
    return () =>
      times(application.scaled(30), 1, async (number) => {
        await application.fill(1);
        await arrivals.reach((number + 1) * CROWD);
      });
  },

  'consumers: 1,000 pulls wait at one': async (application) => {
    await application.addStream();
    await application.addConsumer({ max_waiting: 2 * CROWD });
    const [reader, arrivals, count] = [await application.connect(), new Arrivals(), application.scaled(15_000)];
    several(CROWD, (n) => {
      const pull = (): void => {
        reader.publish(`${NEXT}.${CONSUMER}`, LONG_PULL, { reply: `pull.${n}` });
      };
      const callback = (_: unknown, message: Msg): void => {
        // A heartbeat has no reply subject.
        if (!message.respond('+ACK')) return;
        pull();
        arrivals.callback();
      };
      reader.subscribe(`pull.${n}`, { callback });
      pull();
    });
    await spread([reader]);
    return () => Promise.all([times(count, 20, () => application.js.publish('s.0', ORDER)), arrivals.reach(count)]);
  },

  'consumers: polls that find nothing': async (application) => {
    await application.addStream();
    await times(200, 10, (n) => application.addConsumer({ durable_name: `c${n}` }));
    const poll = (consumer: number, number: number): Promise<unknown> =>
      application.connection.request(`${NEXT}.c${consumer}`, EMPTY_POLLS[number % 2], PATIENCE);
    return () => times(200, 200, (consumer) => times(application.scaled(100), 1, (number) => poll(consumer, number)));
  },

  'consumers: 50,000 pending, acks in any order': async (application) => {
    const count = application.scaled(50_000);
    await application.addStream({ retention: RetentionPolicy.Workqueue });
    await application.fill(count);
    const consumer = await application.addConsumer({ max_ack_pending: 2 * count, ack_wait: nanos(300_000) });
    return async () => {
      const jobs: JsMsg[] = [];
      await receive(consumer, count, { answer: (job) => void jobs.push(job) });
      for (let number = 0; number < count; number++) jobs[scattered(number, count)]!.working();
      await times(count, MANY_IN_FLIGHT, (number) => jobs[scattered(number, count)]!.ackAck(PATIENCE));
    };
  },

  'api: list 1,000 consumers and 30,000 subjects': async (application) => {
    const { consumers, streams } = application.manager;
    await application.addStream();
    await times(30_000, MANY_IN_FLIGHT, (n) => application.js.publish(`s.${n % CROWD}.${n}`, ORDER));
    await times(CROWD, 10, (n) => application.addConsumer({ durable_name: `c${n}`, filter_subject: `s.${n}.>` }));
    return () =>
      times(application.scaled(10), 1, async () => {
        await Array.fromAsync(consumers.list(STREAM));
        await streams.info(STREAM, { subjects_filter: '>' });
      });
  },

  'monitoring: /connz and /varz, 2,000 clients': async (application) => {
    await times(2000, 20, async (client) => {
      const connection = await application.connect();
      several(10, (n) => connection.subscribe(`u.${client}.${n}`));
      await connection.flush();
    });
    const { first } = application.servers;
    return async () => {
      await times(application.scaled(20), 1, () => first.document('/connz?subs=1&limit=5000'));
      await times(application.scaled(100), 1, () => first.document('/varz'));
    };
  },

  'command line: backup and restore': async (application) => {
    const folder = join(application.servers.directory, nuid.next());
    await application.addStream();
    await times(application.scaled(100_000), MANY_IN_FLIGHT, (n) => application.js.publish(`s.${n % 1000}`, event(n)));
    return async () => {
      await command(application, 'stream', 'backup', STREAM, folder);
      await application.manager.streams.delete(STREAM);
      await command(application, 'stream', 'restore', folder);
    };
  },

  'command line: publish and view': async (application) => {
    const count = application.scaled(5000);
    await application.addStream();
    return async () => {
      await command(application, 'pub', 's.{{Count}}', ORDER.toString(), '--count', count, '--jetstream', '--quiet');
      await command(application, 'stream', 'view', STREAM, count);
    };
  },
};
