/**
 * Lets the simulator reach what the server keeps to itself: the private fields of its objects, and the constants that
 * size its batches and caches. The probes are added while the tests are bundled, so the built server has none of them.
 * No probe adds a line, which keeps the lines of stack traces right.
 */
import { SMALL_LIMITS } from '../sim/rare/small-limits.ts';

const CLASS = /^((?:export )?(?:abstract )?class [^]*?\n)\}$/gm;
const PRIVATE_FIELD = /^ {2}(?:readonly )?(#\w+)[?!]?(?::| =|;)/gm;

export function declarationOf(constant: string): RegExp {
  return new RegExp(`^(export )?const (?=${constant} =)`, 'm');
}

/** `path` is relative to src/. */
export function withProbes(source: string, path: string): string {
  let probed = source.replace(CLASS, (whole, body: string) => {
    const fields = [...body.matchAll(PRIVATE_FIELD)].map(([, name]) => `'${name}': this.${name}`);
    if (fields.length === 0) return whole;
    // Only subclasses get a spread, after which V8 adds the fields one by one.
    const own = fields.join(', ');
    return `${body}'#'() { return super['#'] ? { ...super['#'](), ${own} } : { ${own} }; } }`;
  });
  for (const name of Object.keys(SMALL_LIMITS[path] ?? {})) {
    if (!declarationOf(name).test(source)) continue;
    const swap = `(value) => ([value, ${name}] = [${name}, value])[0]`;
    probed = probed.replace(declarationOf(name), '$1let ');
    probed += `(globalThis.limitProbes ??= new Map()).set('${path} ${name}', ${swap});`;
  }
  return probed;
}
