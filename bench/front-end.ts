/**
 * Measures the front end alone, over loopback sockets: `npm run bench -- front-end`. Prints one line of JSON per case. The clients
 * run in a process of their own and only count bytes, so that what is measured is the server.
 *
 * `front-end serve PORT` starts the server only, for other load generators.
 */
import { fork } from 'node:child_process';
import { silentLogger } from '../src/base/logger.ts';
import { SystemRuntime } from '../src/base/runtime.ts';
import type { FrontEnd } from '../src/server/front-end.ts';
import type { Publication } from '../src/router/types.ts';
import { RawClient } from '../test/rig/raw-client.ts';
import { expectBytes, sendRepeatedly } from './byte-flow.ts';
import { createFrontEnd } from '../test/server/lone-front-end.ts';

interface Case {
  readonly title: string;
  /** One operation, repeated `count` times. */
  readonly operation: string;
  readonly count: number;
  /** The subject to which a second connection subscribes, and how many bytes each message is for it. */
  readonly subscribe?: string;
  readonly bytesPerMessage?: number;
}

const body = (bytes: number): string => `${bytes}\r\n${'x'.repeat(bytes)}\r\n`;
const ACK = Buffer.from('{"stream":"S","seq":1234567}');

const CASES: readonly Case[] = [
  { title: 'publish 16 B, nobody subscribed', operation: `PUB foo ${body(16)}`, count: 4_000_000 },
  {
    title: 'publish 16 B to one subscriber',
    operation: `PUB foo ${body(16)}`,
    count: 2_000_000,
    subscribe: 'foo',
    bytesPerMessage: `MSG foo 1 ${body(16)}`.length,
  },
  {
    title: 'publish 1 KiB to one subscriber',
    operation: `PUB foo ${body(1024)}`,
    count: 400_000,
    subscribe: 'foo',
    bytesPerMessage: `MSG foo 1 ${body(1024)}`.length,
  },
  {
    title: 'publish 128 B with a reply that a capture answers',
    operation: `PUB js.x _I1.0.42 ${body(128)}`,
    count: 1_000_000,
    subscribe: '_I1.0.*',
    bytesPerMessage: `MSG _I1.0.42 1 ${ACK.length}\r\n`.length + ACK.length + 2,
  },
];

/** Answers captured messages the way a stream does: many at once, after the turn in which they came. */
function answerCaptured(frontEnd: FrontEnd): void {
  const replies = Buffer.alloc(4 * 1024 * 1024);
  const ends: number[] = [];
  const answer = (): void => {
    let start = 0;
    for (const end of ends) {
      frontEnd.router.publishReply('$G', replies, start, end, ACK, ACK.length);
      start = end;
    }
    ends.length = 0;
  };
  frontEnd.router.addCapture('$G', ['js.>'], {
    capture: ({ buffer, replyStart, replyEnd }: Publication) => {
      if (ends.length === 0) setImmediate(answer);
      const at = ends.at(-1) ?? 0;
      ends.push(at + buffer.copy(replies, at, replyStart, replyEnd));
      return true;
    },
  });
}

async function serve(port: number): Promise<FrontEnd> {
  const frontEnd = createFrontEnd({
    runtime: new SystemRuntime(),
    logger: silentLogger,
    port,
    serverInfo: (bound) => ({
      serverId: 'NBENCH',
      serverName: 'bench',
      version: '2.11.0',
      runtimeVersion: process.version,
      host: '127.0.0.1',
      port: bound,
      jetstream: false,
      xkey: '',
      apiLevel: 0,
      connectUrls: [],
      lameDuck: false,
    }),
  });
  answerCaptured(frontEnd);
  await frontEnd.listen();
  return frontEnd;
}

async function measure(port: number, measured: Case): Promise<void> {
  const { operation, count, subscribe, bytesPerMessage = 0 } = measured;
  const url = `nats://127.0.0.1:${port}`;
  const [publisher, subscriber] = [await RawClient.connect(url), await RawClient.connect(url)];
  const flow = subscribe === undefined ? undefined : await expectBytes(subscriber, subscribe, bytesPerMessage * count);
  const startMs = performance.now();
  await Promise.all([sendRepeatedly(publisher, operation, count), flow?.arrived]);
  const seconds = (performance.now() - startMs) / 1000;
  for (const client of [publisher, subscriber]) client.close();
  const perSecond = Math.round(measured.count / seconds);
  console.log(
    JSON.stringify({ case: measured.title, messages: measured.count, seconds: Number(seconds.toFixed(3)), perSecond }),
  );
}

const [role = 'all', port = '0'] = process.argv.slice(2);
if (role === 'load') {
  for (const measured of CASES) await measure(Number(port), measured);
} else {
  const frontEnd = await serve(Number(port));
  console.error(`listening on ${frontEnd.port}`);
  if (role === 'all') {
    const load = fork(import.meta.filename, ['load', String(frontEnd.port)]);
    load.once('exit', (code) => {
      process.exitCode = code ?? 1;
      void frontEnd.close();
    });
  }
}
