/** Turns the coverage that V8 reports for a bundle into lines of the server's source. */
import { readFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { dirname, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const SOURCES = resolve(import.meta.dirname, '../../../src');
const [OUTSIDE, MISSED, EXECUTED] = [0, 1, 2];

/**
 * For each file of src/, whether each of its lines in functions was executed. A line counts by its first word, so
 * comments and lone brackets are no lines.
 */
export function executedLines(scripts: readonly Profiler.ScriptCoverage[]): Map<string, Map<number, boolean>> {
  const files = new Map<string, Map<number, boolean>>();
  for (const { url, functions } of scripts.filter((script) => /\/tests-\w+\/.*\.mjs$/.test(script.url))) {
    const path = fileURLToPath(url);
    const code = readFileSync(path, 'utf8');
    const map = new SourceMap(JSON.parse(readFileSync(`${path}.map`, 'utf8')) as SourceMapPayload);
    const states = statesOf(functions, code.length);
    let offset = 0;
    for (const [line, text] of code.split('\n').entries()) {
      // A probe of the bundler shares its line with the end of a class.
      for (const { index } of /^\s*("#"\(\)|return super\["#"|\/?\*|\/\/)/.test(text) ? [] : text.matchAll(/[\w#]+/g)) {
        const origin = map.findEntry(line, index);
        if (states[offset + index] === OUTSIDE || !('originalSource' in origin)) continue;
        const file = relative(SOURCES, resolve(dirname(path), origin.originalSource));
        const lines = files.get(file) ?? files.set(file, new Map()).get(file)!;
        if (!lines.has(origin.originalLine + 1))
          lines.set(origin.originalLine + 1, states[offset + index] === EXECUTED);
      }
      offset += text.length + 1;
    }
  }
  return files;
}

/** One state for each character. The first function is the whole script, and inner ranges follow those around them. */
function statesOf(functions: readonly Profiler.FunctionCoverage[], length: number): Uint8Array {
  const states = new Uint8Array(length);
  for (const { ranges, functionName } of functions.slice(1)) {
    if (functionName.startsWith('<')) continue;
    for (const { startOffset, endOffset, count } of ranges)
      states.fill(count > 0 ? EXECUTED : MISSED, startOffset, endOffset);
  }
  return states;
}
