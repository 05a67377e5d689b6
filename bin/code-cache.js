/**
 * Owns keeping compiled code between starts, for versions of Node.js that can't do it themselves (before 22.1). Without
 * it, compiling takes a quarter of the processor time of a start.
 *
 * As in newer versions, the code is in the folder for temporary files, and is written when a process ends or asks for
 * it. There is one file for each installation and version of V8. If anything is wrong with it, V8 compiles the sources
 * again.
 */
'use strict';

const { existsSync, lstatSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } = require('fs');
const Module = require('module');
const { tmpdir } = require('os');
const { dirname, join } = require('path');
const v8 = require('v8');
const { Script } = require('vm');

const user = process.getuid ? process.getuid() : undefined;
const folder = join(tmpdir(), `millrace-code${user === undefined ? '' : `-${user}`}`);
/** V8 accepts only code that the same version made with the same options. */
const version = v8.cachedDataVersionTag().toString(16);

/** Compiled code by file. `key` changes with the source. */
let known = new Map();
/** Scripts of this process whose code is not kept yet (`isNew`), or only as far as a short run had compiled it. */
const compiled = new Map();

function keyOf(file) {
  const { mtimeMs, size } = statSync(file);
  return `${mtimeMs} ${size}`;
}

function compile(file) {
  const key = keyOf(file);
  const found = known.get(file);
  const cachedData = found !== undefined && found.key === key ? found.code : undefined;
  const script = new Script(Module.wrap(readFileSync(file, 'utf8')), { filename: file, cachedData });
  const isNew = cachedData === undefined || script.cachedDataRejected;
  if (isNew || !found.isWarm) compiled.set(file, { key, script, isNew });
  return script;
}

/** Others could otherwise make this user run their code. */
function isSafe() {
  // Not recursive: Node.js then never returns if the folder for temporary files is in a file system like /proc.
  if (!existsSync(folder)) mkdirSync(folder, { mode: 0o700 });
  const { uid, mode } = lstatSync(folder);
  return user === undefined || (uid === user && (mode & 0o022) === 0);
}

/** `isWarm`: the process has run for a while, and so has compiled the functions that a whole start needs. */
function store(path, isWarm) {
  const due = [...compiled].filter(([, { isNew }]) => isNew || isWarm);
  if (due.length === 0) return;
  for (const [file, { key, script }] of due) known.set(file, { key, code: script.createCachedData(), isWarm });
  compiled.clear();
  // A build gives new names to the files that it changes.
  for (const file of known.keys()) if (!existsSync(file)) known.delete(file);
  const unfinished = `${path}.${process.pid}`;
  try {
    writeFileSync(unfinished, v8.serialize(known), { mode: 0o600 });
    renameSync(unfinished, path);
  } catch {
    rmSync(unfinished, { force: true });
  }
}

/**
 * Applies to the files in `directory` that are loaded from now on, and to the packages that these load. May return a
 * function that writes their code.
 */
exports.keepCode = function keepCode(directory) {
  const path = join(folder, `${encodeURIComponent(directory).slice(-100)}-${version}`);
  try {
    if (!isSafe()) return;
    known = v8.deserialize(readFileSync(path));
  } catch (error) {
    if (error.code !== undefined && error.code !== 'ENOENT') return;
  }
  const load = Module._extensions['.js'];
  const loaded = new Set();
  Module._extensions['.js'] = (module, file) => {
    if (!file.startsWith(directory) && !loaded.has(module.parent?.filename)) {
      load(module, file);
      return;
    }
    loaded.add(file);
    const run = compile(file).runInThisContext();
    run.call(module.exports, module.exports, Module.createRequire(file), module, file, dirname(file));
  };
  process.on('exit', () => store(path, false));
  return () => store(path, true);
};
