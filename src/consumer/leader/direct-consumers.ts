/**
 * The direct consumers of a stream, which mirrors and sources create to read it. They exist on the leader only, and
 * their progress is not replicated: after a change of leader, the mirror or source creates a new one.
 */
import type { TimestampUs } from '../../base/brand.ts';
import { runAtOnce } from '../../base/concurrency/slices.ts';
import { subjectFilter, type StreamIndex } from '../../stream/index.ts';
import { startPosition } from '../delivery/start-position.ts';
import { RegistrationIndex, type Registration } from '../registration.ts';
import { ReplicatedConsumer } from '../state/replicated-state.ts';
import type { ConsumerConfig } from '../types.ts';
import type { ProgressSink, Recorded } from './progress-recorder.ts';

/** Direct consumers don't appear in the log, so they need no id. */
const NO_ID = 0;

export class DirectConsumers {
  readonly index = new RegistrationIndex();
  readonly #registrations = new Map<string, Registration>();

  get(name: string): Registration | undefined {
    return this.#registrations.get(name);
  }

  registrations(): IterableIterator<Registration> {
    return this.#registrations.values();
  }

  add(stream: StreamIndex, config: ConsumerConfig, createdUs: TimestampUs): Registration {
    const filter = subjectFilter(config.filterSubjects);
    const start = runAtOnce(startPosition(stream, config, filter));
    const replicated = new ReplicatedConsumer({ id: NO_ID, name: config.name, createdUs }, config, start.seq);
    replicated.initial = start.initial;
    const registration: Registration = { replicated, filter };
    this.#registrations.set(config.name, registration);
    this.index.add(registration);
    return registration;
  }

  configure(registration: Registration, config: ConsumerConfig): void {
    registration.replicated.config = config;
    this.index.setFilter(registration, subjectFilter(config.filterSubjects));
  }

  delete(registration: Registration): void {
    this.#registrations.delete(registration.replicated.name);
    this.index.remove(registration);
  }
}

/** Takes the progress of direct consumers, and drops it at once. */
export class UnrecordedProgress implements ProgressSink {
  readonly #answer: (reply: string) => void;

  constructor(answer: (reply: string) => void) {
    this.#answer = answer;
  }

  note(consumer: Recorded): void {
    consumer.log.clear();
  }

  hurry(): void {
    // No progress waits here.
  }

  answerWhenRecorded(consumer: Recorded, reply: string): void {
    consumer.log.clear();
    this.#answer(reply);
  }

  forget(): void {
    // This class keeps no state that it could forget.
  }
}
