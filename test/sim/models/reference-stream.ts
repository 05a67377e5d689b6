/**
 * Computes the expected content of a stream, by replaying its committed log into the simple model (stream-model.ts).
 */
import {
  BATCH_HEADER_BYTES,
  batchCount,
  ENTRY_ATOMIC_BATCH,
  ENTRY_BATCH,
  ENTRY_CONSUMER_OPERATION,
  ENTRY_CONSUMER_PROGRESS,
  ENTRY_OPERATION,
  ENTRY_SEQUENCED_BATCH,
  ENTRY_SEQUENCED_BATCH_WITH_IDS,
  ENTRY_PREFIX_BATCH,
  ENTRY_PRODUCED_BATCH,
  entryKind,
  entryLevel,
  entryPayload,
  entryRules,
  entryTimestamp,
} from '../../../src/stream/entries/entry-format.ts';
import { IDS_OUTLAST_PAUSE, LEVEL_OF } from '../../../src/stream/apply-level.ts';
import { shortageOf } from '../../../src/stream/messages/shortage-flag.ts';
import { MAX_ID_AGEING_US } from '../../../src/stream/time-limits.ts';
import type { LoggedOperation } from '../../../src/stream/entries/operation-applier.ts';
import { isStub, sequencedBatchLayout, sequencedTimeUs } from '../../../src/stream/entries/sequenced-batch.ts';
import { producedBatchLayout, producedReason } from '../../../src/stream/entries/produced-batch.ts';
import {
  emptyMessageView,
  isSourced,
  readMessage,
  subjectFilter,
  type MessageView,
  type StreamConfig,
} from '../../../src/stream/index.ts';
import type { Complain, PublishChecker, ShownMessage } from './checkers.ts';
import { ReferenceConsumers, type PersistentConsumers } from './reference-consumers.ts';
import { StreamModel } from './stream-model.ts';
import { TakenMessages, type Origin } from './taken-messages.ts';

export interface SentMessage {
  readonly id: string;
  readonly subject: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Starts with the id of the message and a space. */
  readonly payload: string;
}

type Shown = Omit<ShownMessage, 'seq'>;

export interface PersistentStream extends PersistentConsumers {
  readonly config: StreamConfig;
  readonly revision: number;
  readonly clockUs: number;
}

/** A message of a batch in the log. */
interface Logged {
  readonly shown: Shown;
  readonly isTaken: boolean;
  /** See `ModelMessage.shortage`. */
  readonly shortage: number | undefined;
}

export class ReferenceStream implements Origin {
  model: StreamModel;
  consumers: ReferenceConsumers;
  /** All messages that were ever stored, by sequence. */
  readonly stored = new Map<number, Omit<ShownMessage, 'seq'>>();
  readonly #erased: string[] = [];
  /** How often each payload is in the log. */
  readonly #copies = new Map<string, number>();
  readonly #sent = new Map<string, SentMessage>();
  readonly #publishes: PublishChecker;
  readonly #complain: Complain;
  readonly #taken: TakenMessages;
  /** Called for each message that a purge has removed. */
  onPurged: ((payload: string) => void) | undefined;
  #clockUs = 0;
  #revision = 1;

  constructor(
    config: StreamConfig,
    options: {
      readonly publishes: PublishChecker;
      readonly complain: Complain;
      readonly origin: (name: string) => Origin;
    },
  ) {
    const { publishes, complain, origin } = options;
    this.model = new StreamModel(config);
    this.consumers = new ReferenceConsumers(this.model, complain);
    this.#publishes = publishes;
    this.#complain = complain;
    this.#taken = new TakenMessages({ config: () => this.config, origin, complain });
  }

