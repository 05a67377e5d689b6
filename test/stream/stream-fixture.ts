/** Owns setting up a stream over a `FakeGroup`, with a clock that tests control. */
import assert from 'node:assert/strict';
import type { Seq, TimestampUs } from '../../src/base/brand.ts';
import { silentLogger } from '../../src/base/logger.ts';
import type { Runtime, Timer } from '../../src/base/runtime.ts';
import type { PageSink, StateMachine } from '../../src/raft/index.ts';
import {
  createStream,
  emptyStoredMessage,
  MESSAGE_PREFIX_BYTES,
  storedMessageBytes,
  writeMessagePrefix,
  type ConsumerHost,
  type ReadBudget,
  type StoredMessage,
  type StreamConfig,
  type ConsumerMachine,
  type StreamInstance,
  type StreamOptions,
  type SubmissionOutcome,
  type StoreGate,
} from '../../src/stream/index.ts';
import { plainStreamConfig } from '../harness/stream-config.ts';
import { FakeGroup } from './fake-group.ts';

export const START_US = 1_700_000_000_000_000;

interface ScheduledTask {
  readonly atUs: number;
  readonly task: () => void;
  cancelled: boolean;
}

/** A clock that moves only in `advance`, which also runs deferred tasks and due timers. */
export class FakeRuntime implements Runtime {
  #nowUs = START_US;
  /** How far the wall clock was set forward, in milliseconds; negative if it was set back. */
  wallAheadMs = 0;
  #tasks: ScheduledTask[] = [];

  monotonicMs(): number {
    return this.#nowUs / 1000;
  }

  wallUs(): TimestampUs {
    return (this.#nowUs + this.wallAheadMs * 1000) as TimestampUs;
  }

  soon(task: () => void): void {
    queueMicrotask(task);
  }

  defer(task: () => void): void {
    this.after(0, task);
  }

  after(delayMs: number, task: () => void): Timer {
    const scheduled = { atUs: this.#nowUs + delayMs * 1000, task, cancelled: false };
    this.#tasks.push(scheduled);
    return {
      cancel() {
        scheduled.cancelled = true;
      },
    };
  }

  random(): number {
    return 0.5;
  }

  advance(ms: number): void {
    const untilUs = this.#nowUs + ms * 1000;
    for (;;) {
      this.#tasks = this.#tasks.filter(({ cancelled }) => !cancelled);
      const next = this.#tasks.reduce<ScheduledTask | undefined>(
        (least, each) => (least === undefined || each.atUs < least.atUs ? each : least),
        undefined,
      );
      if (next === undefined || next.atUs > untilUs) break;
      this.#nowUs = Math.max(this.#nowUs, next.atUs);
      next.cancelled = true;
      next.task();
    }
    this.#nowUs = untilUs;
  }

  /** Sets the clock back. */
  turnBack(ms: number): void {
    this.#nowUs -= ms * 1000;
  }
}

const nothing = (): undefined => undefined;

export const baseConfig: StreamConfig = plainStreamConfig({ duplicateWindowMs: 120_000 });

/**
 * Records the events that it receives from the stream. It needs the messages for whose subject `interest` returns true.
 */
export class RecordingConsumers implements ConsumerMachine {
  readonly events: string[] = [];
  interest: (subject: string) => boolean = () => true;
  pagesWritten: readonly (readonly [Buffer, Buffer])[] = [[Buffer.from('k'), Buffer.from('v')]];
  restored: readonly (readonly [Buffer, Buffer])[] = [];
  onOperation: (body: Buffer) => unknown = (body) => body.toString();
  onProposal: () => void = () => undefined;
  readonly registry: ConsumerMachine['registry'] = {
    size: 0,
    digest: 0,
    pages: {
      begin: () => this.events.push('begin'),
      write: (sink) => {
        for (const [key, value] of this.pagesWritten) sink.put(key, value);
        return true;
      },
      end: () => this.events.push('end'),
    },
    needs: (subject, start, end) => this.interest(subject.toString('utf8', start, end)),
    concernedBy: () => 0,
    redriveArrived: nothing,
    takePersistentPages: nothing,
  };
  readonly term: ConsumerMachine['term'] = {
    recorder: {
      canProposeAgain: nothing,
      beforeHeartbeat: nothing,
      rideAlong: () => {
        this.onProposal();
      },
    },
    messagesStored: (first, last) => this.events.push(`stored ${first}-${last}`),
    expiryGuard: nothing,
    beforeHandover: () => Promise.resolve(),
    staysLeader: nothing,
  };

