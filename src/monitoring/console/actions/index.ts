/**
 * The table of the actions that a logged-in user of the console can take, such as reading messages or purging a stream.
 * Most become requests to the JetStream API, with the user's permissions.
 */
import { isValidSubject } from '../../../base/matching/subjects.ts';
import { object, sequence, text } from '../../request-fields.ts';
import type { Gathering } from '../gathering.ts';
import type { Answers } from '../../../console/shapes.ts';
import type { UserSession } from '../user-session.ts';
import { viewRequest } from '../view-request.ts';
import { findDeadLetterStreams, readDeadLetters, redrive } from './dead-letters.ts';
import { name, type ActionInput } from './input.ts';
import { retryJob, terminateJob } from './jobs.ts';
import { deleteMqttSession, listMqttSessions, readMqttSession } from './mqtt-sessions.ts';
import { publish, putKey } from './publishing.ts';
import { readKeys, readLatestMessages, readMessages, readPayloads, readSubjects } from './reading.ts';

export { withoutContent, type ActionInput } from './input.ts';

const MAX_PAUSE_MINUTES = 7 * 24 * 60;

interface ActionContext {
  readonly gathering: Gathering;
  readonly maxPayloadBytes: number;
}

type Run = (session: UserSession, input: ActionInput, context: ActionContext) => Promise<object>;

interface Action {
  /** Whether the action changes something. The configuration must allow that. */
  readonly changes: boolean;
  /** Whether the action concerns a stream, whose account the input names. */
  readonly isInAccount: boolean;
  readonly run: Run;
}

const reading = (run: Run): Action => ({ changes: false, isInAccount: true, run });
const changing = (run: Run): Action => ({ changes: true, isInAccount: true, run });

export const ACTIONS: Readonly<Record<string, Action>> = {
  login: {
    changes: false,
    isInAccount: false,
    run: (session) => Promise.resolve({ account: session.identity.account }),
  },
  messages: reading(readMessages),
  latestMessages: reading(readLatestMessages),
  payloads: reading(readPayloads),
  keys: reading(readKeys),
  subjects: reading(readSubjects),
  blockedKeys: reading(readBlockedKeys),
  deadLetterStreams: reading(findDeadLetterStreams),
  deadLetters: reading(readDeadLetters),
  redrive: changing(redrive),
  publish: changing(publish),
  putKey: changing(putKey),
  saveStream: changing(saveStream),
  saveConsumer: changing(saveConsumer),
  deleteStream: changing((session, input) => session.ask(`STREAM.DELETE.${name(input, 'stream')}`)),
  deleteConsumer: changing((session, input) =>
    session.ask(`CONSUMER.DELETE.${name(input, 'stream')}.${name(input, 'consumer')}`),
  ),
  retryJob: changing(retryJob),
  terminateJob: changing(terminateJob),
  deleteMessage: changing((session, input) =>
    session.ask(`STREAM.MSG.DELETE.${name(input, 'stream')}`, { seq: sequence(input, 'seq') }),
  ),
  purgeStream: changing(purgeStream),
  stepDownStream: changing((session, input) => session.ask(`STREAM.LEADER.STEPDOWN.${name(input, 'stream')}`)),
  stepDownMeta: { changes: true, isInAccount: false, run: (session) => session.ask('META.LEADER.STEPDOWN') },
  pauseConsumer: changing(pauseConsumer),
  resetConsumer: changing(resetConsumer),
  mqttSessions: reading(listMqttSessions),
  mqttSession: reading(readMqttSession),
  deleteMqttSession: changing(deleteMqttSession),
} satisfies Record<keyof Answers, Action>;

/** The API has no request for the keys, so the permission to read the stream's messages decides. */
async function readBlockedKeys(
  session: UserSession,
  input: ActionInput,
  { gathering }: ActionContext,
): Promise<object> {
  const { account } = session.identity;
  const [stream, consumer] = [name(input, 'stream'), name(input, 'consumer')];
  session.checkMayAsk(`STREAM.MSG.GET.${stream}`);
  const parameters = new URLSearchParams({ account, stream, consumer, sort: 'waiting' });
  return { keys: (await gathering.view(viewRequest('blockedKeys', (key) => parameters.get(key))!)).rows };
}

function saveStream(session: UserSession, input: ActionInput): Promise<object> {
  const stream = name(input, 'stream');
  return session.ask(`STREAM.${input['isNew'] === true ? 'CREATE' : 'UPDATE'}.${stream}`, object(input, 'config'));
}

function saveConsumer(session: UserSession, input: ActionInput): Promise<object> {
  const [stream, consumer, config] = [name(input, 'stream'), name(input, 'consumer'), object(input, 'config')];
  // Client libraries put a single filter into the subject, and permissions may rely on that.
  const filter = text(config, 'filter_subject');
  const operation = `CONSUMER.CREATE.${stream}.${consumer}${isValidSubject(filter) ? `.${filter}` : ''}`;
  return session.ask(operation, { stream_name: stream, config, action: input['isNew'] === true ? 'create' : 'update' });
}

function purgeStream(session: UserSession, input: ActionInput): Promise<object> {
  const filter = text(input, 'subject');
  return session.ask(`STREAM.PURGE.${name(input, 'stream')}`, filter === '' ? {} : { filter });
}

function pauseConsumer(session: UserSession, input: ActionInput): Promise<object> {
  const minutes = Math.min(MAX_PAUSE_MINUTES, Math.max(0, Number(input['minutes']) || 0));
  const until = minutes === 0 ? {} : { pause_until: new Date(Date.now() + minutes * 60_000).toISOString() };
  return session.ask(`CONSUMER.PAUSE.${name(input, 'stream')}.${name(input, 'consumer')}`, until);
}

async function resetConsumer(session: UserSession, input: ActionInput): Promise<object> {
  const [consumer, seq] = [`${name(input, 'stream')}.${name(input, 'consumer')}`, sequence(input, 'seq')];
  // A reset of a consumer that doesn't exist gets no answer at all.
  await session.ask(`CONSUMER.INFO.${consumer}`);
  return session.ask(`CONSUMER.RESET.${consumer}`, { seq });
}
