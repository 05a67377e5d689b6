/**
 * Caches V8's compiled code between starts. Without it, compiling takes a quarter of the processor time of a start.
 *
 * The code is in the folder for temporary files, and is written when a process ends or asks for it. There is one file
 * for each installation and version of V8. If anything is wrong with it, V8 compiles the sources again.
 *
 * The compile cache of Node.js is not used: it reads and writes its folder without checking the owner, so
 * another user of the machine could have this process run their code.
 */
'use strict';

const fs = require('fs');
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
  const { mtimeMs, size } = fs.statSync(file);
  return `${mtimeMs} ${size}`;
}

function compile(file) {
  const key = keyOf(file);
  const found = known.get(file);
  const cachedData = found !== undefined && found.key === key ? found.code : undefined;
  const script = new Script(Module.wrap(fs.readFileSync(file, 'utf8')), { filename: file, cachedData });
  const isNew = cachedData === undefined || script.cachedDataRejected;
  if (isNew || !found.isWarm) compiled.set(file, { key, script, isNew });
  return script;
}

function onlyUserCanChange({ uid, mode }) {
  return user === undefined || (uid === user && (mode & 0o022) === 0);
}

/**
 * Creates the folder if it is missing. Call it before each access: while a server runs, a cleaner of temporary files may
 * remove the folder, and another user may then create it.
 */
function claimFolder() {
  // Not recursive: Node.js then never returns if the folder for temporary files is in a file system like /proc.
  if (!fs.existsSync(folder)) fs.mkdirSync(folder, { mode: 0o700 });
  const stats = fs.lstatSync(folder);
  return stats.isDirectory() && onlyUserCanChange(stats);
}

/** Checks the open file too, because the folder may have been replaced since it was checked. */
function read(path) {
  if (!claimFolder()) return new Map();
  const descriptor = fs.openSync(path, fs.constants.O_RDONLY | fs.constants.O_NOFOLLOW);
  try {
    return onlyUserCanChange(fs.fstatSync(descriptor)) ? v8.deserialize(fs.readFileSync(descriptor)) : new Map();
  } finally {
    fs.closeSync(descriptor);
  }
}

function write(path, bytes) {
  const unfinished = `${path}.${process.pid}`;
  try {
    fs.rmSync(unfinished, { force: true });
    // Exclusive creation follows no link.
    fs.writeFileSync(unfinished, bytes, { mode: 0o600, flag: 'wx' });
    fs.renameSync(unfinished, path);
  } finally {
    fs.rmSync(unfinished, { force: true });
  }
}

/** `isWarm`: the process has run for a while, and so has compiled the functions that a whole start needs. */
function store(path, isWarm) {
  const due = [...compiled].filter(([, { isNew }]) => isNew || isWarm);
  compiled.clear();
  try {
    if (due.length === 0 || v8.cachedDataVersionTag().toString(16) !== version || !claimFolder()) return;
    for (const [file, { key, script }] of due) known.set(file, { key, code: script.createCachedData(), isWarm });
    // A build gives new names to the files that it changes.
    for (const file of known.keys()) if (!fs.existsSync(file)) known.delete(file);
    write(path, v8.serialize(known));
  } catch {
    // The folder is full or read-only: the next start compiles the sources.
  }
}

/**
 * Applies to the files in `directory` that are loaded from now on, and to the packages that these load. Returns a
 * function that writes their code.
 */
exports.keepCode = function keepCode(directory) {
  const path = join(folder, `${encodeURIComponent(directory).slice(-100)}-${version}`);
  try {
    known = read(path);
  } catch {
    // The file is missing or damaged: this start compiles the sources.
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
