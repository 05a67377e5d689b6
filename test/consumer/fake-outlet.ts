/** A fake outlet that records what consumers send to clients. Tests decide which subjects have subscribers. */
import type { MessageRun } from '../../src/base/delivery/message-run.ts';
import type { DeliveryTarget, Outlet } from '../../src/consumer/index.ts';

/** One thing that a consumer sent. */
export interface Sent {
  readonly kind: 'message' | 'status' | 'publish';
  /** The subject it was sent to: a client's inbox, a deliver subject, or the subject of an advisory or answer. */
  readonly to: string;
  /** The subject under which the message was stored. */
  readonly subject: string;
  readonly headers: string;
  readonly payload: string;
  readonly reply: string;
}

interface OpenTarget extends DeliveryTarget {
  interested: boolean;
  readonly queue: string | undefined;
  readonly wildcards: boolean;
  readonly onChange: () => void;
}

export class FakeOutlet implements Outlet {
  readonly sent: Sent[] = [];
  isShortOfMemory = false;
  readonly #targets = new Set<OpenTarget>();
  /** Subjects without a subscriber. For pull consumers, every other inbox counts as subscribed. */
  readonly #deaf = new Set<string>();
  /** Subscribers of deliver subjects: the subject alone, or with the name of a queue group. */
  readonly #listeners = new Set<string>();
  /** Subjects whose subscriber reads too slowly. */
  readonly slow = new Set<string>();
  /** How many more messages a subject accepts before it refuses them, though its subscriber still shows. */
  readonly takesOnly = new Map<string, number>();

  get openTargets(): number {
    return this.#targets.size;
  }

  listen(subject: string, queue?: string): void {
    this.#listeners.add(key(subject, queue));
    this.#deaf.delete(subject);
    this.#refresh();
  }

  /** Like `listen`, but consumers hear of it only when the result is called, as the router does at the end of a turn. */
  listenUnnoticed(subject: string): () => void {
    this.#listeners.add(key(subject, undefined));
    const targets = [...this.#targets].filter((target) => target.subject === subject);
    for (const target of targets) target.interested = true;
    return () => {
      for (const target of targets) target.onChange();
    };
  }

  leave(subject: string, queue?: string): void {
    this.#listeners.delete(key(subject, queue));
    this.#deaf.add(subject);
    this.#refresh();
  }

  openTarget(
    subject: string,
    options: { readonly queue: string | undefined; readonly wildcards: boolean; readonly onChange: () => void },
  ): DeliveryTarget {
    const target: OpenTarget = {
      subject,
      ...options,
      takesRuns: true,
      interested: this.#interested(subject, options),
      close: () => {
        this.#targets.delete(target);
      },
    };
    this.#targets.add(target);
    return target;
  }

  /** A worker is connected until the test calls `leave` with its name. */
  watchWorker(worker: string, onChange: () => void): DeliveryTarget {
    return this.openTarget(worker, { queue: undefined, wildcards: true, onChange });
  }

  deliver(target: DeliveryTarget, run: MessageRun): boolean {
    do if (!this.#deliverOne(target, run)) return false;
    while (run.advance());
    return true;
  }

  #deliverOne(target: DeliveryTarget, { message, reply, replyBytes }: MessageRun): boolean {
    const { buffer, subjectStart, headersStart, payloadStart, end } = message;
    return this.#take(target, {
      subject: buffer.toString('utf8', subjectStart, headersStart),
      headers: buffer.toString('utf8', headersStart, payloadStart),
      payload: buffer.toString('utf8', payloadStart, end),
      reply: reply.toString('utf8', 0, replyBytes),
    });
  }

  status(target: DeliveryTarget, headers: Buffer, reply = ''): boolean {
    this.sent.push({
      kind: 'status',
      to: target.subject,
      subject: target.subject,
      headers: headers.toString(),
      payload: '',
      reply,
    });
    return true;
  }

  publish(subject: string, payload: Buffer): void {
    this.sent.push({ kind: 'publish', to: subject, subject, headers: '', payload: payload.toString(), reply: '' });
  }

  isHeard(subject: string): boolean {
    return !this.#deaf.has(subject);
  }

  congested(target: DeliveryTarget): boolean {
    return this.slow.has(target.subject);
  }

  /** Returns what was sent since the last call. */
  take(): Sent[] {
    return this.sent.splice(0);
  }

  #take(target: DeliveryTarget, parts: Pick<Sent, 'subject' | 'headers' | 'payload' | 'reply'>): boolean {
    const left = this.takesOnly.get(target.subject);
    if (left === 0) return false;
    if (left !== undefined) this.takesOnly.set(target.subject, left - 1);
    if (!target.interested) return false;
    this.sent.push({ kind: 'message', to: target.subject, ...parts });
    return true;
  }

  #interested(subject: string, options: { readonly queue: string | undefined; readonly wildcards: boolean }): boolean {
    return options.wildcards ? !this.#deaf.has(subject) : this.#listeners.has(key(subject, options.queue));
  }

  #refresh(): void {
    for (const target of [...this.#targets]) {
      const interested = this.#interested(target.subject, target);
      if (interested === target.interested) continue;
      target.interested = interested;
      target.onChange();
    }
  }
}

function key(subject: string, queue: string | undefined): string {
  return queue === undefined ? subject : `${subject} ${queue}`;
}