  applyOperation(body: Buffer): unknown {
    return this.onOperation(body);
  }
  applyProgress(body: Buffer): void {
    this.events.push(`progress ${body.toString()}`);
  }
  messageRemoved(seq: Seq, subject: Buffer, start: number, end: number): void {
    this.events.push(`removed ${seq} ${subject.toString('utf8', start, end)}`);
  }
  messagesRemovedBelow(seq: Seq): void {
    this.events.push(`below ${seq}`);
  }
  startedAgain(): void {
    this.events.push('again');
  }
  statusChanged(): void {
    this.events.push('status');
  }
  configChanged(): void {
    this.events.push('config');
  }
  restore(pages: readonly (readonly [Buffer, Buffer])[]): void {
    this.restored = pages;
  }
  close(): void {
    this.events.push('close');
  }
}

export interface Publish {
  readonly subject: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly payload?: string;
}

export function encodeHeaders(headers: Readonly<Record<string, string>> = {}): string {
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
  return lines.length === 0 ? '' : `NATS/1.0\r\n${lines.join('')}\r\n`;
}

export function encodeMessages(messages: readonly Publish[]): Buffer {
  return Buffer.concat(
    messages.map(({ subject, headers, payload = '' }) => {
      const parts = [Buffer.from(subject), Buffer.from(encodeHeaders(headers)), Buffer.from(payload)] as const;
      const [subjectBytes, headersBytes, payloadBytes] = [parts[0].length, parts[1].length, parts[2].length];
      const buffer = Buffer.alloc(storedMessageBytes(subjectBytes, headersBytes, payloadBytes));
      writeMessagePrefix(buffer, 0, { subject: subjectBytes, headers: headersBytes, payload: payloadBytes });
      Buffer.concat(parts).copy(buffer, MESSAGE_PREFIX_BYTES);
      return buffer;
    }),
  );
}

export interface Fixture {
  readonly group: FakeGroup;
  readonly runtime: FakeRuntime;
  readonly consumerMachine: RecordingConsumers;
  readonly stream: StreamInstance;
  readonly machine: StateMachine;
  readonly host: ConsumerHost;
  /** Submits the messages together. Their outcome is set once the group has committed them. */
  readonly submit: (messages: readonly Publish[]) => { outcome: SubmissionOutcome | undefined };
  /** Publishes one message, and returns the parsed reply. */
  readonly publish: (subject: string, headers?: Readonly<Record<string, string>>, payload?: string) => unknown;
}

export function openFixture(
  config: Partial<StreamConfig> = {},
  runtime = new FakeRuntime(),
  domain?: string,
  gate?: StoreGate,
  purgeStep?: number,
  reads?: ReadBudget,
  knowsRules?: StreamOptions['knowsRules'],
): Fixture {
  const group = new FakeGroup();
  const consumerMachine = new RecordingConsumers();
  let host: ConsumerHost | undefined;
  const stream = createStream({
    account: 'A',
    config: { ...baseConfig, ...config },
    revision: 1,
    createdUs: START_US as TimestampUs,
    group,
    runtime,
    logger: silentLogger,
    domain,
    createConsumerMachine: (offered) => {
      host = offered;
      return consumerMachine;
    },
    ...(gate && { gate }),
    ...(purgeStep !== undefined && { purgeStep }),
    ...(reads && { reads }),
    ...(knowsRules && { knowsRules }),
  });
  group.attach(stream);
  consumerMachine.events.length = 0;
  const submit: Fixture['submit'] = (messages) => {
    const result: { outcome: SubmissionOutcome | undefined } = { outcome: undefined };
    stream.submit({
      messages: encodeMessages(messages),
      count: messages.length,
      settle(outcome) {
        if (result.outcome !== undefined) throw new Error('settled twice');
        result.outcome = outcome;
      },
    });
    return result;
  };
  return {
    group,
    runtime,
    consumerMachine,
    stream,
    machine: stream,
    host: host!,
    submit,
    publish(subject, headers, payload) {
      const result = submit([{ subject, ...(headers && { headers }), ...(payload !== undefined && { payload }) }]);
      group.run();
      const { outcome } = result;
      if (outcome?.kind !== 'applied') return outcome;
      const exception = outcome.exceptions[0];
      return exception === undefined
        ? { stream: 'S', seq: outcome.firstSeq }
        : (JSON.parse(exception.reply!) as unknown);
    },
  };
}

/** The messages from sequence `from` on, as text, up to the first that is not in memory. */
export function readAll(stream: StreamInstance, from = 1): string[] {
  const cursor = stream.openCursor({ position: from as Seq, filter: undefined, onReady: () => undefined });
  const found: string[] = [];
  while (cursor.advance() === 'message') found.push(describe(cursor.view));
  cursor.close();
  return found;
}

export function describe(message: StoredMessage): string {
  const subject = message.buffer.toString('utf8', message.subjectStart, message.headersStart);
  return `${message.seq} ${subject} ${message.buffer.toString('utf8', message.payloadStart, message.end)}`;
}

export function readOne(stream: StreamInstance, seq: number): string {
  const view = emptyStoredMessage();
  const step = stream.read(seq as Seq, view, () => undefined);
  return step === 'message' ? describe(view) : step;
}

/**
 * Writes a checkpoint in small steps, and runs `between` after each. `pages` changes only if the checkpoint is durable.
 */
export function checkpoint(
  machine: StateMachine,
  pages: Map<string, Buffer>,
  options: { readonly between?: () => void; readonly stepBytes?: number; readonly durable?: boolean } = {},
): void {
  machine.beginCheckpoint();
  const written: [string, Buffer | undefined][] = [];
  const sink: PageSink = {
    put: (key, value) => written.push([key.toString('latin1'), Buffer.from(value)]),
    delete: (key) => written.push([key.toString('latin1'), undefined]),
  };
  while (!machine.writePages(sink, options.stepBytes ?? 65_536)) options.between?.();
  const durable = options.durable ?? true;
  if (durable) {
    for (const [key, value] of written) {
      if (value === undefined) pages.delete(key);
      else pages.set(key, value);
    }
  }
  machine.endCheckpoint(durable);
}

/** The pages in the order of their keys, as a restore reads them. */
export async function* sortedPages(pages: ReadonlyMap<string, Buffer>): AsyncGenerator<readonly [Buffer, Buffer]> {
  const keys = [...pages.keys()].map((key) => Buffer.from(key, 'latin1')).sort((a, b) => Buffer.compare(a, b));
  for (const key of keys) {
    await Promise.resolve();
    yield [key, Buffer.from(pages.get(key.toString('latin1'))!)];
  }
}

/** Returns the header block of the message at `seq`, which must be readable at once. */
export function headersOf({ stream }: Fixture, seq: number): string {
  const view = emptyStoredMessage();
  assert.equal(
    stream.read(seq as Seq, view, () => undefined),
    'message',
  );
  return view.buffer.toString('utf8', view.headersStart, view.payloadStart);
}
