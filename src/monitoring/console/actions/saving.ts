/**
 * The console's actions that create or edit a stream or consumer. The API replaces a whole configuration, so an edit is
 * applied to the present one, and not to the one that the dialog began with.
 */
import { isDeepStrictEqual } from 'node:util';
import { overriddenAckWait, type Effect } from '../../../base/config/edit-effects.ts';
import { isSubjectSubset, isValidSubject } from '../../../base/matching/subjects.ts';
import { isObject } from '../../../base/text/json-fields.ts';
import type { Config, ConfigEdit, ConsumerInfoJson, Saved, StreamInfo } from '../../../console/shapes.ts';
import { BadRequest, object, text } from '../../request-fields.ts';
import { ConsoleError } from '../console-error.ts';
import type { Gathering } from '../gathering.ts';
import type { UserSession } from '../user-session.ts';
import { withConsent } from './consent.ts';
import { name, type ActionInput } from './input.ts';
import { presentRow, presentStream } from './shown.ts';

interface SavingContext {
  readonly gathering: Gathering;
}

export async function saveStream(
  session: UserSession,
  input: ActionInput,
  { gathering }: SavingContext,
): Promise<Saved> {
  const stream = name(input, 'stream');
  if (input['isNew'] === true) {
    // The API gives the same answer for a stream that exists with this configuration.
    const existing = await presentRow('streams', session, input, gathering);
    await session.ask(`STREAM.CREATE.${stream}`, object(input, 'config'));
    return { isChanged: existing === undefined };
  }
  const edits = editsIn(input);
  const readAgain = (): Promise<StreamInfo> => session.ask(`STREAM.INFO.${stream}`);
  const present = await readAgain();
  const before = present.config;
  const config = withEdits(before, edits);
  const maxAge = Number(config['max_age']);
  // The window can't be longer than the age, and the dialog has no field for it.
  const isWindowShortened =
    maxAge > 0 &&
    Number(config['duplicate_window']) > maxAge &&
    edits.every(({ field }) => field !== 'duplicate_window');
  const wanted = isWindowShortened ? { ...config, duplicate_window: maxAge } : config;
  const plan = {
    edit: { kind: 'stream', config },
    stream: present,
    others: otherLosses(before, config),
    readAgain,
  } as const;
  const { answer: saved, outcome } = await withConsent(input, plan, () =>
    session.ask<StreamInfo>(`STREAM.UPDATE.${stream}`, wanted),
  );
  return {
    outcome,
    isChanged: !isDeepStrictEqual(saved.config, before),
    remark: isWindowShortened ? 'its duplicate window is shortened to the maximum age.' : undefined,
  };
}

function otherLosses({ name: stream, subjects = [], sealed }: StreamInfo['config'], after: Config): Effect[] {
  const given = textsIn(after['subjects']);
  // The server gives a stream that has neither subjects nor sources its name as the subject.
  const kept = given.length > 0 || after['sources'] !== undefined ? given : [stream];
  const lost = subjects.filter((subject) => !kept.some((each) => isSubjectSubset(subject, each)));
  const rest = kept.length === 0 ? '' : `, but only ${kept.join(', ')}`;
  const isSealing = after['sealed'] === true && sealed !== true;
  return [
    ...(lost.length > 0
      ? [{ field: 'subjects', text: `${stream} will no longer store ${lost.join(', ')}${rest}.` }]
      : []),
    ...(isSealing ? [{ field: 'sealed', text: 'A sealed stream can never be changed again.' }] : []),
  ];
}

export async function saveConsumer(
  session: UserSession,
  input: ActionInput,
  { gathering }: SavingContext,
): Promise<Saved> {
  const [stream, consumer, isNew] = [name(input, 'stream'), name(input, 'consumer'), input['isNew'] === true];
  const before = isNew ? undefined : await session.ask<ConsumerInfoJson>(`CONSUMER.INFO.${stream}.${consumer}`);
  const config = before === undefined ? object(input, 'config') : withEdits(before.config, editsIn(input));
  // Client libraries put a single filter into the subject, and permissions may rely on that.
  const filter = text(config, 'filter_subject');
  const operation = `CONSUMER.CREATE.${stream}.${consumer}${isValidSubject(filter) ? `.${filter}` : ''}`;
  const existing = isNew ? await presentRow('consumer', session, input, gathering) : undefined;
  const body = { stream_name: stream, config, action: isNew ? 'create' : 'update' };
  const save = (): Promise<ConsumerInfoJson> => session.ask(operation, body);
  const readAgain = (): Promise<StreamInfo> => presentStream(session, input, gathering);
  const edit = before && ({ kind: 'consumer', consumer: before, config } as const);
  const { answer: saved, outcome } =
    edit === undefined
      ? { answer: await save() }
      : await withConsent(input, { edit, stream: await readAgain(), readAgain }, save);
  return {
    outcome,
    isChanged: before === undefined ? existing === undefined : !isDeepStrictEqual(saved.config, before.config),
    remark: overriddenAckWait(before?.config ?? {}, config),
  };
}

function textsIn(list: unknown): string[] {
  return Array.isArray(list) ? list.filter((each): each is string => typeof each === 'string' && each !== '') : [];
}

function editsIn({ edits }: ActionInput): readonly ConfigEdit[] {
  const isEdit = (edit: unknown): edit is ConfigEdit => isObject(edit) && typeof edit['field'] === 'string';
  if (Array.isArray(edits) && edits.every(isEdit)) return edits;
  throw new BadRequest('"edits" must be a list of changed fields: load the page again');
}

/** The metadata of an answer names the features in force, so an update with it removes a setting that it lacks. */
function withEdits(present: Config, edits: readonly ConfigEdit[]): Config {
  const fields = new Map(Object.entries(present));
  const metadata = new Map(Object.entries(isObject(present['metadata']) ? present['metadata'] : {}));
  for (const { field, isMetadata, from, to } of edits) {
    const values = isMetadata === true ? metadata : fields;
    if (![from, to].some((value) => isDeepStrictEqual(value, values.get(field))))
      throw new ConsoleError(409, `${field} was changed meanwhile, so nothing is saved. Cancel, and edit again`);
    values.set(field, to);
  }
  return { ...Object.fromEntries(fields), metadata: Object.fromEntries(metadata) };
}
