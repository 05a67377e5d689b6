/**
 * Fires message schedules on a timer of the stream's leader: works out when each is due, and proposes the message that
 * it creates. Everything follows from the stored schedules and the times when they last fired. So the leader of the
 * next term computes the plan again, and a schedule that missed several times fires once. So does one that has
 * waited for capacity in a stream with `discard: new`.
 */
import { reportIfBug } from '../../base/caught-bugs.ts';
import { UnavailableError } from '../../base/errors.ts';
import type { Logger } from '../../base/logger.ts';
import { CLOCK_CHECK_MS } from '../../base/time-limits.ts';
import { US_PER_MS } from '../../base/time/units.ts';
import { pause, type Runtime } from '../../base/runtime.ts';
import { DeadlineHeap } from '../expiry/deadline-heap.ts';
import type { MessageReader } from '../records/message-reader.ts';
import type { ProducedMessage } from '../entries/produced-batch.ts';
import { emptyMessageView, readMessage } from '../messages/message-format.ts';
import { PublishChecks } from '../publish/publish-checks.ts';
import { transformed, transformOf } from '../publish/subject-rewriter.ts';
import type { ReplicatedState } from '../replicated-state.ts';
import { SCHEDULE_RETRY_MS, SCHEDULES_TOGETHER_MS, UNREADABLE_RETRY_MS } from '../time-limits.ts';
import { productOf, ScheduleMessage } from './schedule-message.ts';
import { lastSeqOf } from '../store/store-queries.ts';
import { subjectFilter } from '../store/subject-filter.ts';
import type { UpkeepContext } from '../leader/upkeep-context.ts';
import { WallTimer } from '../wall-timer.ts';
import { leastTtl } from '../expiry/ttl-rewriter.ts';

const MAX_FIRING = 256;
const MAX_FIRING_BYTES = 512 * 1024;
/** The list of new schedules is cleared of removed ones when it is this many times as long as there are schedules. */
const MAX_FRESH_PER_SCHEDULE = 2;
/** Schedules that wait for capacity are tried again this far apart, however many there are. */
const RETRY_SPACING_US = 1000;

export class ScheduleKeeper {
  readonly #state: ReplicatedState;
  readonly #diskGate: UpkeepContext['diskGate'];
  readonly #gate: UpkeepContext['entryGate'];
  readonly #runtime: Runtime;
  readonly #clock: UpkeepContext['clock'];
  /** `NodeClock.movedUs` when all schedules were planned. */
  #plannedAfterUs = 0;
  readonly #logger: Logger;
  readonly #reader: MessageReader;
  readonly #produce: UpkeepContext['produce'];
  /** Planned schedules by sequence, ordered by when they are due on this node's clock. */
  readonly #due: DeadlineHeap;
  readonly #timer: WallTimer;
  readonly #unwatch: () => void;
  /** New schedules that are not planned yet. */
  #fresh: number[] = [];
  readonly #checks: PublishChecks;
  /** When the last of the schedules that wait for capacity is tried again. */
  #lastRetryUs = 0;
  #isPlanned = false;
  /** Every schedule that was stored before this time of day is planned. */
  #plannedUs = 0;
  #isBusy = false;
  #isOver = false;

