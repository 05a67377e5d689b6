/**
 * The table of the actions that a logged-in user of the console can take, such as reading messages or purging a stream.
 * Most become requests to the JetStream API, with the user's permissions.
 */
import { formatCountOf } from '../../../base/text/quantity-text.ts';
import { sequence, text } from '../../request-fields.ts';
import { ConsoleError } from '../console-error.ts';
import type { Gathering } from '../gathering.ts';
import type { Answers, ConsumerInfoJson, StreamInfo } from '../../../console/shapes.ts';
import type { UserSession } from '../user-session.ts';
import { viewRequest } from '../view-request.ts';
import { withConsent } from './consent.ts';
import { findDeadLetterStreams, readDeadLetters, redrive } from './dead-letters.ts';
import { readKeys, readObjects } from './entries.ts';
import { filter, name, type ActionInput } from './input.ts';
import { retryJob, terminateJob } from './jobs.ts';
import { deleteMqttSession, listMqttSessions, readMqttSession } from './mqtt-sessions.ts';
import { publish, putKey } from './publishing.ts';
import { readLatestMessages, readMessages, readPayloads, readSubjects } from './reading.ts';
import { saveConsumer, saveStream } from './saving.ts';
import { checkShownMessage, presentStream, shownConsumer } from './shown.ts';
import { StoredMessages } from './stored-messages.ts';

export { withoutContent, type ActionInput } from './input.ts';

const MAX_PAUSE_MINUTES = 7 * 24 * 60;