  /** State that is kept after a loss of all memory. */
  get persistent(): PersistentStream {
    return { config: this.config, revision: this.#revision, clockUs: this.#clockUs, ...this.consumers.persistent };
  }

  /** Continues with `persistent` after a loss of all memory. */
  restartAfterMemoryLoss(persistent: PersistentStream): void {
    const { config, revision, clockUs } = persistent;
    this.model = new StreamModel(config);
    this.consumers = new ReferenceConsumers(this.model, this.#complain);
    this.consumers.restore(persistent);
    this.#revision = revision;
    this.#clockUs = clockUs;
    this.stored.clear();
  }

  get config(): StreamConfig {
    return this.model.config;
  }

  /** The apply level of the latest entry. */
  get level(): number {
    return this.#taken.level;
  }

  isLive(seq: number): boolean {
    return this.model.messages.has(seq);
  }

  liveAfter(seq: number): number[] {
    return [...this.model.messages.keys()].filter((each) => each > seq);
  }

  /** Returns whether all messages of mirrored and sourced streams have arrived. */
  get isCaughtUp(): boolean {
    return this.#taken.isCaughtUp(this.model.lastSeq);
  }

  sending(message: SentMessage): void {
    this.#sent.set(message.id, message);
  }

  /** Applies the body of a committed entry. */
  apply(body: Buffer): void {
    if ((entryRules(body) & IDS_OUTLAST_PAUSE) !== 0 && this.config.mirror === undefined)
      this.model.postponeIds(Math.max(0, entryTimestamp(body) - this.#clockUs - MAX_ID_AGEING_US));
    this.#clockUs = Math.max(this.#clockUs, entryTimestamp(body));
    this.model.acceptsRemovals = entryLevel(body) >= LEVEL_OF.fullStreamAcceptsRemovals;
    this.model.purgesCountAtOnce = entryLevel(body) >= LEVEL_OF.purgeCountsAtOnce;
    this.#taken.level = entryLevel(body);
    switch (entryKind(body)) {
      case ENTRY_BATCH:
        this.#applyBatch(body);
        return;
      case ENTRY_OPERATION:
        this.#applyOperation(JSON.parse(entryPayload(body).toString()) as LoggedOperation);
        return;
      case ENTRY_ATOMIC_BATCH:
        this.#applyAtomic(body);
        return;
      case ENTRY_SEQUENCED_BATCH:
        this.#applySequenced(body, undefined);
        return;
      case ENTRY_SEQUENCED_BATCH_WITH_IDS:
        this.#applySequenced(body, this.#clockUs);
        return;
      case ENTRY_PREFIX_BATCH:
        this.#complain(`the log holds an entry of kind ${body[0]}, and no client asked for one`);
        return;
      case ENTRY_PRODUCED_BATCH:
        this.#applyProduced(body);
        return;
      case ENTRY_CONSUMER_OPERATION:
        this.consumers.applyOperation(entryPayload(body));
        return;
      case ENTRY_CONSUMER_PROGRESS:
        this.consumers.applyProgress(entryPayload(body));
        return;
      case undefined:
        this.#complain('the log holds an entry that the model does not understand');
    }
  }

  /** Time of the latest entry. */
  get clockUs(): number {
    return this.#clockUs;
  }

  /** Returns the messages that every replica must have now. */
  expected(): Map<number, Omit<ShownMessage, 'seq'>> {
    return new Map([...this.model.messages.keys()].map((seq) => [seq, this.stored.get(seq)!]));
  }

  #applyBatch(body: Buffer): void {
    this.#taken.beginEntry();
    for (const logged of this.#messagesOf(body)) {
      if (logged.isTaken) this.#source(logged);
      else this.#publish(logged);
    }
  }

  #source({ shown, shortage }: Logged): void {
    const { subject, headers, payload, timestampUs } = shown;
    const message = { subject, headers: parseHeaders(headers), payload, shortage };
    if (!this.#taken.sourced(shown, this.model.refusesCopy(message, timestampUs))) return;
    const outcome = this.model.source(message, timestampUs);
    if (outcome.kind === 'stored') this.#noteStored(outcome.seq, shown);
  }

  /** Applies messages that a mirror has copied. `clockUs` is defined if it remembers message ids. */
  #applySequenced(body: Buffer, clockUs: number | undefined): void {
    const { model } = this;
    const layout = sequencedBatchLayout(body)!;
    const view = emptyMessageView();
    if (model.config.mirror !== undefined && layout.count === 0) this.#passOver(layout.firstSeq - 1);
    let at = BATCH_HEADER_BYTES;
    for (let ordinal = 0; ordinal < layout.count; ordinal++, at = view.end) {
      readMessage(body, at, layout.messagesEnd, view);
      const seq = layout.firstSeq + ordinal;
      if (model.config.mirror === undefined || seq <= model.lastSeq) continue;
      if (isStub(view)) {
        this.#passOver(seq);
        continue;
      }
      const { shown, shortage } = this.#logged(body, view, sequencedTimeUs(body, layout, ordinal));
      this.#taken.mirrored(seq, model.lastSeq, shown);
      const { subject, headers, payload, timestampUs } = shown;
      const message = { subject, headers: parseHeaders(headers), payload, shortage };
      if (model.refusesCopy(message, timestampUs)) {
        this.#passOver(seq - 1);
        return;
      }
      model.place(seq, message, timestampUs, clockUs);
      this.#noteStored(seq, shown);
    }
  }

  #noteStored(seq: number, shown: Omit<ShownMessage, 'seq'>): void {
    this.stored.set(seq, { ...shown, timestampUs: this.model.times.get(seq)! });
  }

  /**
   * Payloads of erased messages that the log has only once: a client may also have sent a copy that was refused, or a
   * longer payload with the same beginning.
   */
  get erased(): string[] {
    const all = [...this.#copies.keys()];
    const isInOther = (payload: string): boolean => all.some((other) => other !== payload && other.includes(payload));
    return this.#erased.filter((payload) => payload !== '' && this.#copies.get(payload) === 1 && !isInOther(payload));
  }

  /** A mirror has skipped the next messages of its origin, up to `seq`. */
  #passOver(seq: number): void {
    const { model } = this;
    if (seq <= model.lastSeq) return;
    this.#taken.passedOver(model.lastSeq, seq);
    model.lastSeq = seq;
  }

  #logged(body: Buffer, view: MessageView, timestampUs: number): Logged {
    const shown = {
      timestampUs,
      subject: body.toString('utf8', view.subjectStart, view.headersStart),
      headers: body.toString('utf8', view.headersStart, view.payloadStart),
      payload: body.toString('utf8', view.payloadStart, view.end),
    };
    this.#copies.set(shown.payload, (this.#copies.get(shown.payload) ?? 0) + 1);
    return { shown, isTaken: isSourced(view), shortage: shortageOf(body, view.start)?.errCode };
  }

