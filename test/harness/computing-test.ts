/**
 * A replacement for `test` from node:test, for files that do nothing but compute, such as simulations. From its first
 * test on, node:test tracks every promise and callback of the process, which makes these files a quarter slower. So all
 * their tests run first, and node:test only reports the outcomes. With `TEST_TITLE`, only the tests run whose title contains it.
 */
import { test as report } from 'node:test';

interface Declared {
  readonly title: string;
  readonly body: () => Promise<void> | void;
  readonly skip?: string | false | undefined;
}

type Options = Pick<Declared, 'skip'>;

const declared: Declared[] = [];

/** Declares a test. Call it while the file is loaded. */
export function test(title: string, ...rest: [Declared['body']] | [Options, Declared['body']]): void {
  const [{ skip }, body] = rest.length === 1 ? [{ skip: undefined }, rest[0]] : rest;
  if (!title.includes(process.env['TEST_TITLE'] ?? '')) return;
  if (declared.push({ title, skip, body: skip ? () => undefined : body }) === 1) setImmediate(() => void runAll());
}

async function runAll(): Promise<void> {
  process.once('exit', failUnsettled);
  const outcomes: Promise<void>[] = [];
  for (const { body } of declared) {
    const outcome = Promise.resolve().then(body);
    outcomes.push(outcome);
    await Promise.allSettled([outcome]);
  }
  process.off('exit', failUnsettled);
  for (const [at, { title, skip = false }] of declared.entries()) report(title, { skip }, () => outcomes[at]);
}

/** A test that never settles would otherwise end the process as a success. */
function failUnsettled(): void {
  console.error('the process ended before its tests did');
  process.exitCode = 1;
}
