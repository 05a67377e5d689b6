import { RULES_FOR_ALL, RULES_FOR_JAVASCRIPT, RULES_FOR_TYPESCRIPT } from './scripts/lint-rules.js';
import { BEYOND_BORDER, BORDER_IMPORTS, BORDER_RULES } from './scripts/machine-border.js';

/**
 * Which folders of src/ a folder may import. `server` may import all of them, and nobody imports `server`. `tool`, the
 * commands for people, is a client: of the others it knows only the form of backups.
 */
const MAY_IMPORT = {
  base: [],
  archive: ['base'],
  redrive: ['base'],
  console: ['base'],
  protocol: ['base'],
  mqtt: ['base', 'protocol'],
  storage: ['base'],
  raft: ['base', 'storage'],
  cluster: ['base', 'raft'],
  stream: ['base', 'raft'],
  consumer: ['base', 'raft', 'stream'],
  kv: ['base', 'stream'],
  sourcing: ['base', 'raft', 'stream'],
  api: ['base', 'raft', 'cluster', 'stream', 'consumer', 'kv', 'sourcing', 'redrive'],
};
const FOLDERS = [...Object.keys(MAY_IMPORT), 'server', 'tool'];

/**
 * Allowed imports between the folders of src/server/, so that none of them depends on itself by way of others. The
 * files beside them, and `assembly`, put the server together: they may import all of these, and none of these imports
 * them.
 */
const SERVER_MAY_IMPORT = {
  config: [],
  cli: ['config'],
  logging: ['config'],
  tls: ['config'],
  router: [],
  accounts: ['config', 'router'],
  client: ['config', 'logging', 'tls', 'router'],
  jetstream: ['router', 'client'],
  claims: ['config', 'client'],
  login: ['config', 'tls', 'client', 'claims'],
  leafnode: ['config', 'logging', 'tls', 'router', 'accounts', 'client', 'login'],
  mqtt: ['config', 'logging', 'router', 'accounts', 'client'],
  callout: ['config', 'tls', 'router', 'client', 'claims', 'login'],
  operator: ['config', 'tls', 'router', 'accounts', 'client', 'claims', 'login'],
  monitoring: ['config', 'tls', 'router', 'client', 'leafnode', 'jetstream'],
  system: ['config', 'router', 'accounts', 'client', 'callout', 'leafnode', 'jetstream', 'monitoring'],
};

/** The folders of src/raft/, lowest first. None imports a later one. */
const RAFT_FOLDERS = ['core', 'wire', 'group', 'host'];

/** Folders with a door other than their index.ts. The console's page shares only the shapes of its JSON. */
const DOORS = { storage: ['index.ts', 'format/index.ts'], console: ['shapes.ts'] };

/** Every folder is imported through its door (base is a leaf whose files are imported one by one). */
function importDirection(folder, allowed) {
  const forbidden = FOLDERS.filter((other) => other !== folder && !allowed.includes(other));
  const patterns = forbidden.map((other) => ({
    regex: `^(\\.\\./)+${other}/`,
    message: `${folder}/ must not import ${other}/.`,
  }));
  for (const other of allowed.filter((name) => name !== 'base')) {
    const doors = DOORS[other] ?? ['index.ts'];
    patterns.push({
      group: [`../**/${other}/**`, `!../**/client/${other}/**`, ...doors.map((door) => `!../**/${other}/${door}`)],
      message: `Import ${other}/ through its ${doors.join(' or ')}.`,
    });
  }
  return patterns;
}

function importDirectionInServer(folder, allowed) {
  const others = [...Object.keys(SERVER_MAY_IMPORT), 'assembly'];
  const forbidden = others.filter((other) => other !== folder && !allowed.includes(other));
  const patterns = forbidden.map((other) => ({
    regex: `^(\\.\\./)+${other}/`,
    message: `server/${folder}/ must not import server/${other}/.`,
  }));
  const whole = {
    regex: '^(\\.\\./)+(server|run|main|signals)\\.ts$',
    message: 'Only the assembly knows the whole server.',
  };
  return [...patterns, whole];
}

