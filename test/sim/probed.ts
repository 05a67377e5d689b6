/** Uses the probes that the bundler of the tests has added to the server (../harness/probes.ts). */
import { SMALL_LIMITS } from './rare/small-limits.ts';

export type Fields = Readonly<Record<string, unknown>>;

/** The object's own fields, with the private ones under names such as `#head`. */
export function fieldsOf(object: object): Fields {
  const hidden = (object as { '#'?: () => Fields })['#']?.();
  return hidden === undefined ? (object as Fields) : Object.assign(hidden, object);
}

/**
 * Returns a field whose name begins with `#`, which the type checker can't see from outside. For other hidden fields,
 * write `object['name']`, which it checks. @throws if the field was renamed, so that no checker goes blind
 */
export function privateOf(object: object, name: `#${string}`): unknown {
  const fields = fieldsOf(object);
  if (!(name in fields)) throw new Error(`${object.constructor.name} has no field ${name}: update this probe`);
  return fields[name];
}

/**
 * Gives constants of the server their small values while `run` runs. `limits`: each as its file and name. `values` has
 * other values for some of them, under the same names.
 */
export async function withSmallLimits(
  limits: readonly string[],
  run: () => Promise<void>,
  values: Readonly<Record<string, number>> = {},
): Promise<void> {
  const { limitProbes } = globalThis as { limitProbes?: Map<string, (value: number) => number> };
  const restorers = limits.map((limit) => {
    const [path = '', name = ''] = limit.split(' ');
    const swap = limitProbes?.get(limit);
    if (swap === undefined) throw new Error(`src/${path} has no ${name}, or is not loaded from a bundle of the tests`);
    return swap.bind(undefined, swap(values[limit] ?? SMALL_LIMITS[path]![name]!));
  });
  try {
    await run();
  } finally {
    for (const restore of restorers) restore();
  }
}