  #applyAtomic(body: Buffer): void {
    const messages = this.#messagesOf(body);
    const sent = messages.map((logged) => this.#sentAs(logged));
    if (!sent.every((message) => message !== undefined)) return;
    this.model.publishAtomic(sent, this.#clockUs).forEach((outcome, at) => {
      if (outcome.kind === 'stored') this.#noteStored(outcome.seq, messages[at]!.shown);
      this.#publishes.committed(sent[at]!.id, outcome);
    });
  }

  #messagesOf(body: Buffer): Logged[] {
    const view = emptyMessageView();
    const messages: Logged[] = [];
    let at = BATCH_HEADER_BYTES;
    for (let count = batchCount(body); count > 0; count--) {
      if (!readMessage(body, at, body.length, view)) {
        this.#complain('a committed batch does not hold what it counts');
        break;
      }
      at = view.end;
      messages.push(this.#logged(body, view, this.#clockUs));
    }
    return messages;
  }

  /** Applies a message that the stream itself has created, after checking it against its cause. */
  #applyProduced(body: Buffer): void {
    const view = emptyMessageView();
    const layout = producedBatchLayout(body)!;
    let at = BATCH_HEADER_BYTES;
    for (let ordinal = 0; ordinal < layout.count; ordinal++, at = view.end) {
      readMessage(body, at, layout.messagesEnd, view);
      const shown = {
        timestampUs: this.#clockUs,
        subject: body.toString('utf8', view.subjectStart, view.headersStart),
        headers: body.toString('utf8', view.headersStart, view.payloadStart),
        payload: body.toString('utf8', view.payloadStart, view.end),
      };
      this.#copies.set(shown.payload, Infinity);
      const reason = producedReason(body, layout, ordinal);
      this.#checkProduced(shown, reason);
      const { subject, headers, payload } = shown;
      const seq = this.model.produce({ subject, headers: parseHeaders(headers), payload }, reason, this.#clockUs);
      if (seq > 0) this.#noteStored(seq, shown);
    }
  }

  #checkProduced(shown: Omit<ShownMessage, 'seq'>, reason: { readonly basis: number; readonly dueUs: number }): void {
    const basis = this.model.messages.get(reason.basis);
    if (basis === undefined) return;
    if (reason.dueUs === 0) {
      if (!this.model.isDue(reason.basis, this.#clockUs)) this.#complain(`${reason.basis} left a marker too early`);
      if (shown.subject !== basis.subject || shown.payload !== '' || !shown.headers.includes('Nats-Marker-Reason: ')) {
        this.#complain(`${reason.basis} left a strange marker`);
      }
      return;
    }
    if (reason.dueUs > this.#clockUs) this.#complain(`schedule ${reason.basis} fired too early`);
    if (shown.subject !== basis.headers['Nats-Schedule-Target'] || shown.payload !== basis.payload) {
      this.#complain(`schedule ${reason.basis} produced something else`);
    }
  }

  #expireMessages(runs: readonly number[]): void {
    for (let at = 0; at < runs.length; at += 2) {
      for (let seq = runs[at]!; seq <= runs[at + 1]!; seq++) {
        if (!this.model.messages.has(seq)) continue;
        if (!this.model.isDue(seq, this.#clockUs)) this.#complain(`${seq} expired too early`);
        this.model.delete(seq);
      }
    }
  }

  #publish(logged: Logged): void {
    const { shown } = logged;
    const sent = this.#sentAs(logged);
    if (sent === undefined) return;
    const outcome = this.model.publish(sent, shown.timestampUs);
    if (outcome.kind === 'stored') this.#noteStored(outcome.seq, shown);
    this.#publishes.committed(sent.id, outcome);
  }

  /** Returns the client's message that was stored in this form. */
  #sentAs({ shown, shortage }: Logged): (SentMessage & Pick<Logged, 'shortage'>) | undefined {
    const id = shown.payload.split(' ', 1)[0]!;
    const sent = this.#sent.get(id);
    const same = sent?.payload === shown.payload && sent.subject === shown.subject;
    if (sent !== undefined && same && headerBlock(sent.headers) === shown.headers) return { ...sent, shortage };
    this.#complain(`the log holds ${id} with bytes that no client sent`);
    return undefined;
  }

  #applyOperation(operation: LoggedOperation): void {
    const { model } = this;
    switch (operation.op) {
      case 'configure':
        if (operation.revision <= this.#revision) return;
        this.#revision = operation.revision;
        model.configure(operation.config);
        this.#taken.configured();
        return;
      case 'purge': {
        const { filter } = operation;
        const compiled = filter === undefined ? undefined : subjectFilter([filter]);
        const before = [...model.messages];
        model.purge({
          ...(compiled && { matches: (subject) => compiled.matches(Buffer.from(subject), 0, subject.length) }),
          ...operation,
        });
        for (const [seq, { payload }] of before) if (!model.messages.has(seq)) this.onPurged?.(payload);
        return;
      }
      case 'inherit':
      case 'fork':
      case 'identify':
      case 'noteGap':
        return;
      case 'markSource':
        this.#taken.marked(operation.index, operation.mark[0]);
        return;
      case 'restartSource':
        this.#taken.restarted(operation.index, operation.seq);
        return;
      case 'rewindSource':
        this.#complain('a source goes back, and its origin has lost nothing');
        return;
      case 'startAgain':
        this.#complain('a mirror starts again, and its origin is the one that it was');
        return;
      case 'deleteMessage':
        if (operation.erase) this.#erased.push(model.messages.get(operation.seq)?.payload ?? '');
        model.delete(operation.seq);
        return;
      case 'expire':
        for (const seq of [...model.messages.keys()]) if (seq < operation.below) model.delete(seq);
        return;
      case 'sweep':
        // Simulated streams are so small that the configuration change itself has removed all messages.
        return;
      case 'expireMessages':
        this.#expireMessages(operation.runs);
    }
  }
}

function parseHeaders(block: string): Record<string, string> {
  const lines = block.split('\r\n').filter((line) => line.includes(': '));
  return Object.fromEntries(
    lines.map((line) => [line.slice(0, line.indexOf(': ')), line.slice(line.indexOf(': ') + 2)]),
  );
}

/** Formats headers as a header block. Without headers it is empty. */
export function headerBlock(headers: Readonly<Record<string, string>>): string {
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
  return lines.length === 0 ? '' : `NATS/1.0\r\n${lines.join('')}\r\n`;
}
