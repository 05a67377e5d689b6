/** The `stream` group of commands. */
import { group } from '../command.ts';
import { BACKUP } from '../backup/index.ts';
import { CLOSE, REOPEN } from './close.ts';
import { CLUSTER } from './cluster.ts';
import { ADD, COPY, EDIT, SEAL } from './configure.ts';
import { FIND } from './find.ts';
import { GRAPH } from './graph.ts';
import { INFO, LS, REPORT, SUBJECTS } from './list-and-info.ts';
import { PURGE, RM } from './remove.ts';
import { RESTORE } from '../restore/index.ts';
import { GAPS, STATE } from './state.ts';
import { DELETE_MESSAGE, GET } from './stored-message.ts';
import { VIEW } from './view.ts';

export const STREAM = group({
  summary: 'Create, inspect, change and back up streams',
  commands: {
    add: ADD,
    edit: EDIT,
    info: INFO,
    ls: LS,
    report: REPORT,
    find: FIND,
    state: STATE,
    subjects: SUBJECTS,
    gaps: GAPS,
    graph: GRAPH,
    view: VIEW,
    get: GET,
    rmm: DELETE_MESSAGE,
    purge: PURGE,
    rm: RM,
    seal: SEAL,
    copy: COPY,
    backup: BACKUP,
    restore: RESTORE,
    close: CLOSE,
    reopen: REOPEN,
    cluster: CLUSTER,
  },
  aliases: {
    create: 'add',
    new: 'add',
    update: 'edit',
    list: 'ls',
    l: 'ls',
    i: 'info',
    nfo: 'info',
    subj: 'subjects',
    query: 'find',
    delete: 'rm',
    del: 'rm',
    'delete-message': 'rmm',
    cp: 'copy',
    snapshot: 'backup',
    c: 'cluster',
  },
  examples: [
    'stream add ORDERS --subjects "orders.>"',
    'stream info ORDERS',
    'stream edit ORDERS --max-age 30d --force',
  ],
});
