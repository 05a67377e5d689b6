/** Owns a real stream with real consumers, as the leader of a fake group and on a clock that the test moves. */
import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { TimestampUs } from '../../src/base/brand.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { createConsumers, type ConsumerConfig, type ConsumerSet } from '../../src/consumer/index.ts';
import { createStream, type StreamConfig } from '../../src/stream/index.ts';
import { plainStreamConfig } from '../harness/stream-config.ts';
import { FakeGroup } from '../stream/fake-group.ts';
import { encodeMessages, FakeRuntime, START_US, type Publish } from '../stream/stream-fixture.ts';
import { consumerConfig } from './configs.ts';
import { FakeOutlet } from './fake-outlet.ts';
import { place } from './scenario.ts';

export class Leader {
  readonly group = new FakeGroup();
  readonly runtime = new FakeRuntime();
  readonly outlet = new FakeOutlet();
  readonly stream: ReturnType<typeof createStream>;
  consumers!: ConsumerSet;
  /** Ack subjects of the messages of the last `pull`. */
  replies: readonly string[] = [];

  constructor(config: Partial<StreamConfig> = {}) {
    const { group, runtime, outlet } = this;
    const common = { runtime, logger: silentLogger };
    this.stream = createStream({
      ...common,
      account: 'A',
      config: plainStreamConfig(config),
      revision: 1,
      createdUs: START_US as TimestampUs,
      group,
      createConsumerMachine: (host) => (this.consumers = createConsumers(host, { ...common, outlet })),
    });
    group.attach(this.stream);
  }

  /** Stores the messages as one entry. */
  publish(messages: readonly Publish[]): void {
    this.stream.submit({
      messages: encodeMessages(messages),
      count: messages.length,
      settle: () => undefined,
    });
    this.group.run();
  }

  /** Commits entries and lets time pass until `isDone`. */
  async until(isDone: () => boolean): Promise<void> {
    for (let turns = 0; !isDone(); turns++) {
      assert.ok(turns < 5000);
      this.group.run();
      this.runtime.advance(1);
      await nextTurn();
    }
  }

  async settled<T>(promise: Promise<T>): Promise<T> {
    let isDone = false;
    const watched = promise.finally(() => (isDone = true));
    await this.until(() => isDone);
    return watched;
  }

  create(config: Partial<ConsumerConfig>): ReturnType<ConsumerSet['create']> {
    return this.consumers.create(consumerConfig(config), '');
  }

  async pull(name: string, batch: number): Promise<ReturnType<typeof place>[]> {
    this.outlet.take();
    this.consumers.pull(name, { reply: 'inbox', headers: Buffer.alloc(0), body: Buffer.from(`{"batch":${batch}}`) });
    await this.until(() => this.outlet.sent.length >= batch);
    const messages = this.outlet.take().filter(({ kind }) => kind === 'message');
    this.replies = messages.map(({ reply }) => reply);
    return messages.map(place);
  }
}
