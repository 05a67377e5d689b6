/**
 * Holds back an action that would remove or overwrite something, until the user has read a warning. The page then repeats
 * the request with the `consent` that came with the warning, which covers no other effect, and no far larger amount.
 */
import { type Edit, type Effect, outcomeText, removalsBy } from '../../../base/config/edit-effects.ts';
import { text } from '../../request-fields.ts';
import { ConsentNeeded } from '../console-error.ts';
import type { StreamInfo } from '../../../console/shapes.ts';
import type { ActionInput } from './input.ts';

/** @throws {ConsentNeeded} unless the user has agreed to all `effects`, and none of their amounts has doubled since */
function checkConsent(input: ActionInput, effects: readonly Effect[]): void {
  const agreed = new URLSearchParams(text(input, 'consent'));
  const isAgreed = ({ field, amount = 0 }: Effect): boolean =>
    agreed.has(field) && (amount === 0 || amount < 2 * Number(agreed.get(field)));
  if (effects.every(isAgreed)) return;
  throw new ConsentNeeded({
    warning: effects.map((effect) => effect.text).join(' '),
    consent: effects.map(({ field, amount = 0 }) => `${field}=${amount}`).join('&'),
  });
}

interface PlannedEdit {
  readonly edit: Edit;
  /** The stream as it is now. */
  readonly stream: StreamInfo;
  /** Further effects that need consent, although they remove no message. */
  readonly others?: readonly Effect[];
  readonly readAgain: () => Promise<StreamInfo>;
}

/** Runs `change`. The `outcome` tells what the stream held and holds, if that may have removed messages. @throws {ConsentNeeded} */
export async function withConsent<T>(
  input: ActionInput,
  { edit, stream, others = [], readAgain }: PlannedEdit,
  change: () => Promise<T>,
): Promise<{ readonly answer: T; readonly outcome: string | undefined }> {
  const removals = removalsBy(edit, stream, Date.now());
  checkConsent(input, [...removals, ...others]);
  const answer = await change();
  // The change is made, so it must not be reported as a failure.
  const after = removals.length > 0 ? await readAgain().catch(() => undefined) : undefined;
  return { answer, outcome: after && `${stream.config.name} ${outcomeText(stream, after)}` };
}
