/** The `millrace.` keys in the metadata of consumers and streams: their values, refusals, updates and dormant keys. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  heldInBackup,
  NOTHING_HELD,
  requestedMetadata,
  withActive,
  type HeldSettings,
} from '../../src/base/api/setting-keys.ts';
import { jobSettingsOf, withJobSettings, type ConsumerConfig } from '../../src/consumer/index.ts';
import {
  APPLY_LEVEL,
  LEVEL_OF,
  streamSettingsOf,
  withStreamSettings,
  type StreamConfig,
} from '../../src/stream/index.ts';
import { changedMetadata, checkSwitchedOff } from '../../src/tool/streams/settings.ts';
import { consumerConfig } from '../consumer/configs.ts';
import { plainStreamConfig } from '../harness/stream-config.ts';

type Settings = Readonly<Record<string, string>>;

interface Circumstances {
  readonly held?: HeldSettings;
  readonly config?: Partial<ConsumerConfig>;
  readonly level?: number;
}

const metadataOf = (settings: Settings): Settings =>
  Object.fromEntries(Object.entries(settings).map(([name, value]) => [`millrace.${name}`, value]));

function resultOf(settings: Settings, { held = NOTHING_HELD, config, level = APPLY_LEVEL }: Circumstances) {
  const asked = consumerConfig({ ackPolicy: 'explicit', metadata: metadataOf(settings), ...config });
  return withJobSettings(asked, { stream: { subjects: ['jobs.>'] }, held, level });
}

function accepted(settings: Settings, circumstances: Circumstances = {}): ConsumerConfig {
  const result = resultOf(settings, circumstances);
  assert.ok(result.ok, JSON.stringify(result));
  return result.config;
}

function refusal(settings: Settings, circumstances: Circumstances = {}): string {
  const result = resultOf(settings, circumstances);
  assert.ok(!result.ok, JSON.stringify(settings));
  return result.error.description;
}

test("a consumer's settings are read from its metadata, and other keys change nothing", () => {
  const config = accepted({
    dead_letter: 'dead.mail',
    dead_letter_on: 'term',
    nak_delay: '0s, 1.1s,1m',
    max_delayed: '50',
    release_after_disconnect: '2s',
    order_by: 'tokens:3,2',
  });
  assert.deepEqual(config.jobs, {
    deadLetter: { prefix: 'dead.mail', onMaxDeliver: false, onTerm: true },
    nakDelaysMs: [0, 1100, 60_000],
    maxDelayed: 50,
    releaseAfterDisconnectMs: 2000,
    order: { by: { kind: 'tokens', positions: [3, 2] }, window: 100_000 },
  });
  assert.equal(
    jobSettingsOf(config).active.join(),
    'dead_letter,max_delayed,nak_delay,order_by,release_after_disconnect',
  );
  const byHeader = accepted({ order_by: 'header:Customer-Id', order_window: '7' });
  assert.deepEqual(byHeader.jobs?.order, { by: { kind: 'header', name: 'Customer-Id' }, window: 7 });
  assert.equal('jobs' in accepted({}, { config: { metadata: { millrace: 'a', 'Millrace.order_by': 'b' } } }), false);
});

test('a bad value is refused with the name of its key and the allowed values', () => {
  const bad = {
    dead_letter: ['', 'a.*', 'a.>', 'a..b', 'a b', '$JS.API', 'x'.repeat(256)],
    dead_letter_on: ['', 'nak', 'term,'],
    nak_delay: ['', '5', '-1s', '1s,,2s', '9000h', '1s,'.repeat(64) + '1s'],
    max_delayed: ['0', '-1', '1.5', '1e3', '1000001'],
    release_after_disconnect: ['0s', 'soon'],
    order_by: ['Subject', 'tokens:', 'tokens:0', 'tokens:2,2', 'header:', 'header:a b', 'header:a:b'],
    order_window: ['0', 'many'],
    results: ['', 'a..b', 'a b', 'a,', '>.a'],
  };
  for (const [name, values] of Object.entries(bad)) {
    for (const value of values) {
      const text = refusal({ dead_letter: 'dead', order_by: 'subject', [name]: value });
      assert.match(text, new RegExp(`^millrace\\.${name} must be .+, not "`));
    }
  }
  assert.match(
    refusal({ orderby: 'subject' }),
    /^unknown setting "millrace\.orderby", allowed are .*millrace\.order_by/,
  );
});

test('results need the level at which every node knows them', () => {
  assert.deepEqual(accepted({ results: 'jobs.out.>, jobs.log' }).jobs?.results, ['jobs.out.>', 'jobs.log']);
  assert.match(
    refusal({ results: 'jobs.out' }, { level: LEVEL_OF.resultsFinishJobs - 1 }),
    /0\.13 or later on all nodes, and that none has hold_apply_level/,
  );
});

test('settings that could have no effect are refused', () => {
  assert.equal(refusal({ order_window: '5' }), 'millrace.order_window requires millrace.order_by');
  assert.equal(refusal({ dead_letter_on: 'term' }), 'millrace.dead_letter_on requires millrace.dead_letter');
  assert.match(refusal({ order_by: 'subject' }, { config: { ackPolicy: 'all' } }), /requires the ack policy explicit/);
  assert.match(refusal({ nak_delay: '1s' }, { config: { direct: true } }), /direct consumer/);
});

test('a consumer may keep dead letters in its own stream only if its filter excludes them', () => {
  assert.match(refusal({ dead_letter: 'jobs.dead' }), /cycle/);
  assert.match(refusal({ dead_letter: 'jobs.dead' }, { config: { filterSubjects: ['jobs.*.>'] } }), /cycle/);
  accepted({ dead_letter: 'jobs.dead' }, { config: { filterSubjects: ['jobs.mail.>'] } });
});

test('keys that an earlier version stored have no effect until their value changes', () => {
  const old = { owner: 'me', order_by: 'subject', order_window: 'wide' };
  const held = { metadata: metadataOf(old), active: [] };
  assert.equal(accepted(old, { held }).jobs, undefined);
  const extended = accepted({ ...old, nak_delay: '1s' }, { held });
  assert.deepEqual(jobSettingsOf(extended).active, ['nak_delay']);
  assert.deepEqual(accepted({ ...old, nak_delay: '1s' }, { held: jobSettingsOf(extended) }), extended);
  assert.match(refusal({ ...old, owner: 'you' }, { held }), /^unknown setting/);
  assert.match(refusal({ ...old, order_by: 'tokens:1' }, { held }), /^millrace\.order_window must be/);
});

test('a restore renews the settings that were in force, and no others', () => {
  const settings = { order_by: 'subject', order_window: '9', nak_delay: '1s' };
  const held = heldInBackup(withActive(metadataOf(settings), ['order_by']));
  const { jobs } = accepted(settings, { held });
  assert.deepEqual([jobs?.order?.window, jobs?.nakDelaysMs], [9, []]);
});

test("a stream's settings are checked against the rest of its configuration", () => {
  const outcome = (settings: Settings, changes: Partial<StreamConfig> = {}): string => {
    const config = plainStreamConfig({ duplicateWindowMs: 1000, metadata: metadataOf(settings), ...changes });
    const result = withStreamSettings(config, NOTHING_HELD);
    return result.ok ? streamSettingsOf(result.config).active.join() : result.error.description;
  };
  assert.equal(outcome({ reads: 'linearizable', accept_dead_letters: 'true' }), 'accept_dead_letters,reads');
  assert.equal(outcome({ accept_dead_letters: 'false', closed: '{}' }), '');
  assert.equal(outcome({ reads: 'fast' }), 'millrace.reads must be linearizable or plain, not "fast"');
  assert.equal(outcome({ reads: 'plain' }), 'reads');
  assert.match(
    outcome({ order_by: 'subject' }),
    /allowed are millrace\.accept_dead_letters, millrace\.follow_new_origin, millrace\.reads$/,
  );
  assert.match(outcome({ follow_new_origin: 'true' }), /requires a mirror/);
  assert.match(outcome({ accept_dead_letters: 'true' }, { duplicateWindowMs: 0 }), /requires a duplicate window/);
  assert.match(outcome({ accept_dead_letters: 'true' }, { allowMsgCounter: true }), /counter/);
  assert.match(outcome({ accept_dead_letters: 'true' }, { subjects: [] }), /requires a stream with subjects/);
});

const ORDER = { order_by: 'subject', order_window: '50' };
const BOTH = { ...ORDER, dead_letter: 'dead' };
/** What a request names, the features that it lists as in force, and the settings that a consumer with `BOTH` then has. */
const UPDATES: readonly (readonly [sent: Settings, seen: readonly string[], result: Settings])[] = [
  [{}, [], BOTH],
  [{ rate: '5/s' }, [], { ...BOTH, rate: '5/s' }],
  [{ order_window: '9' }, [], { ...BOTH, order_window: '9' }],
  [{ order_window: '', rate: '' }, [], { order_by: 'subject', dead_letter: 'dead' }],
  [{ order_by: '' }, [], { dead_letter: 'dead' }],
  [{ ...BOTH, order_by: '' }, ['dead_letter', 'order_by'], { dead_letter: 'dead' }],
  [{ order_window: '50', dead_letter: 'dead' }, ['dead_letter', 'order_by'], { dead_letter: 'dead' }],
  [{ order_by: 'subject' }, ['dead_letter', 'order_by'], { order_by: 'subject' }],
  // The answer was copied before the consumer got its dead letters.
  [{}, ['order_by'], { dead_letter: 'dead' }],
];

