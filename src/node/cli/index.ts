/** Public interface of cli/: the server's command line. */
export { parseCommandLine, type ServerCommand } from './command-line.ts';
export { writePidFile, writePortsFile } from './run-files.ts';
export { COMPATIBLE_VERSION, ownVersion } from './version.ts';
