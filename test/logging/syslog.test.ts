/** The log against syslog daemons of the test's own, on loopback and in a temporary folder. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { type AddressInfo, createServer, type ListenOptions, type Socket } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { createLogger, type ServerLog } from '../../src/logging/log.ts';
import { localSyslog } from '../../src/logging/syslog.ts';
import { load, problemsOf } from '../config/fixture.ts';
import { RecordingSink } from '../harness/recording-sink.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { waitFor } from '../harness/wait-for.ts';

const TAG = `millrace[${process.pid}]`;
const HAS_LOGGER = String(spawnSync('logger', ['--version']).stdout).includes('util-linux');

function logTo(t: TestContext, address: string, stderr = new RecordingSink()): ServerLog {
  const log = createLogger(load(`remote_syslog: "${address}", debug: true`).options.log, 'millrace', () => stderr);
  t.after(() => {
    log.close();
  });
  return log;
}

async function streamDaemon(t: TestContext, at: ListenOptions) {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.on('data', (chunk) => (daemon.text += chunk.toString()));
  });
  await once(server.listen(at), 'listening');
  t.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const daemon = { text: '', sockets, port: (server.address() as AddressInfo).port };
  return daemon;
}

test('over UDP, each line is a datagram with its severity, the time, the host and the process', async (t) => {
  const daemon = createSocket('udp4');
  const lines: string[] = [];
  daemon.on('message', (line) => lines.push(line.toString().replace(/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ/, 'TIME')));
  await once(daemon.bind(0, '127.0.0.1'), 'listening');
  t.after(() => daemon.close());
  const { logger } = logTo(t, `udp://127.0.0.1:${daemon.address().port}`);
  logger.debug({}, 'a');
  logger.info({ stream: 'S' }, 'b');
  logger.warn({}, 'c\n<0>forged');
  logger.error({}, 'd');
  await waitFor('four lines', () => lines.length === 4);
  logger.fatal({}, 'e'.repeat(100_000));
  await waitFor('five lines', () => lines.length === 5);
  assert.deepEqual(
    lines,
    [
      [7, 'a'],
      [5, 'b stream=S'],
      [4, 'c <0>forged'],
      [3, 'd'],
      [2, 'e'.repeat(60_000)],
    ].map(([severity, text]) => `<${severity}>TIME ${hostname()} ${TAG}: ${text}\n`),
  );
});

test('lines go to stderr while a daemon is away, and to the daemon again afterwards', async (t) => {
  const daemon = await streamDaemon(t, { host: '127.0.0.1', port: 0 });
  const stderr = new RecordingSink();
  const { logger } = logTo(t, `tcp://127.0.0.1:${daemon.port}`, stderr);
  logger.info({}, 'first');
  await waitFor('the first line', () => daemon.text.endsWith(': first\n'));
  daemon.sockets[0]!.destroy();
  await waitFor('the notice', () => /^.*\[WRN\] syslog: /.test(stderr.text));
  await waitFor('a line at the daemon', () => {
    logger.info({}, 'again');
    return daemon.text.endsWith(': again\n');
  });
  assert.match(stderr.text, /\[INF\] again\n/);
});

test('every line for an absent UDP daemon goes to stderr once, also around the next attempts', async (t) => {
  const gone = createSocket('udp4');
  await once(gone.bind(0, '127.0.0.1'), 'listening');
  const { port } = gone.address();
  await once(gone.close(), 'close');
  const stderr = new RecordingSink();
  const { logger } = logTo(t, `udp://127.0.0.1:${port}`, stderr);
  const sent: string[] = [];
  const untilMs = performance.now() + 1_200;
  await waitFor('the second attempt', () => {
    for (let burst = 0; burst < 3; burst++) logger.info({}, `line-${sent.push(`line-${sent.length + 1}`)}`);
    return performance.now() > untilMs;
  });
  await waitFor('the last line', () => stderr.text.includes(`${sent.at(-1)!}\n`));
  assert.deepEqual(stderr.text.match(/line-\d+/g), sent);
  assert.equal(stderr.text.match(/syslog: .*ECONNREFUSED/g)?.length, 1);
});

test('a reload moves the log to another daemon, and a log file comes before any daemon', async (t) => {
  const directory = temporaryDirectory('syslog');
  const [one, other] = [join(directory, 'one'), join(directory, 'other')];
  const daemons = [await streamDaemon(t, { path: one }), await streamDaemon(t, { path: other })] as const;
  const log = logTo(t, `unix://${one}`);
  log.logger.info({}, 'before');
  await waitFor('the first line', () =>
    /^<5>\w{3} [ \d]\d \d\d:\d\d:\d\d millrace\[\d+\]: before\n$/.test(daemons[0].text),
  );
  log.configure(load(`remote_syslog: "unix://${other}", log_file: "${directory}/log"`).options.log);
  log.logger.info({}, 'filed');
  log.configure(load(`remote_syslog: "unix://${other}"`).options.log);
  log.logger.info({}, 'after');
  await waitFor('the last line', () => daemons[1].text.endsWith(': after\n'));
  assert.doesNotMatch(daemons[0].text + daemons[1].text, /filed/);
});

test(
  "the machine's own daemon gets lines of the facility for daemons",
  { skip: !HAS_LOGGER && 'needs logger from util-linux' },
  async (t) => {
    const path = join(temporaryDirectory('syslog'), 'log');
    const fallback = { stderr: new RecordingSink(), warn: () => undefined };
    assert.throws(() => localSyslog('millrace', fallback, [path]), /error connecting to syslog: there is no socket at/);
    const daemon = await streamDaemon(t, { path });
    const sink = localSyslog('millrace', fallback, [path]);
    t.after(() => {
      sink.close();
    });
    sink.write({ level: 'warn', prefix: '', body: 'careful' });
    await waitFor('the line', () => daemon.text.startsWith('<28>') && daemon.text.includes(`${TAG}: careful`));
  },
);

test('an address of another kind is refused', () => {
  for (const address of ['host:514', 'http://host', 'udp://', 'unix://']) {
    assert.match(problemsOf(`remote_syslog: "${address}"`).join(), /is not an address such as udp:/, address);
  }
});
