/** The `consumer` group of commands. */
import { group } from '../command.ts';
import { ADD, COPY, EDIT, RM } from './configure.ts';
import { CLUSTER, PAUSE, RESET, RESUME, UNPIN } from './control.ts';
import { FIND } from './find.ts';
import { GRAPH } from './graph.ts';
import { INFO, LS, REPORT, STATE } from './list-and-info.ts';
import { JOBS } from './open-jobs.ts';
import { NEXT, SUB } from './receive.ts';
import { REDRIVE } from './redrive.ts';

export const CONSUMER = group({
  summary: 'Create, inspect and read consumers of streams',
  commands: {
    add: ADD,
    edit: EDIT,
    info: INFO,
    ls: LS,
    report: REPORT,
    find: FIND,
    state: STATE,
    jobs: JOBS,
    graph: GRAPH,
    next: NEXT,
    sub: SUB,
    pause: PAUSE,
    resume: RESUME,
    unpin: UNPIN,
    reset: RESET,
    redrive: REDRIVE,
    copy: COPY,
    rm: RM,
    cluster: CLUSTER,
  },
  aliases: {
    create: 'add',
    new: 'add',
    update: 'edit',
    list: 'ls',
    nfo: 'info',
    query: 'find',
    cp: 'copy',
    delete: 'rm',
    del: 'rm',
    subscribe: 'sub',
    c: 'cluster',
  },
  examples: ['consumer add ORDERS worker', 'consumer next ORDERS worker', 'consumer report ORDERS'],
});
