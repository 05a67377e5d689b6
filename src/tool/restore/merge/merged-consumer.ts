/**
 * Gives a consumer of the running stream its position in the merged one. It gets exactly the messages that it has not
 * finished: of the backup, those that the consumer of its name there had left, and of the newer ones, those that it has
 * left itself. Unfinished messages that lie before finished ones are listed as passed over, and are delivered first.
 */
import type { ConsumerConfig } from '@nats-io/jetstream';
import type { ArchivedMessage } from '../../../archive/index.ts';
import { DEFAULT_ORDER_WINDOW } from '../../../base/api/setting-keys.ts';
import { SubjectMatcher } from '../../../base/matching/subjects.ts';
import type { ArchivedProgress, BackupConsumer } from '../../backup/archive-content.ts';
import { InexactMerge, mergedConsumerConfig } from './options.ts';

/** Each takes memory on every replica. */
const MAX_PASSED_OVER = DEFAULT_ORDER_WINDOW;
const START = { consumer_seq: 0, stream_seq: 0 };

interface ConsumerJson {
  readonly config: ConsumerConfig;
  readonly state: ArchivedProgress;
}

/** One of the two consumers, with its sequences in its own stream. */
class Side {
  readonly config: ConsumerConfig;
  readonly state: ArchivedProgress;
  /** Messages that have had all their attempts. */
  readonly #givenUp: ReadonlySet<number>;
  readonly #passedOver: ReadonlySet<number>;
  readonly #filter: SubjectMatcher | undefined;

  constructor({ config, state }: ConsumerJson) {
    this.config = config;
    this.state = state;
    const dead = (state._millrace?.dead ?? []).map(({ stream_seq: seq }) => seq);
    this.#givenUp = new Set([...dead, ...Object.keys(state._millrace_exhausted ?? {}).map(Number)]);
    this.#passedOver = new Set(state._millrace?.passed_over);
    const filters = [config.filter_subject ?? '', ...(config.filter_subjects ?? [])].filter(Boolean);
    this.#filter = filters.length > 0 ? new SubjectMatcher(filters) : undefined;
  }

  matches({ subject }: ArchivedMessage): boolean {
    return this.#filter?.matches(subject, 0, subject.length) ?? true;
  }

  /** `out`: with a worker. `delayed`: given back by one. */
  standingOf(seq: number): 'waiting' | 'out' | 'delayed' | 'givenUp' | 'done' {
    const delivery = this.state.pending?.[seq];
    if (delivery !== undefined) return delivery.Timestamp > 0 ? 'delayed' : 'out';
    if (this.#givenUp.has(seq)) return 'givenUp';
    return seq > this.state.delivered.stream_seq || this.#passedOver.has(seq) ? 'waiting' : 'done';
  }
}

/** Show it the backup's messages and then the newer ones, each in order. */
export class MergedConsumer {
  readonly #name: string;
  readonly #older: Side | undefined;
  readonly #running: Side;
  readonly #config: ConsumerConfig;
  /** The MQTT broker's consumers never refuse a merge. The backup's stays, and a message may come twice. */
  readonly #isLenient: boolean;
  /**
   * True if the running consumer was created to skip messages that the backup's consumer would have got, and has got
   * none.
   */
  readonly #isUnused: boolean;
  /** The messages that are to be delivered for the first time, in the merged stream. One more than may be listed. */
  readonly #waiting: number[] = [];
  /** The last newer message that the consumer is through with or has delayed, in the merged stream. */
  #reached = 0;
  #hasFinished = false;
  #lacksFilter = false;

