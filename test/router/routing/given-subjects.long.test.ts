/**
 * Lists every place where the server publishes on a subject that a sender has named, and uses each across a border
 * between accounts. The random topologies hold answers and traces to the same rule (`answeredIn` in model.ts).
 */
import assert from 'node:assert/strict';
import type { Client } from '../../sim/clients/client.ts';
import { createStream, scenario } from '../../sim/scenario.ts';

/** The account APP shares subjects with FAR in every way, and the user `far` names the subjects. */
const ACCOUNTS = {
  accounts: `FAR { jetstream: enabled, users: [{ user: far, password: secret }]
    exports: [{ stream: "feed.>" }, { service: "$JS.API.CONSUMER.>", response_type: stream }, { service: "$JS.FC.>" },
      { service: "called.>" }]
    imports: [
      { stream: { account: APP, subject: "shared.>" } }
      { service: { account: APP, subject: "$JS.API.>" }, to: "APP.API.>" }
      { service: { account: APP, subject: "in.>" } }
    ]
  }`,
  app: `exports: [{ service: "$JS.API.>", response_type: stream }, { service: "in.>", allow_trace: true },
      { stream: "shared.>" }]
    imports: [
      { service: { account: FAR, subject: "called.>" } }
      { stream: { account: FAR, subject: "feed.>" }, allow_trace: true }
      { service: { account: FAR, subject: "$JS.API.CONSUMER.>" }, to: "FAR.API.CONSUMER.>" }
      { service: { account: FAR, subject: "$JS.FC.>" } }
    ]`,
};

interface Place {
  readonly what: string;
  /** Whether the sender gets an answer on the subject, in its own account. */
  readonly comesBack: boolean;
  /** The subject's first token. Default: one that neither account imports. */
  readonly below?: string;
  /** `copies`: the subject on which a source of APP gets its messages from FAR. */
  readonly name: (far: Client, subject: string, copies: string) => void;
}

const request =
  (to: string, payload = ''): Place['name'] =>
  (far, reply) => {
    far.publish(to, payload, { reply });
  };
const withHeader =
  (header: string, to?: string): Place['name'] =>
  (far, subject, copies) => {
    far.publish(to ?? copies, '', { headers: { [header]: subject } });
  };

const PLACES: readonly Place[] = [
  { what: 'a PubAck through a stream import', comesBack: false, name: request('feed.stored') },
  { what: 'a PubAck that returns as a stream', comesBack: true, below: 'shared', name: request('feed.stored') },
  { what: 'a PubAck that returns as a service', comesBack: true, below: 'called', name: request('feed.stored') },
  { what: 'a PubAck through a service import', comesBack: true, name: request('in.stored') },
  { what: 'an answer of the API', comesBack: true, name: request('APP.API.STREAM.INFO.OWN') },
  { what: 'an error of the API', comesBack: true, name: request('APP.API.STREAM.INFO.MISSING') },
  { what: 'a direct get', comesBack: true, name: request('APP.API.DIRECT.GET.OWN', '{"seq":1}') },
  { what: 'a pulled message', comesBack: true, name: request('APP.API.CONSUMER.MSG.NEXT.OWN.pull') },
  { what: 'the status of a pull', comesBack: true, name: request('APP.API.CONSUMER.MSG.NEXT.OWN.pull', '{"batch":') },
  { what: 'no responders', comesBack: true, name: request('in.unheard') },
  { what: 'a trace through a stream import', comesBack: true, name: withHeader('Nats-Trace-Dest', 'feed.stored') },
  { what: 'a trace through a service import', comesBack: true, name: withHeader('Nats-Trace-Dest', 'in.stored') },
  { what: "a heartbeat's stalled flow control", comesBack: false, name: withHeader('Nats-Consumer-Stalled') },
  {
    what: 'a request for flow control',
    comesBack: false,
    name: (far, reply, copies) => {
      far.publish(copies, '', { reply });
    },
  },
];

for (const nodes of [1, 3]) {
  scenario(`on ${nodes} nodes, no account names a subject in another one`, { nodes, ...ACCOUNTS }, async (stage) => {
    const { world, operator } = stage;
    const far = stage.client('far', { user: 'far' });
    await createStream(stage, 'FEED', {}, far);
    await createStream(stage, 'OWN', { subjects: ['feed.stored', 'in.stored'], allow_direct: true });
    await stage.addConsumer('OWN.pull', {});
    let copies: string | undefined;
    far.subscribe('$JS.API.CONSUMER.CREATE.FEED', ({ payload }) => {
      copies = (JSON.parse(payload) as { config: { deliver_subject: string } }).config.deliver_subject;
    });
    const source = { name: 'FEED', external: { api: 'FAR.API', deliver: 'feed.copies' } };
    await createStream(stage, 'COPY', { sources: [source] });

    for (const [at, { what, comesBack, below = 'named', name }] of PLACES.entries()) {
      const inbox = await world.within(60_000, 'the source has a consumer', () => copies);
      const seen = { strayed: false, returned: false };
      operator.admin.subscribe(`${below}.${at}`, () => (seen.strayed = true));
      far.subscribe(`${below}.${at}`, () => (seen.returned = true));
      await world.sleep(300);
      name(far, `${below}.${at}`, inbox);
      await world.sleep(300);
      assert.deepEqual({ what, ...seen }, { what, strayed: false, returned: comesBack });
      if (world.nodes.some(({ logged }) => logged.delete('origin.misbehaved'))) copies = undefined;
    }
  });
}
