/**
 * Checks that a consumer or message is still the one that the page showed, because names and sequences are used again.
 * The API has no condition for these, as it has for streams (`UserSession.expecting`).
 */
import type { ConsumerDetails, StreamInfo, ViewRows } from '../../../console/shapes.ts';
import { text } from '../../request-fields.ts';
import { ConsoleError } from '../console-error.ts';
import type { Gathering } from '../gathering.ts';
import type { UserSession } from '../user-session.ts';
import { viewRequest } from '../view-request.ts';
import { name, type ActionInput } from './input.ts';
import type { StoredMessages } from './stored-messages.ts';

/** Returns the consumer as its leader has it now. Refuses one that was not created at `consumerCreated`, if that is given. */
export async function shownConsumer(
  session: UserSession,
  input: ActionInput,
  gathering: Gathering,
): Promise<ConsumerDetails> {
  const [stream, consumer] = [name(input, 'stream'), name(input, 'consumer')];
  const details = await presentRow('consumer', session, input, gathering);
  if (details === undefined)
    throw new ConsoleError(503, `${consumer} was deleted, or the leader of ${stream} does not answer`);
  if (![details.info.created, ''].includes(text(input, 'consumerCreated')))
    throw new ConsoleError(409, `${consumer} was deleted and created again since the page showed it`);
  return details;
}

/** Returns the stream as its leader has it now. */
export async function presentStream(
  session: UserSession,
  input: ActionInput,
  gathering: Gathering,
): Promise<StreamInfo> {
  const row = await presentRow('stream', session, input, gathering);
  if (row !== undefined) return row.info;
  throw new ConsoleError(503, `${name(input, 'stream')} was deleted, or its leader does not answer`);
}

/** Reads a view of the stream or consumer that `input` names. Unlike the API, a view needs no permission. */
export async function presentRow<Name extends 'stream' | 'streams' | 'consumer'>(
  view: Name,
  { identity: { account } }: UserSession,
  input: ActionInput,
  gathering: Gathering,
): Promise<ViewRows[Name] | undefined> {
  const parameters = new URLSearchParams({ account, stream: name(input, 'stream'), consumer: text(input, 'consumer') });
  const { rows } = await gathering.gather(viewRequest(view, (key) => parameters.get(key))!);
  return rows[0] as ViewRows[Name] | undefined;
}

/** Refuses unless message `seq` was stored at `time`, if that is given. A rescued stream may use a sequence again. */
export async function checkShownMessage(stored: StoredMessages, seq: number, time: string): Promise<void> {
  if (time !== '' && (await stored.get({ seq }))?.time !== time)
    throw new ConsoleError(409, `Message ${seq} has left the stream since the page showed it`);
}