test('an update keeps the settings that it leaves out, unless it empties them or has seen them', () => {
  const held = jobSettingsOf(accepted(BOTH));
  for (const [sent, seen, result] of UPDATES) {
    assert.deepEqual(requestedMetadata(withActive(metadataOf(sent), seen), held), metadataOf(result));
  }
});

test('an edit on the command line gives the same settings as the API, and names all of them', () => {
  const held = jobSettingsOf(accepted(BOTH));
  const present = withActive(held.metadata, held.active);
  for (const [sent, seen, result] of UPDATES) {
    const edited = changedMetadata(withActive(metadataOf(sent), seen), undefined, {}, present);
    assert.deepEqual(edited, withActive(metadataOf(result), held.active));
    assert.deepEqual(requestedMetadata(edited, held), metadataOf(result));
  }
  const switchedOff = changedMetadata({}, undefined, { order_by: 'none' }, present);
  assert.deepEqual(requestedMetadata(switchedOff, held), metadataOf({ dead_letter: 'dead' }));
  assert.equal(JSON.stringify(changedMetadata(present, undefined, {}, present)), JSON.stringify(present));
});

test('an update keeps no other metadata and no dormant key, and a misspelt empty key is not dropped', () => {
  const held = { metadata: { team: 'mail', ...metadataOf({ rate: 'fast', old: '1' }) }, active: [] };
  assert.deepEqual(requestedMetadata({ own: '' }, held), { own: '' });
  assert.deepEqual(requestedMetadata(metadataOf({ old: '', orderby: '' }), held), metadataOf({ orderby: '' }));
});

test('the command line refuses a creation that finds a setting which it was told to leave off', () => {
  const found = { 'millrace.rate': '5/s' };
  checkSwitchedOff('c', found, { order_by: 'none', rate: undefined });
  assert.throws(() => {
    checkSwitchedOff('c', found, { rate: 'none' });
  }, /c exists already, with the setting millrace\.rate/);
});
