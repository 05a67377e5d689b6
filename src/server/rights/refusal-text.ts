/** Formats the log message for a refused login. */
import { excerpt } from '../../base/text/excerpt.ts';
import { printable, quoted } from '../../logging/index.ts';
import type { Refusal } from './connection-auth.ts';

export function refusalText({ user, why }: Pick<Refusal, 'user' | 'why'>): string {
  const who = user === '' ? '' : ` - User ${quoted(excerpt(user))}`;
  return `authentication error${who} - ${printable(excerpt(why))}`;
}
