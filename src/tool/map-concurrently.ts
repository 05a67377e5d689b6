/** Runs a task for many items, such as streams, with limited concurrency. */
import { Semaphore } from '../base/concurrency/semaphore.ts';

const AT_ONCE = 8;

/** Returns the results in the order of `items`. After a failure no further item is started. */
export async function mapConcurrently<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<readonly R[]> {
  const semaphore = new Semaphore(AT_ONCE);
  const results: R[] = [];
  const errors: unknown[] = [];
  const attempt = async (item: T, at: number): Promise<void> => {
    try {
      if (errors.length === 0) results[at] = await work(item);
    } catch (error) {
      errors.push(error);
    }
  };
  await Promise.all(items.map((item, at) => semaphore.run(() => attempt(item, at))));
  if (errors.length > 0) throw errors[0];
  return results;
}
