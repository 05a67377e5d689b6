/** Public interface of system/: requests from operators through the system account, and events published there. */
export { serveOperations } from './operations.ts';
export { SystemEvents } from './events.ts';
export { ServerHeader } from './server-header.ts';
export { SystemServices } from './services.ts';
