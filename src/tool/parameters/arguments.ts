/**
 * Declares the positional arguments of commands. Names are checked here, because no server answers requests with an
 * invalid name.
 */
import { UsageError } from '../failure.ts';
import type { Parameter } from './parameter.ts';
import { parseInteger } from './quantities.ts';

export function argument(placeholder: string, help: string): Parameter<string> {
  return oneWord(placeholder, help, (word) => word);
}

function oneWord<T>(placeholder: string, help: string, read: (word: string) => T): Parameter<T> {
  return { kind: 'argument', arity: 'one', placeholder, help, read: (texts) => read(texts[0]!) };
}

/** Makes an argument optional. */
export function optional<T>(whole: Parameter<T>): Parameter<T | undefined> {
  return { ...whole, arity: 'optional', read: (texts) => (texts.length === 0 ? undefined : whole.read(texts)) };
}

/** Takes all remaining words. */
export function manyArguments(placeholder: string, help: string): Parameter<readonly string[]> {
  return { kind: 'argument', arity: 'many', placeholder, help, read: (texts) => texts };
}

/** Names of streams or consumers, each checked like `nameArgument`. */
export function manyNames(placeholder: string, help: string): Parameter<readonly string[]> {
  return { ...manyArguments(placeholder, help), read: (texts) => texts.map(checkName) };
}

/** A whole number of at least `least`. */
export function numberArgument(placeholder: string, help: string, least = 1): Parameter<number> {
  return oneWord(placeholder, help, (word) => parseInteger(word, least));
}

/** Name of a stream or consumer, which becomes a token of the API's subjects. */
export function nameArgument(placeholder: string, help: string): Parameter<string> {
  return oneWord(placeholder, help, checkName);
}

/** @throws {UsageError} */
export function checkName(word: string): string {
  if (word === '') throw new UsageError('a name can not be empty');
  if (/[\s.*>/\\]/.test(word))
    throw new UsageError(`"${word}" is not a valid name: it contains a blank or one of . * > / \\`);
  return word;
}

/** Name of a bucket, with stricter rules than for streams. */
export function bucketArgument(placeholder: string, help: string): Parameter<string> {
  return oneWord(placeholder, help, checkBucketName);
}

/** @throws {UsageError} */
export function checkBucketName(word: string): string {
  if (/^[\w-]+$/.test(word)) return word;
  throw new UsageError(`"${word}" is not a valid name of a bucket: only letters, digits, _ and - are allowed`);
}

/** A subject, which may contain wildcards. */
export function subjectArgument(placeholder: string, help: string): Parameter<string> {
  return oneWord(placeholder, help, (word) => {
    checkSubject(word);
    return word;
  });
}

/** @throws {UsageError} if no client can subscribe to it */
export function checkSubject(subject: string): void {
  if (subject === '') throw new UsageError('a subject can not be empty');
  if (/\s/.test(subject)) throw new UsageError(`"${subject}" is not a valid subject: it contains blanks`);
  const tokens = subject.split('.');
  if (tokens.includes('')) throw new UsageError(`"${subject}" is not a valid subject: it has an empty token`);
  if (tokens.slice(0, -1).includes('>'))
    throw new UsageError(`"${subject}" is not a valid subject: > is only allowed at the end`);
}
