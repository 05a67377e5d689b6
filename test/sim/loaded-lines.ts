/**
 * Prints which share of the server's lines the simulation loads, and how much of that code its first
 * seeds execute. It fails below the wanted share.
 *
 *     npm run sim:lines -- [--seeds N]
 */
import { readdirSync, readFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { Session } from 'node:inspector/promises';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';

const WANTED_PERCENT = 85;
const SOURCES = resolve(import.meta.dirname, '../../src');
/** Clients, generated code, monitoring and its console, the configuration, the command line, TLS and gRPC. */
const LEFT_OUT =
  /^(tool|redrive|console|cluster\/generated|server\/(monitoring|config|cli|tls))\/|grpc-|-tls|tls-|peer-credentials/;

const { values } = parseArgs({ options: { seeds: { type: 'string', default: '20' } } });
const session = new Session();
session.connect();
await session.post('Profiler.enable');
await session.post('Profiler.startPreciseCoverage', { detailed: true, callCount: true });
const { simulate } = await import('./simulation.ts');
for (let seed = 1; seed <= Number(values.seeds); seed++) await simulate('clients', seed);
const scripts = new Map((await session.post('Profiler.takePreciseCoverage')).result.map((each) => [each.url, each]));

/** One flag for each character of the compiled file. Inner ranges come after the ranges that contain them. */
function executed({ functions }: Profiler.ScriptCoverage): Uint8Array {
  const ranges = functions.flatMap((each) => each.ranges);
  const flags = new Uint8Array(Math.max(...ranges.map(({ endOffset }) => endOffset)));
  for (const { startOffset, endOffset, count } of ranges) flags.fill(Math.sign(count), startOffset, endOffset);
  return flags;
}

const noSums = () => ({ lines: 0, loadedLines: 0, code: 0, executedCode: 0 });
const total = noSums();
const folders = new Map<string, typeof total>();
for (const path of readdirSync(SOURCES, { recursive: true, encoding: 'utf8' }).sort()) {
  if (!path.endsWith('.ts') || LEFT_OUT.test(path)) continue;
  const folder = /^(server\/[^/]+(?=\/)|[^/]+)/.exec(path)![0];
  if (!folders.has(folder)) folders.set(folder, noSums());
  const lines = readFileSync(join(SOURCES, path), 'utf8').split('\n').length - 1;
  const url = pathToFileURL(join(SOURCES, path)).href;
  const script = scripts.get(url);
  // The compiled file ends with its source map, which counts as executed.
  const flags = script && executed(script).subarray(0, await codeLength(script));
  for (const sums of [total, folders.get(folder)!]) {
    sums.lines += lines;
    if (flags === undefined) continue;
    sums.loadedLines += lines;
    sums.code += flags.length;
    sums.executedCode += flags.reduce((sum, flag) => sum + flag, 0);
  }
}

async function codeLength({ scriptId }: Profiler.ScriptCoverage): Promise<number> {
  await session.post('Debugger.enable');
  const { scriptSource } = await session.post('Debugger.getScriptSource', { scriptId });
  const at = scriptSource.lastIndexOf('//# sourceMappingURL=');
  return at < 0 ? scriptSource.length : at;
}

const percent = (part: number, whole: number): number => Math.floor((1000 * part) / Math.max(1, whole)) / 10;
const rows = [...folders, ['all', total] as const].map(([folder, { lines, loadedLines, code, executedCode }]) => ({
  folder,
  lines,
  '% loaded': percent(loadedLines, lines),
  '% of loaded code executed': percent(executedCode, code),
}));
console.table(rows);
process.exitCode = percent(total.loadedLines, total.lines) >= WANTED_PERCENT ? 0 : 1;
