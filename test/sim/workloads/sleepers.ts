/**
 * An MQTT workload with sessions that are mostly absent, and queues of a few messages. A sleeper that returns gets the
 * newest message. An operator lists the sessions, publishes through the API, and
 * deletes the last session. Other clients break the protocol, and speak Sparkplug.
 */
import { REQUEST_MS } from '../clients/client.ts';
import { ATTEMPT_MS } from '../clients/jetstream.ts';
import { Device } from '../clients/device.ts';
import { MqttWire } from '../clients/mqtt-wire.ts';
import type { Stage, Workload } from '../stage.ts';
import { addBrokerStreams } from './devices.ts';

export const SLEEPER_SETTINGS = 'max_queued_messages: 4, max_queued_bytes: 20KB';

/** Packets that end a connection: a second CONNECT, a wildcard in a topic, QoS 3, and a length without an end. */
const BAD_PACKETS = ['100c00044d515454040200000000', '3003000123', '36050001610001', '30ffffffff01'];
/** A Sparkplug payload with a time and a metric. */
const SPARKPLUG_PAYLOAD = Buffer.from('0801120201021801', 'hex');

export const sleepers: Workload = async (stage) => {
  const { world, random, history } = stage;
  await addBrokerStreams(stage);
  const latest = new Map<string, number>();
  const all = (['alarm', '$share/night/alarm'] as const).map((topic, at) => {
    const name = `sleeper${at}`;
    const receive = ({ payload }: { payload: Buffer | string }): void => {
      latest.set(name, Math.max(latest.get(name) ?? 0, parseInt(payload.toString())));
    };
    return new Device(world, name, { version: random.pick([4, 5]), filters: [{ topic, qos: 1 }], receive });
  });
  await stage.eventually('the sleepers have subscribed', () => all.every(({ isSubscribed }) => isSubscribed));
  const warden = stage.client('warden');
  const call = async (subject: string, body: string): Promise<Record<string, unknown> | undefined> => {
    // After a change of leader, the broker may wait for `js_api_timeout` before it reads the sessions again.
    const timeoutMs = subject.startsWith('API.') ? REQUEST_MS : ATTEMPT_MS;
    const answer = await warden.request(`$MQTT.${subject}`, body, { timeoutMs });
    const parsed = answer?.status === 0 ? (JSON.parse(answer.payload) as Record<string, unknown>) : undefined;
    return parsed?.['error'] === undefined ? parsed : undefined;
  };
  let alarms = 0;
  const ring = () => call('pub.alarm', `${++alarms} ${'x'.repeat(random.pick([0, 0, 8000]))}`);
  const listed = async (): Promise<unknown> => (await call('API.SESSION.LIST', '{"prefix":"sleeper"}'))?.['total'];
  const loads = [
    stage.repeat('ringing', 150, ring),
    stage.repeat('sleeping', 1500, async () => {
      const { name } = random.pick(all);
      random.pick(all).reconnect(4000 * random.next());
      const [total, info] = [await listed(), await call('API.SESSION.INFO', JSON.stringify({ client_id: name }))];
      history.check((total ?? all.length) === all.length, () => `${String(total)} sleepers are listed`);
      history.check((info?.['client_id'] ?? name) === name, () => `the session of ${name} is ${JSON.stringify(info)}`);
    }),
    stage.repeat('misbehaving', 800, () => misbehave(stage)),
  ];
  return async () => {
    for (const isOver of loads) await isOver();
    await stage.eventually('the last alarm is stored', ring);
    await stage.eventually('the sleepers get the last alarm', () =>
      all.every(({ name }) => latest.get(name) === alarms),
    );
    all[1]!.stop();
    await stage.eventually('a session is deleted', async () => {
      await call('API.SESSION.DELETE', JSON.stringify({ client_id: all[1]!.name }));
      return (await listed()) === 1;
    });
    history.count('sleepers woken');
  };
};

async function misbehave({ world, random, history }: Stage): Promise<void> {
  const place = { node: random.pick(world.nodes), name: 'rascal', version: 4 } as const;
  const wire = new MqttWire(world, place, { packet: () => undefined, ended: () => undefined });
  const will = { topic: 'spBv1.0/plant/NDEATH/edge', payload: SPARKPLUG_PAYLOAD, qos: 1 } as const;
  const password = Buffer.from(random.pick(['secret', 'secret', 'secret', 'wrong']));
  wire.send(wire.connectPacket({ clientId: 'rascal', will, password }));
  const flags = { qos: 0, dup: false, retain: false } as const;
  wire.send({ cmd: 'publish', topic: 'spBv1.0/plant/NBIRTH/edge', payload: SPARKPLUG_PAYLOAD, ...flags });
  wire.send({
    cmd: 'subscribe',
    messageId: 1,
    subscriptions: [
      { topic: '$share/rascals/alarm', qos: 1 },
      { topic: '$sparkplug/#', qos: 0 },
    ],
  });
  await world.sleep(200);
  if (random.chance(0.5)) wire.send({ cmd: 'unsubscribe', messageId: 2, unsubscriptions: ['$share/rascals/alarm'] });
  for (const byte of Buffer.from(random.pick(BAD_PACKETS), 'hex')) wire.write(Buffer.of(byte));
  await world.sleep(200);
  if (!wire.isOpen) history.count('rascals thrown out');
  wire.close();
}