function importDirectionInRaft(folder) {
  const later = RAFT_FOLDERS.slice(RAFT_FOLDERS.indexOf(folder) + 1);
  return later.map((other) => ({
    regex: `^(\\.\\./)+${other}/`,
    message: `raft/${folder}/ must not import raft/${other}/.`,
  }));
}

const ONLY_FORMATS = { regex: '/storage/index', message: 'The core knows only storage/format/.' };

const FROM_SERVER = importDirection('server', Object.keys(MAY_IMPORT));

/** Forbidden imports by folder. The list of a later folder replaces that of an earlier one that contains it. */
const IMPORT_RULES = [
  ...Object.entries(MAY_IMPORT).map(([folder, allowed]) => [folder, importDirection(folder, allowed)]),
  ...RAFT_FOLDERS.map((folder) => [
    `raft/${folder}`,
    [...importDirection('raft', MAY_IMPORT.raft), ...importDirectionInRaft(folder)],
  ]),
  ['tool', importDirection('tool', ['base', 'archive'])],
  ['server', FROM_SERVER],
  ...Object.entries(SERVER_MAY_IMPORT).map(([folder, allowed]) => [
    `server/${folder}`,
    [...FROM_SERVER, ...importDirectionInServer(folder, allowed)],
  ]),
];

function withinBorder([folder, patterns]) {
  const imports = ['error', { patterns: [...patterns, ...BORDER_IMPORTS] }];
  return { files: [`src/${folder}/**/*.ts`], rules: { ...BORDER_RULES, 'no-restricted-imports': imports } };
}

function beyondBorder(path) {
  const [, patterns] = IMPORT_RULES.findLast(([folder]) => path.startsWith(`${folder}/`));
  const lifted = Object.fromEntries(Object.keys(BORDER_RULES).map((rule) => [rule, 'off']));
  return { files: [`src/${path}`], rules: { ...lifted, 'no-restricted-imports': ['error', { patterns }] } };
}

/** Keeps the deciding code in `files` pure. It repeats `patterns`, because a later list of imports replaces an earlier one. */
function pureCore(files, patterns) {
  const platform = { regex: '^node:', message: 'The core touches nothing of the platform.' };
  return {
    files: [files],
    rules: {
      'no-restricted-globals': ['error', 'Date', 'process', 'setTimeout', 'setInterval', 'setImmediate', 'performance'],
      'no-restricted-properties': ['error', { object: 'Math', property: 'random' }],
      'no-restricted-imports': ['error', { patterns: [...patterns, platform] }],
      'oxc/no-async-await': 'error',
      'node/no-top-level-await': 'error',
    },
  };
}

export default {
  plugins: ['typescript', 'oxc', 'node'],
  categories: { correctness: 'off' },
  // Lint needs all types anyway, so it also reports the compiler's errors.
  options: { typeAware: true, typeCheck: true, reportUnusedDisableDirectives: 'error' },
  ignorePatterns: ['src/cluster/generated/'],
  rules: RULES_FOR_ALL,
  overrides: [
    { files: ['**/*.ts'], rules: RULES_FOR_TYPESCRIPT },
    { files: ['**/*.{js,cjs}'], rules: RULES_FOR_JAVASCRIPT },
    { files: ['bin/*.js', '**/*.cjs'], env: { node: true }, rules: { 'typescript/no-require-imports': 'off' } },
    ...IMPORT_RULES.map(withinBorder),
    ...BEYOND_BORDER.map(beyondBorder),
    pureCore('src/raft/core/**/*.ts', [
      ...importDirection('raft', MAY_IMPORT.raft),
      ...importDirectionInRaft('core'),
      ONLY_FORMATS,
    ]),
    pureCore('src/consumer/{core,acks,delivery,pull}/**/*.ts', importDirection('consumer', MAY_IMPORT.consumer)),
    pureCore('src/mqtt/session/**/*.ts', importDirection('mqtt', MAY_IMPORT.mqtt)),
  ],
};
