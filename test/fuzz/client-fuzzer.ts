/**
 * Runs random clients against the front end, without sockets or clocks. Each input is sent whole, in two parts, and
 * sometimes byte by byte: the answers must be the same, and no state may remain after the client has left.
 */
import assert from 'node:assert/strict';
import { Duplex } from 'node:stream';
import { silentLogger } from '../../src/base/logger.ts';
import type { FrontEnd } from '../../src/server/front-end.ts';
import { collectGarbage } from '../harness/collect-garbage.ts';
import { SERVER_INFO } from '../server/harness.ts';
import { clientInput, randomNumbers } from './client-inputs.ts';
import { SteppedRuntime } from './stepped-runtime.ts';
import { fuzzWebSocket } from './websocket-fuzzer.ts';
import { createFrontEnd } from '../server/lone-front-end.ts';

/** One of this many inputs is also sent byte by byte. */
const BYTEWISE_SHARE = 8;
/** Inputs between two turns of the event loop, which sockets need for their events. */
const INPUTS_PER_TURN = 100;
const MAX_GROWTH_BYTES = 32 * 1024 * 1024;

export interface FuzzOptions {
  readonly count: number;
  readonly seed: number;
  /** One of this many seeds also creates a WebSocket client. */
  readonly webSocketShare: number;
}

/**
 * Sends `count` inputs.
 * @throws {AssertionError} with the command that repeats the failed input: `npm run fuzz -- 1 SEED`
 */
export async function fuzzClients(options: FuzzOptions): Promise<void> {
  const runtime = new SteppedRuntime();
  const limits = { maxControlLine: 200, maxPayload: 1000, maxClosedClients: 0 };
  const frontEnd = createFrontEnd({ runtime, logger: silentLogger, serverInfo: () => SERVER_INFO, limits });
  const before = liveBytes();
  for (let i = 0; i < options.count; i++) {
    const seed = options.seed + i;
    try {
      fuzzClient(seed, frontEnd, runtime);
      if (seed % options.webSocketShare === 0) await fuzzWebSocket(seed, frontEnd, runtime);
    } catch (error) {
      throw new Error(`the input of seed ${seed} failed: ${(error as Error).message}`, { cause: error });
    }
    if (i % INPUTS_PER_TURN === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  const growth = liveBytes() - before;
  assert.ok(growth < MAX_GROWTH_BYTES, `memory grew by ${Math.round(growth / 2 ** 20)} MiB`);
}

/** Resident memory would also count the young generation, which V8 may grow by 128 MiB. */
function liveBytes(): number {
  // The second collection waits until the buffers of the first are freed.
  collectGarbage();
  collectGarbage();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

function fuzzClient(seed: number, frontEnd: FrontEnd, runtime: SteppedRuntime): void {
  const below = randomNumbers(seed);
  const input = clientInput(below);
  const whole = answers(frontEnd, runtime, [input]);
  const cut = below(input.length + 1);
  assert.equal(answers(frontEnd, runtime, [input.subarray(0, cut), input.subarray(cut)]), whole, `cut at ${cut}`);
  if (below(BYTEWISE_SHARE) > 0) return;
  const bytes = Array.from(input, (_, at) => input.subarray(at, at + 1));
  assert.equal(answers(frontEnd, runtime, bytes), whole, 'byte by byte');
}

/** Returns all output that a client receives for `chunks`. */
function answers(frontEnd: FrontEnd, runtime: SteppedRuntime, chunks: readonly Buffer[]): string {
  let received = '';
  const transport = new Duplex({
    autoDestroy: false,
    read: () => undefined,
    write: (chunk: Buffer, _encoding, done) => {
      received += chunk.toString('latin1');
      done();
    },
  });
  const { connectionId } = frontEnd.accept(transport, { host: '127.0.0.1', port: 50_000 });
  for (const chunk of chunks) {
    // Send a copy and overwrite it afterwards, to detect a server that keeps a reference to it.
    const bytes = Buffer.from(chunk);
    transport.emit('data', bytes);
    runtime.runDeferred();
    bytes.fill(0);
  }
  transport.emit('end');
  transport.emit('close');
  runtime.runDeferred();
  assert.equal(frontEnd.connectionCount, 0, 'the connection is forgotten');
  assert.equal(frontEnd.router.account('$G').subscriptions, 0, 'no subscription is left');
  return received.replaceAll(`"client_id":${connectionId}`, '"client_id":0');
}
