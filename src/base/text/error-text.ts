/** Describes an error in one line, including its cause, which often contains the real reason. */
import { InvariantError } from '../errors.ts';

/** Classes of errors that point to a bug. Their messages make little sense without the class. */
const BUG_CLASSES = [TypeError, RangeError, ReferenceError, SyntaxError, InvariantError];

export function errorText(error: unknown): string {
  return withCauses(error, ({ message }) => message);
}

/** Like `errorText`, for logs: an error that points to a bug starts with its class, as in `TypeError: ...`. */
export function errorWithClass(error: unknown): string {
  return withCauses(error, (each) => (isBug(each) ? String(each) : each.message));
}

/** Returns the first among `error` and its causes that points to a bug. */
export function bugIn(error: unknown): Error | undefined {
  if (!(error instanceof Error)) return undefined;
  return isBug(error) ? error : bugIn(error.cause);
}

function isBug(error: Error): boolean {
  return BUG_CLASSES.some((bug) => error instanceof bug);
}

function withCauses(error: unknown, describe: (error: Error) => string): string {
  if (!(error instanceof Error)) return String(error);
  const text = describe(error);
  // Some errors already repeat their cause in the message.
  const cause = error.cause === undefined ? '' : withCauses(error.cause, describe);
  return cause === '' || text.includes(cause) ? text : `${text}: ${cause}`;
}
