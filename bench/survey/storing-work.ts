/** The survey's work that changes what is stored: publishes, large payloads, mirrors, purges, and short-lived streams. */
import { StoreCompression, type PubAck } from '@nats-io/jetstream';
import { Objm } from '@nats-io/obj';
import { headers } from '@nats-io/transport-node';
import { waitFor } from '../../test/harness/wait-for.ts';
import { times } from '../contest.ts';
import { KIB, MANY_IN_FLIGHT, MIB, ORDER, receive, scattered, STREAM, type Work } from './application.ts';
import { retryingOnce } from './brief-refusals.ts';

export const STORING_WORK: Readonly<Record<string, Work>> = {
  'publish: ids and headers, a subject each': async (application) => {
    await application.addStream();
    return () =>
      times(application.scaled(100_000), MANY_IN_FLIGHT, (number) => {
        const options = { msgID: `id-${number}`, headers: headers() };
        options.headers.set('traceparent', `00-${number}-01`);
        return application.js.publish(`s.order.${number}`, ORDER, options);
      });
  },

  'publish: 8 at once': async (application) => {
    await application.addStream();
    return () => times(application.scaled(20_000), 8, () => application.js.publish('s.0', ORDER));
  },

  'publish: expected sequence of the subject': async (application) => {
    await application.addStream();
    const writeHistory = async (key: number): Promise<void> => {
      const expect = { lastSubjectSequence: 0 };
      const publish = (): Promise<PubAck> => application.js.publish(`s.${key}`, ORDER, { expect });
      for (let left = application.scaled(100); left > 0; left--) {
        expect.lastSubjectSequence = (await retryingOnce(publish)).seq;
      }
    };
    return () => times(MANY_IN_FLIGHT, MANY_IN_FLIGHT, writeHistory);
  },

  'publish: at max_msgs_per_subject': async (application) => {
    await application.addStream({ max_msgs_per_subject: 5 });
    const publish = (number: number): Promise<unknown> => application.js.publish(`s.${scattered(number, 2000)}`, ORDER);
    return () => times(application.scaled(100_000), MANY_IN_FLIGHT, publish);
  },

  'publish: compressed': async (application) => {
    await application.addStream({ compression: StoreCompression.S2 });
    return () => application.fill(application.scaled(100_000));
  },

  'publish and pull: 512 KiB': async (application) => {
    await application.addStream();
    const count = application.scaled(400);
    const payload = Buffer.alloc(512 * KIB, 'large');
    return async () => {
      await times(count, 8, () => application.js.publish('s.0', payload));
      await receive(await application.addConsumer(), count, { batch: 16 });
    };
  },

  'objects: put and get 100 MiB': async (application) => {
    const store = await new Objm(application.js).create('FILES', { replicas: application.replicas });
    const content = Buffer.alloc(10 * MIB, 'file');
    return () =>
      times(application.scaled(10), 1, async (number) => {
        await store.putBlob({ name: `file-${number}` }, content);
        await store.getBlob(`file-${number}`);
      });
  },

  'mirror: catches up': async (application) => {
    const { streams } = application.manager;
    const count = application.scaled(150_000);
    await application.addStream();
    await application.fill(count);
    return async () => {
      await streams.add({ name: 'MIRROR', mirror: { name: STREAM }, num_replicas: application.replicas });
      await waitFor('the mirror', async () => (await streams.info('MIRROR')).state.messages === count);
    };
  },

  'api: purge of one subject': async (application) => {
    await application.addStream();
    await application.fill(100_000, 1000);
    const { streams } = application.manager;
    return () => times(application.scaled(300), 4, (number) => streams.purge(STREAM, { filter: `s.${number}` }));
  },

  'api: create and delete a stream': (application) => () =>
    times(application.scaled(300), 4, async (number) => {
      await application.manager.streams.add({ name: `T${number}`, num_replicas: application.replicas });
      await application.manager.streams.delete(`T${number}`);
    }),
};
