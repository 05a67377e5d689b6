/** Public interface of cli/: the server's command line. */
export { parseCommandLine, type ServerCommand } from './command-line.ts';
export { writePidFile, writePortsFile, type ListeningPorts } from './run-files.ts';
export { COMPATIBLE_VERSION, ownVersion, programName } from './version.ts';
