/** Runs an edit that may remove messages: says what will stay, asks for consent, and tells what the stream holds then. */
import type { StreamInfo } from '@nats-io/jetstream';
import { type Edit, outcomeText, removalsBy } from '../base/config/edit-effects.ts';
import type { StreamFacts } from '../base/config/edit-facts.ts';
import type { Context } from './context.ts';
import { apiCode, CONSUMER_NOT_FOUND, STREAM_NOT_FOUND } from './failure.ts';

/** If the user may not see the stream, an edit needs consent if it would on this one, which removes most readily. */
const UNSEEN: StreamFacts = {
  config: { name: '', retention: 'interest', allow_msg_ttl: true },
  state: { messages: 0, bytes: 0, first_seq: 0, first_ts: '' },
};

export interface PlannedEdit {
  readonly stream: string;
  readonly edit: Edit;
  /** The stream, if the command has read it already. */
  readonly info?: StreamFacts;
}

/** Undefined if the call fails, unless its stream or consumer is missing. A user may change what it may not see. */
export async function askIfAllowed<T extends object>(context: Context, call: string): Promise<T | undefined> {
  context.ignoreComplaints(call);
  return (await context.api()).request<T>(call).catch((error: unknown) => {
    if (apiCode(error) === STREAM_NOT_FOUND || apiCode(error) === CONSUMER_NOT_FOUND) throw error;
    return undefined;
  });
}

export function visibleStream(context: Context, name: string): Promise<StreamInfo | undefined> {
  return askIfAllowed(context, `STREAM.INFO.${name}`);
}

/** Prints what the edit lets the stream keep. Returns false if it removes nothing. */
export async function sayWhatStays(context: Context, { stream, edit, info }: PlannedEdit): Promise<boolean> {
  const seen = info ?? (await visibleStream(context, stream));
  const effects = removalsBy(edit, seen ?? UNSEEN, Date.now());
  if (effects.length === 0) return false;
  const unseen = `There is no information on ${stream}, whose retention decides whether this removes messages.`;
  await context.output.say(`${seen === undefined ? unseen : effects.map(({ text }) => text).join('\n')}\n`);
  return true;
}

/**
 * Runs `change`, which prints its own result. A `question` is asked even if the edit removes no messages.
 * @throws {ToolError} without consent
 */
export async function withConsent(
  context: Context,
  plan: PlannedEdit & { readonly force: boolean; readonly question?: string },
  change: () => Promise<void>,
): Promise<void> {
  const { stream, force, question } = plan;
  const mayRemove = await sayWhatStays(context, plan);
  if (mayRemove || question !== undefined)
    await context.confirm(question ?? 'This may remove messages. Continue?', force);
  const before = mayRemove ? await visibleStream(context, stream) : undefined;
  await change();
  const after = before && (await visibleStream(context, stream));
  if (before && after) await context.output.say(`\n${stream} ${outcomeText(before, after)}`);
}
