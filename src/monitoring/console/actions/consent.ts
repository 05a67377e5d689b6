/**
 * Holds back an action that would remove or overwrite something, until the user has read a warning. The page then repeats
 * the request with the `consent` that came with the warning, which covers no other effect.
 */
import type { Effect } from '../../../base/config/edit-effects.ts';
import { text } from '../../request-fields.ts';
import { ConsentNeeded } from '../console-error.ts';
import type { ActionInput } from './input.ts';

/** @throws {ConsentNeeded} unless the user has agreed to all `effects` */
export function checkConsent(input: ActionInput, effects: readonly Effect[]): void {
  const agreed = text(input, 'consent').split(' ');
  if (effects.every(({ field }) => agreed.includes(field))) return;
  throw new ConsentNeeded({
    warning: effects.map((effect) => effect.text).join(' '),
    consent: effects.map(({ field }) => field).join(' '),
  });
}