  constructor(options: UpkeepContext) {
    this.#state = options.state;
    this.#checks = new PublishChecks(options.state);
    this.#diskGate = options.diskGate;
    this.#gate = options.entryGate;
    this.#runtime = options.runtime;
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#reader = options.reader;
    this.#produce = options.produce;
    this.#due = new DeadlineHeap((seq) => this.#state.schedules.has(seq));
    this.#timer = new WallTimer(options.runtime, { minMs: SCHEDULES_TOGETHER_MS, maxMs: CLOCK_CHECK_MS }, () => {
      this.#fireDue();
    });
    this.#unwatch = options.state.schedules.watch((seq) => {
      const { schedules } = this.#state;
      if (this.#fresh.push(seq) <= MAX_FRESH_PER_SCHEDULE * schedules.size) return;
      this.#fresh = this.#fresh.filter((each) => schedules.has(each));
    });
  }

  /** Updates the plan and the timer. Call it when the leader is ready, and when entries were applied. */
  schedule(): void {
    if (this.#isBusy || this.#isOver || this.#gate.isClosed || this.#state.config.sealed) return;
    if (this.#isPlanned && this.#fresh.length > 0 && this.#isOverdue) this.#fireDue();
    else if (!this.#isPlanned || this.#fresh.length > 0) void this.#work(() => this.#plan());
    else if (this.#due.next !== Infinity) this.#timer.set(this.#due.next, this.#runtime.wallUs());
  }

  /** The clock was moved ahead on purpose, so the plan is still right, and only the timer is late. */
  timeSkipped(): void {
    this.#timer.cancel();
    this.schedule();
  }

  /** Time until the next schedule fires. At most 0 while one is being planned or fired. */
  get dueInMs(): number {
    if (this.#state.config.sealed) return Infinity;
    return this.#isBusy ? 0 : (this.#due.next - this.#runtime.wallUs()) / US_PER_MS;
  }

  /** The term is over. */
  end(): void {
    this.#isOver = true;
    this.#timer.cancel();
    this.#unwatch();
  }

  /** What was due before the last planning goes first, or a steady supply of new schedules would keep it from firing. */
  get #isOverdue(): boolean {
    return this.#due.next <= Math.min(this.#plannedUs, this.#runtime.wallUs());
  }

  #fireDue(): void {
    // If the clock has jumped, the old plan is wrong.
    if (this.#clock.node.movedUs === this.#plannedAfterUs) void this.#work(() => this.#fire());
    else this.#replan();
  }

  #replan(): void {
    this.#isPlanned = false;
    this.schedule();
  }

  /** Runs one task at a time. Changes that arrive meanwhile are handled afterwards. */
  async #work(task: () => Promise<void>): Promise<void> {
    this.#isBusy = true;
    this.#timer.cancel();
    try {
      if (this.#diskGate.isClosed) await this.#diskGate.whenOpen();
      if (!this.#isOver) await task();
    } catch (error) {
      // The stream was closed, or its state is being replaced.
      if (!(error instanceof UnavailableError)) throw error;
      this.#isPlanned = false;
      await pause(this.#runtime, SCHEDULE_RETRY_MS);
    } finally {
      this.#isBusy = false;
    }
    this.schedule();
  }

  async #plan(): Promise<void> {
    const fresh = this.#isPlanned ? this.#fresh : this.#allSchedules();
    this.#fresh = [];
    this.#isPlanned = true;
    this.#plannedUs = this.#runtime.wallUs();
    for (const seq of fresh) if (!this.#isOver) await this.#planOne(seq);
  }

  #allSchedules(): number[] {
    this.#due.clear();
    this.#lastRetryUs = 0;
    this.#plannedAfterUs = this.#clock.node.movedUs;
    return [...this.#state.schedules.seqs()];
  }

  async #planOne(seq: number): Promise<void> {
    const { schedules } = this.#state;
    const message = schedules.has(seq) ? await this.#reader.read(seq) : undefined;
    if (message === undefined || !schedules.has(seq)) return;
    if (message === 'unavailable') {
      this.#retryLater(seq);
      return;
    }
    const schedule = ScheduleMessage.parse(message);
    const nowUs = this.#runtime.wallUs();
    const next = schedule?.next({ ...this.#startOf(seq), nowUs, streamUs: this.#clock.nowUs() });
    if (next !== undefined) this.#due.push(next.atUs, seq);
    else this.#logger.warn({ seq, zone: schedule?.zone }, 'stream.schedule_not_understood');
  }

  /** The schedule, or the message that it copies, can't be read now. Other schedules don't wait for it. */
  #retryLater(seq: number): void {
    this.#due.push(this.#runtime.wallUs() + UNREADABLE_RETRY_MS * US_PER_MS, seq);
  }

  async #fire(): Promise<void> {
    const nowUs = this.#runtime.wallUs();
    // A schedule that is not planned yet may be due before the later ones of the plan.
    const untilUs = this.#fresh.length > 0 ? Math.min(this.#plannedUs, nowUs) : nowUs;
    const fired: number[] = [];
    const batch: ProducedMessage[] = [];
    let bytes = 0;
    for (let tried = 0; this.#due.next <= untilUs && tried < MAX_FIRING && bytes < MAX_FIRING_BYTES; tried++) {
      const seq = this.#due.pop();
      if (!this.#state.schedules.has(seq)) continue;
      const product = await this.#productOf(seq);
      if (product === 'unavailable') {
        this.#retryLater(seq);
        continue;
      }
      if (product !== undefined && (await this.#gate.pass(() => this.#mustWait(product)))) {
        this.#lastRetryUs = Math.max(nowUs + SCHEDULE_RETRY_MS * US_PER_MS, this.#lastRetryUs + RETRY_SPACING_US);
        this.#due.push(this.#lastRetryUs, seq);
        continue;
      }
      fired.push(seq);
      if (product === undefined) continue;
      batch.push(product);
      bytes += product.message.length;
    }
    try {
      if (batch.length > 0) await this.#produce(batch);
    } catch (error) {
      reportIfBug(error);
      // The term is over, or too many operations wait.
      await pause(this.#runtime, SCHEDULE_RETRY_MS);
    }
    for (const seq of fired) if (!this.#isOver) await this.#planOne(seq);
  }

  /** Replicas decide that again when they apply the message. Asking here keeps the attempts out of the log. */
  #mustWait({ message }: ProducedMessage): boolean {
    const view = emptyMessageView();
    readMessage(message, 0, message.length, view);
    const { subjectStart, headersStart, payloadStart, end } = view;
    this.#checks.trustProduced(view);
    return this.#checks.mustWait(
      view,
      this.#state.messageBytes(headersStart - subjectStart, payloadStart - headersStart, end - payloadStart),
    );
  }

  /** Creates the message of the schedule at `seq`. Undefined if the schedule isn't due. */
  async #productOf(seq: number): Promise<ProducedMessage | 'unavailable' | undefined> {
    const message = await this.#reader.read(seq);
    if (message === 'unavailable') return message;
    const schedule = message && ScheduleMessage.parse(message);
    const nowUs = this.#runtime.wallUs();
    const next = schedule?.next({ ...this.#startOf(seq), nowUs, streamUs: this.#clock.nowUs() });
    if (schedule === undefined || next === undefined || next.atUs > nowUs) return undefined;
    const { store, config } = this.#state;
    const transform = transformOf(config.subjectTransform, () => this.#runtime.random());
    const stored = (subject: string): Buffer => transformed(Buffer.from(subject), transform);
    const lastOn = (subject: string): Promise<number> =>
      this.#gate.passInSlices(lastSeqOf(store, subjectFilter([subject])), this.#runtime);
    // The source may be named as it is stored, or as it is published.
    const source =
      schedule.source === ''
        ? 0
        : (await lastOn(schedule.source)) || (await lastOn(stored(schedule.source).toString()));
    const content = source === 0 ? undefined : await this.#reader.read(source);
    if (content === 'unavailable') return content;
    const options = {
      nextUs: schedule.nextAfter(next.dueUs),
      leastTtl: leastTtl(config),
      subject: stored(schedule.target),
    };
    return { message: productOf(schedule, content, options), basis: seq, dueUs: next.dueUs };
  }

  #startOf(seq: number): { readonly firedUs: number; readonly storedUs: number } {
    const { schedules, store } = this.#state;
    return { firedUs: schedules.firedUs(seq), storedUs: store.timeOf(seq) };
  }
}