  /** @throws {InexactMerge} */
  constructor({ name, json }: BackupConsumer, sameNamed: BackupConsumer | undefined, isLenient: boolean) {
    this.#name = name;
    this.#running = new Side(json as ConsumerJson);
    this.#older = sameNamed && new Side(sameNamed.json as ConsumerJson);
    this.#isLenient = isLenient;
    const [older, running] = [this.#older?.config, this.#running.config];
    this.#config = isLenient ? (older ?? running) : mergedConsumerConfig(name, older, running);
    const filtersOf = (config: ConsumerConfig): string => String(config.filter_subjects ?? config.filter_subject);
    const isOther = isLenient && older !== undefined && filtersOf(older) !== filtersOf(running);
    const skips = running.deliver_policy !== 'all' && (isLenient || this.#running.state.delivered.consumer_seq === 0);
    this.#isUnused = older !== undefined && (isOther || skips);
  }

  seeOlder(message: ArchivedMessage): void {
    const older = this.#older;
    const standing = older?.standingOf(message.seq) ?? (this.#startsBefore(message) ? 'waiting' : 'done');
    if (standing === 'done') return;
    if (!this.#running.matches(message))
      this.#lacksFilter ||= standing !== 'givenUp' && older?.matches(message) === true;
    else if (standing === 'waiting') this.#wait(message.seq);
  }

  /** `offset`: what the merge adds to its sequence. */
  seeNewer(message: ArchivedMessage, offset: number): void {
    if (this.#isUnused || !this.#running.matches(message)) return;
    const standing = this.#running.standingOf(message.seq);
    // A worker's ack for a message that is out would no longer find it.
    if (standing === 'waiting' || standing === 'out') this.#wait(offset + message.seq);
    else this.#reached = offset + message.seq;
    this.#hasFinished ||= standing === 'done' || standing === 'givenUp';
  }

  /** @throws {InexactMerge} */
  result(offset: number): BackupConsumer {
    const [name, config] = [this.#name, this.#config];
    if (this.#lacksFilter && !this.#isLenient) {
      throw new InexactMerge(
        `the filter of the consumer ${name} no longer matches messages that it had left in the backup`,
      );
    }
    const passedOver = this.#waiting.filter((seq) => seq < this.#reached);
    const mayPassOver = config.ack_policy === 'explicit' && !this.#isLenient;
    const canSkip = passedOver.length <= (mayPassOver ? MAX_PASSED_OVER : 0);
    if (this.#reached > 0 && canSkip) return { name, json: { config, state: this.#joinedState(offset, passedOver) } };
    if (this.#hasFinished && !this.#isLenient) {
      const problem = `the consumer ${name} has finished newer messages, and would get them again after the backup's`;
      throw new InexactMerge(`${problem}; if that does no harm, delete it first`);
    }
    const start = { consumer_seq: 0, stream_seq: Math.min(offset, (this.#waiting[0] ?? Infinity) - 1) };
    return { name, json: { config, state: this.#older?.state ?? { delivered: start, ack_floor: start } } };
  }

  /** Whether a consumer that the backup lacks would have begun before this message of it. */
  #startsBefore({ timestampUs }: ArchivedMessage): boolean {
    const { deliver_policy: policy, opt_start_time: time = '' } = this.#running.config;
    return policy === 'all' || (policy === 'by_start_time' && Date.parse(time) * 1000 <= timestampUs);
  }

  #wait(seq: number): void {
    if (this.#waiting.length <= MAX_PASSED_OVER) this.#waiting.push(seq);
  }

  #joinedState(offset: number, passedOver: readonly number[]): ArchivedProgress {
    const older: ArchivedProgress = this.#older?.state ?? { delivered: START };
    const running = this.#running.state;
    const earlier = older.delivered.consumer_seq;
    const isDelayed = (seq: number | string): boolean => this.#running.standingOf(Number(seq)) === 'delayed';
    const moved = <T>(bySeq: Readonly<Record<string, T>> = {}, keeps?: typeof isDelayed): [number, T][] =>
      Object.entries(bySeq).flatMap(([seq, value]) => (keeps?.(seq) === false ? [] : [[offset + Number(seq), value]]));
    const delays = moved(running.pending, isDelayed)
      .filter(([seq]) => seq <= this.#reached)
      .map(([seq, delivery]) => [seq, { ...delivery, Sequence: earlier + delivery.Sequence }] as const);
    const pending = { ...older.pending, ...Object.fromEntries(delays) };
    const delayed = [
      ...(older._millrace?.delayed ?? []),
      ...(running._millrace?.delayed ?? []).map((seq) => offset + seq).filter((seq) => seq in pending),
    ];
    const dead = [
      ...(older._millrace?.dead ?? []),
      ...(running._millrace?.dead ?? [])
        .map((each) => ({ ...each, stream_seq: offset + each.stream_seq }))
        .filter(({ stream_seq: seq }) => seq <= this.#reached),
    ];
    const exhausted = { ...older._millrace_exhausted, ...Object.fromEntries(moved(running._millrace_exhausted)) };
    const delivered = { consumer_seq: earlier + running.delivered.consumer_seq, stream_seq: this.#reached };
    const firstOpen = Object.keys(pending).reduce(
      (least, seq) => Math.min(least, Number(seq)),
      passedOver[0] ?? Infinity,
    );
    return {
      delivered,
      ack_floor: firstOpen === Infinity ? delivered : { ...(older.ack_floor ?? START), stream_seq: firstOpen - 1 },
      pending,
      redelivered: { ...older.redelivered, ...Object.fromEntries(moved(running.redelivered, isDelayed)) },
      ...(passedOver.length + delayed.length + dead.length > 0 && {
        _millrace: { passed_over: passedOver, delayed, dead },
      }),
      _millrace_exhausted: exhausted,
    };
  }
}

/** A consumer of a stream that has never had a message starts with the backup's, or after them, as its policy says. */
export function placedAfter({ name, json }: BackupConsumer, lastSeq: number): BackupConsumer {
  const { config } = json as ConsumerJson;
  const start = config.deliver_policy === 'all' ? START : { consumer_seq: 0, stream_seq: lastSeq };
  return { name, json: { config, state: { delivered: start, ack_floor: start } } };
}
