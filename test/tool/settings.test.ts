import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  COMMON_OPTIONS,
  connectionSettings,
  SavedContexts,
  type CommonOptions,
  type ConnectionSettings,
} from '../../src/tool/connection/index.ts';
import { ToolError, UsageError } from '../../src/tool/failure.ts';
import { parse } from '../../src/tool/parse.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { CommandLine } from './command-line.ts';

/** Hides the saved contexts of the user who runs the tests. */
const NO_CONTEXTS = { XDG_CONFIG_HOME: join(tmpdir(), 'millrace-has-no-contexts-here') };

function settings(words: readonly string[], env: NodeJS.ProcessEnv = {}): ConnectionSettings {
  const parsed = parse(COMMON_OPTIONS, words);
  assert.equal(parsed.kind, 'input');
  return connectionSettings(parsed.values as CommonOptions, { ...NO_CONTEXTS, ...env });
}

test('the server comes from the option, the environment, or is the local one, in this order', () => {
  assert.deepEqual(settings([]).servers, ['127.0.0.1:4222']);
  assert.deepEqual(settings([], { NATS_URL: 'nats://a:1,nats://b:2' }).servers, ['a:1', 'b:2']);
  assert.deepEqual(settings([], { NATS_URL: 'nats://a:1', MILLRACE_URL: 'm:3' }).servers, ['m:3']);
  assert.deepEqual(settings(['-s', 'x:1,y:2'], { NATS_URL: 'nats://a:1' }).servers, ['x:1', 'y:2']);
});

test('credentials come from options, the URL, or the environment, in this order', () => {
  const env = { NATS_USER: 'env', NATS_PASSWORD: 'env' };
  const who = ({ user, password, token }: ConnectionSettings): unknown => [user, password, token];
  assert.deepEqual(who(settings([], env)), ['env', 'env', undefined]);
  assert.deepEqual(who(settings(['-s', 'nats://u:p%40ss@h:1'], env)), ['u', 'p@ss', undefined]);
  assert.deepEqual(who(settings(['-s', 'nats://u:p@h:1', '--user', 'o', '--password', 'q'], env)), [
    'o',
    'q',
    undefined,
  ]);
  assert.deepEqual(who(settings(['-s', 'nats://secret@h:1'])), [undefined, undefined, 'secret']);
});

test('a tls:// URL and every TLS option switch TLS on', () => {
  assert.equal(settings([]).tls, undefined);
  assert.equal(settings(['-s', 'tls://h:1']).tls?.rejectUnauthorized, true);
  assert.equal(settings(['--tls-ca', 'ca.pem']).tls?.caFile, 'ca.pem');
  assert.equal(settings(['--tls-insecure']).tls?.rejectUnauthorized, false);
  assert.equal(settings(['--tlscert', 'c.pem', '--tlskey', 'k.pem']).tls?.keyFile, 'k.pem');
  assert.throws(() => settings(['--tls-cert', 'c.pem']), UsageError);
});

test('--domain and --js-api-prefix set the prefix of the JetStream API', () => {
  assert.equal(settings([]).apiPrefix, '$JS.API');
  assert.equal(settings(['--domain', 'hub']).apiPrefix, '$JS.hub.API');
  assert.equal(settings(['--js-api-prefix', 'from.hub.']).apiPrefix, 'from.hub');
  assert.throws(() => settings(['--domain', 'a', '--js-api-prefix', 'b']), UsageError);
});

test('invalid addresses are refused', () => {
  for (const url of ['http://h:1', 'nats://', 'a b@c@d']) assert.throws(() => settings(['-s', url]), UsageError, url);
});

test('the timeout can come from the environment', () => {
  assert.equal(settings([]).timeoutMs, 5000);
  assert.equal(settings([], { NATS_TIMEOUT: '2s' }).timeoutMs, 2000);
  assert.equal(settings(['--timeout', '1s'], { NATS_TIMEOUT: '2s' }).timeoutMs, 1000);
});

test('the error for an invalid timeout names its origin', () => {
  assert.throws(() => settings([], { NATS_TIMEOUT: 'soon' }), /^UsageError: NATS_TIMEOUT: "soon" is not a duration/);
  assert.throws(() => settings(['--timeout', '0']), /^UsageError: --timeout: at least a millisecond/);
});

test('options win over a saved context; the selected context is used only without a server', () => {
  const home = temporaryDirectory('contexts');
  const env = { XDG_CONFIG_HOME: home };
  const contexts = new SavedContexts(env);
  contexts.write('prod', { url: 'tls://p:1,p:2', user: 'u', password: 'p', jetstream_domain: 'hub' });
  const named = settings(['--context', 'prod', '--user', 'other'], { ...env, NATS_USER: 'env' });
  assert.deepEqual([named.servers, named.user, named.password], [['p:1', 'p:2'], 'other', 'p']);
  assert.deepEqual([named.apiPrefix, named.tls?.rejectUnauthorized], ['$JS.hub.API', true]);
  assert.deepEqual(settings([], env).servers, ['127.0.0.1:4222']);
  contexts.select('prod');
  assert.deepEqual(settings([], env).servers, ['p:1', 'p:2']);
  assert.deepEqual(settings([], { ...env, NATS_CONTEXT: 'prod', NATS_URL: 'x:1' }).servers, ['p:1', 'p:2']);
  for (const elsewhere of [settings(['-s', 'x:1'], env), settings([], { ...env, NATS_URL: 'x:1' })]) {
    assert.deepEqual([elsewhere.servers, elsewhere.user], [['x:1'], undefined]);
  }
  assert.throws(() => settings(['--context', 'nope'], env), ToolError);
  contexts.remove('prod');
  assert.deepEqual([contexts.names(), contexts.selected()], [[], undefined]);
});

test('a context in another encoding is refused, but can be listed and removed', async () => {
  const env = { XDG_CONFIG_HOME: temporaryDirectory('contexts') };
  const contexts = new SavedContexts(env);
  for (const name of ['office', 'prod']) contexts.write(name, { url: 'p:1' });
  writeFileSync(contexts.pathOf('office'), Buffer.from('{"description":"Büro"}', 'latin1'));
  assert.throws(() => contexts.read('office'), /unreadable character/);
  assert.match((await new CommandLine('').run(['context', 'ls'], { env })).stdout, /office[^]*prod/);
  contexts.remove('office');
  assert.deepEqual(contexts.names(), ['prod']);
});

test('copy, edit, select, previous and unselect work on contexts', async () => {
  const directory = temporaryDirectory('contexts');
  const millrace = new CommandLine('');
  const context = (...words: string[]): ReturnType<typeof millrace.run> =>
    millrace.run(['context', ...words], { env: { XDG_CONFIG_HOME: directory, EDITOR: undefined } });
  const selected = (): string | undefined => new SavedContexts({ XDG_CONFIG_HOME: directory }).selected();
  await context('save', 'prod', '--server', 'nats://a:1', '--user', 'anna', '--select');
  assert.match((await context('copy', 'prod', 'test', '--server', 'nats://b:2')).stdout, /url: +nats:\/\/b:2\n/);
  assert.match((await context('copy', 'prod', 'test')).stderr, /test exists already/);
  assert.match((await context('edit', 'test', '--description', 'For tests')).stdout, /description: +For tests\n/);
  assert.match((await context('edit', 'test')).stderr, /nothing to change/);
  await context('select', 'test');
  assert.equal(selected(), 'test');
  assert.equal((await context('previous')).stdout, 'prod is selected.\n');
  await context('unselect');
  assert.equal(selected(), undefined);
  await context('previous');
  assert.equal(selected(), 'prod');
});
