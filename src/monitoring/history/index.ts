/** Public interface of history/: rates and backlogs of the last minutes, for the charts of the console. */
export { History } from './history.ts';
