/** Public interface of console/: the web page that shows the cluster. The first request loads it. */
export { Console, type ConsoleParts, type ConsoleRequest } from './console.ts';
