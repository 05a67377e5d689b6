// Makes a Millrace process's reads of one file fail or hang. Preload it, and name a file `<server>.fault` beside the
// configuration, with `{"inode":…,"kind":"error"|"hang"}`. The fault lasts while that exists. LevelDB's own reads go
// through a mapping of the file, where a bad sector ends the process, so a test kills it instead.
'use strict';
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');
const { setTimeout: sleep } = require('node:timers/promises');

const faultFile = process.argv.at(-1).replace(/\.conf$/, '.fault');
const { open, readFile } = fs.promises;

function faultOf(inode) {
  const fault = fs.existsSync(faultFile) ? JSON.parse(fs.readFileSync(faultFile, 'utf8') || '{}') : {};
  return fault.inode === inode ? fault.kind : undefined;
}

async function meetFault(inode) {
  while (faultOf(inode) === 'hang') await sleep(100);
  if (faultOf(inode) === 'error') throw Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO' });
}

fs.promises.readFile = async (path, ...rest) => {
  await meetFault(fs.statSync(path, { throwIfNoEntry: false })?.ino ?? -1);
  return readFile(path, ...rest);
};
fs.promises.open = async (...parameters) => {
  const handle = await open(...parameters);
  const [read, { ino }] = [handle.read.bind(handle), fs.fstatSync(handle.fd)];
  handle.read = (...asked) => meetFault(ino).then(() => read(...asked));
  return handle;
};
syncBuiltinESMExports();
