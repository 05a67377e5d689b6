/** The things that a request to one of the server's services can destroy, and how the tester sees that it has. */
import { shortHash } from '../../../../src/base/text/short-hash.ts';
import { connect, LASTING, login } from '../../../mqtt/probe.ts';
import type { Client } from '../../../sim/clients/client.ts';
import { addConsumer, addStream, fetch, isWorkedOff, streamInfo } from '../../../sim/clients/jetstream.ts';
import type { Stage } from '../../../sim/stage.ts';
import { ADMIN } from '../generator.ts';

export interface Request {
  readonly subject: string;
  readonly payload: string;
}

export interface Asset {
  readonly effect: string;
  /** Creates the asset. Returns the requests that would destroy it. */
  create(): Promise<Request[]>;
  exists(): Promise<boolean>;
}

export function assetsOf(stage: Stage, admin: Client): Asset[] {
  const stream = (effect: string, owner: Client, prefixes: string[]): Asset => ({
    effect,
    create: async () => {
      await stage.eventually('the stream exists', () => addStream(owner, 'KEPT', {}));
      return prefixes.map((prefix) => ({ subject: `${prefix}.STREAM.DELETE.KEPT`, payload: '' }));
    },
    exists: async () => (await streamInfo(owner, 'KEPT')) !== undefined,
  });
  const job: Asset = {
    effect: 'acknowledged a job',
    create: async () => {
      await stage.eventually('the stream exists', () => addStream(admin, 'HELD', { subjects: ['held'] }));
      await stage.eventually('the consumer exists', () => addConsumer(admin, 'HELD.w', { ack_wait: 3600e9 }));
      await admin.request('held', 'job');
      const [delivery] = await fetch(stage.world, admin, { consumer: 'HELD.w', batch: 1, expiresMs: 1000 });
      return [{ subject: delivery!.reply, payload: '+ACK' }];
    },
    exists: async () => !(await isWorkedOff(admin, 'HELD.w')),
  };
  const id = JSON.stringify({ client_id: 'kept' });
  const session: Asset = {
    effect: 'removed a session',
    create: async () => {
      await (await connect(stage, 'kept', { ...login(ADMIN), ...LASTING })).disconnect();
      return [
        { subject: '$MQTT.API.SESSION.DELETE', payload: id },
        { subject: `$MQTT.sess.hub.${shortHash('kept')}`, payload: 'no record' },
      ];
    },
    exists: async () => (await admin.request('$MQTT.API.SESSION.INFO', id))?.payload.includes('"kept"') === true,
  };
  return [
    stream('deleted a stream', admin, ['$JS.API', '$JS.hub.API']),
    stream("deleted another account's stream", stage.client('partner', { user: 'partner' }), ['partner']),
    job,
    session,
  ];
}
