/** The survey's work that asks for little in a large store. */
import { times } from '../contest.ts';
import { scattered, type Work } from './application.ts';
import { addUsers, FILTERED_READS, type FilteredRead } from './filtered-reads.ts';

const USERS = 20_000;
const STREAMS = 500;

function amongUsers(read: FilteredRead, count: number): Work {
  return async (application) => {
    await addUsers(application, USERS);
    return () => times(application.scaled(count), 10, (number) => read(application, scattered(number, USERS)));
  };
}

export const LARGE_WORK: Readonly<Record<string, Work>> = {
  'wildcards: watch 10 of 200,000': amongUsers(FILTERED_READS.watch, 1000),
  'wildcards: the same, wildcard first': amongUsers(FILTERED_READS['watch, wildcard first'], 300),
  'wildcards: get 10 of 200,000': amongUsers(FILTERED_READS['get the last of each'], 5000),
  'wildcards: purge 10 of 200,000': amongUsers(FILTERED_READS['purge, and store again'], 300),

  'api: info of an account with 500 streams': async (application) => {
    await times(STREAMS, 10, (n) => application.addStream({ name: `S${n}`, subjects: [`s${n}.>`] }));
    return () => times(application.scaled(5000), 10, () => application.manager.getAccountInfo());
  },
};