interface ActionContext {
  readonly gathering: Gathering;
  readonly maxPayloadBytes: number;
  readonly hasJetStream: (account: string) => boolean;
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
const changingConsumer = (run: Run): Action =>
  changing(async (session, input, context) => {
    if (text(input, 'consumerCreated') !== '') await shownConsumer(session, input, context.gathering);
    return run(session, input, context);
  });

export const ACTIONS: Readonly<Record<string, Action>> = {
  login: { changes: false, isInAccount: false, run: describeLogin },
  permitted: reading(checkPermitted),
  messages: reading(readMessages),
  latestMessages: reading(readLatestMessages),
  payloads: reading(readPayloads),
  keys: reading(readKeys),
  objects: reading(readObjects),
  subjects: reading(readSubjects),
  blockedKeys: reading((session, input, context) => readOrderKeys('blockedKeys', session, input, context)),
  jobKeys: reading((session, input, context) => readOrderKeys('jobKeys', session, input, context)),
  deadLetterStreams: reading(findDeadLetterStreams),
  deadLetters: reading(readDeadLetters),
  redrive: changingConsumer(redrive),
  publish: changing(publish),
  putKey: changing(putKey),
  saveStream: changing(saveStream),
  saveConsumer: changingConsumer(saveConsumer),
  deleteStream: changing(deleteStream),
  deleteConsumer: changing(deleteConsumer),
  retryJob: changing(retryJob),
  terminateJob: changing(terminateJob),
  deleteMessage: changing(deleteMessage),
  purgeStream: changing(purgeStream),
  stepDownStream: changing((session, input) => session.ask(`STREAM.LEADER.STEPDOWN.${name(input, 'stream')}`)),
  stepDownMeta: { changes: true, isInAccount: false, run: stepDownMeta },
  pauseConsumer: changingConsumer(pauseConsumer),
  resetConsumer: changingConsumer(resetConsumer),
  mqttSessions: reading(listMqttSessions),
  mqttSession: reading(readMqttSession),
  deleteMqttSession: changing(deleteMqttSession),
} satisfies Record<keyof Answers, Action>;

/** The API has no request for the keys, so the permission to read the stream's messages decides. */
async function readOrderKeys(
  view: 'blockedKeys' | 'jobKeys',
  session: UserSession,
  input: ActionInput,
  { gathering }: ActionContext,
): Promise<object> {
  const { account } = session.identity;
  const [stream, consumer] = [name(input, 'stream'), name(input, 'consumer')];
  session.checkMayAsk(`STREAM.MSG.GET.${stream}`);
  const parameters = new URLSearchParams({ account, stream, consumer, sort: 'waiting' });
  return { keys: (await gathering.view(viewRequest(view, (key) => parameters.get(key))!)).rows };
}

function describeLogin(
  session: UserSession,
  _: ActionInput,
  { hasJetStream }: ActionContext,
): Promise<Answers['login']> {
  const { account, isSystemAccount } = session.identity;
  const rights = { hasJetStream: !isSystemAccount && hasJetStream(account), ...session.publishRules() };
  return Promise.resolve({ account, isSystemAccount, rights });
}

/** Lets the page refuse before it opens a dialog. Without an `operation`, only the account is checked. */
function checkPermitted(session: UserSession, input: ActionInput): Promise<object> {
  const operation = text(input, 'operation');
  if (operation !== '') session.checkMayAsk(operation);
  return Promise.resolve({});
}

function deleteStream(session: UserSession, input: ActionInput): Promise<object> {
  return session.ask(`STREAM.DELETE.${name(input, 'stream')}`, { created: text(input, 'created') || undefined });
}

async function deleteMessage(session: UserSession, input: ActionInput): Promise<object> {
  const [stream, seq] = [name(input, 'stream'), sequence(input, 'seq')];
  await checkShownMessage(new StoredMessages(session, stream), seq, text(input, 'time'));
  return session.ask(`STREAM.MSG.DELETE.${stream}`, { seq });
}

function purgeStream(session: UserSession, input: ActionInput): Promise<object> {
  const range = text(input, 'subject') === '' ? {} : { filter: filter(input, 'subject') };
  const noAnswer = 'JetStream has not answered yet. The purge may still be running: watch the number of messages';
  return session.ask(`STREAM.PURGE.${name(input, 'stream')}`, range, noAnswer);
}

function stepDownMeta(session: UserSession): Promise<object> {
  // The API doesn't answer other accounts at all.
  if (!session.identity.isSystemAccount)
    throw new ConsoleError(403, 'Moving the meta leader needs a login to the system account');
  return session.ask('META.LEADER.STEPDOWN');
}

function pauseConsumer(session: UserSession, input: ActionInput): Promise<object> {
  const minutes = Math.min(MAX_PAUSE_MINUTES, Math.max(0, Number(input['minutes']) || 0));
  const until = minutes === 0 ? {} : { pause_until: new Date(Date.now() + minutes * 60_000).toISOString() };
  return session.ask(`CONSUMER.PAUSE.${name(input, 'stream')}.${name(input, 'consumer')}`, until);
}

async function resetConsumer(session: UserSession, input: ActionInput, { gathering }: ActionContext): Promise<object> {
  const [consumer, seq] = [`${name(input, 'stream')}.${name(input, 'consumer')}`, sequence(input, 'seq')];
  // A reset of a consumer that doesn't exist gets no answer at all.
  const info = await session.ask<ConsumerInfoJson>(`CONSUMER.INFO.${consumer}`);
  const readAgain = (): Promise<StreamInfo> => presentStream(session, input, gathering);
  const stream = await readAgain();
  const [lastSeq, unfinished] = [stream.state.last_seq, info.num_pending + info.num_ack_pending];
  const later = seq > lastSeq + 1 ? `, and all new ones before ${seq}` : '';
  const warning = `The last message is ${lastSeq}, so the consumer will skip ${formatCountOf(unfinished, 'unfinished message')}${later}.`;
  const others =
    seq > lastSeq + (unfinished === 0 ? 1 : 0) ? [{ field: 'skip', text: warning, amount: unfinished }] : [];
  const plan = { edit: { kind: 'reset', consumer: info, seq }, stream, others, readAgain } as const;
  const { answer, outcome } = await withConsent(input, plan, () => session.ask(`CONSUMER.RESET.${consumer}`, { seq }));
  return { ...answer, outcome };
}

async function deleteConsumer(session: UserSession, input: ActionInput, { gathering }: ActionContext): Promise<object> {
  const operation = `CONSUMER.DELETE.${name(input, 'stream')}.${name(input, 'consumer')}`;
  session.checkMayAsk(operation);
  const { info } = await shownConsumer(session, input, gathering);
  const readAgain = (): Promise<StreamInfo> => presentStream(session, input, gathering);
  const plan = { edit: { kind: 'deletion', consumer: info }, stream: await readAgain(), readAgain } as const;
  const { answer, outcome } = await withConsent(input, plan, () => session.ask(operation));
  return { ...answer, outcome };
}
