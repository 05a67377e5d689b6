/** Finds out which of a backup's messages the newer ones would have replaced, had they been published after them. */
import type { ArchivedMessage } from '../../../archive/index.ts';
import { headerValue } from '../../../base/headers/header-block.ts';
import { countedBytes } from '../../../base/api/message-size.ts';
import type { StreamDocument } from '../../streams/stream-config.ts';
import { limitOf } from './options.ts';

interface Subject {
  /** The number of newer messages, and the sequence of the last. */
  count: number;
  lastSeq: number;
  /** True if one of them has removed all earlier messages of the subject. */
  isRolledUp: boolean;
  /** The backup's messages that are left so far, oldest first. Only under a limit for each subject. */
  older?: { readonly seq: number; readonly bytes: number }[];
  /** The backup's messages up to this sequence are replaced. */
  replacedThrough: number;
}

export interface Size {
  messages: number;
  bytes: number;
}

/** Show it the newer messages, and then the backup's. Its memory follows the subjects of the newer ones. */
export class NewerSubjects {
  /** The sizes of the newer messages, and of the backup's remaining ones. */
  readonly newer: Size = { messages: 0, bytes: 0 };
  readonly older: Size = { messages: 0, bytes: 0 };
  /** A subject that both have, and one whose limit replaces a message of the backup. */
  shared: string | undefined;
  overfull: string | undefined;
  /** The highest number of newer messages on one subject. */
  maxCount = 0;
  readonly #config: StreamDocument;
  readonly #subjects = new Map<string, Subject>();
  #isAllRolledUp = false;

  /** `config`: that of the merged stream. */
  constructor(config: StreamDocument) {
    this.#config = config;
  }

  seeNewer(message: ArchivedMessage): void {
    const subject = this.#obtain(message.subject.toString('latin1'));
    subject.lastSeq = message.seq;
    this.maxCount = Math.max(this.maxCount, ++subject.count);
    this.newer.messages++;
    this.newer.bytes += this.#bytesOf(message);
    if (message.headers.length === 0) return;
    const header = (name: string): string | undefined => headerValue(message.headers, name, 'latin1');
    // A server refuses these headers unless the stream allows them, so they have had their effect.
    const rollup = header('Nats-Rollup')?.toLowerCase();
    this.#isAllRolledUp ||= rollup === 'all';
    subject.isRolledUp ||= rollup === 'sub';
    if (this.#config.allow_msg_schedules !== true) return;
    subject.isRolledUp ||= header('Nats-Schedule') !== undefined;
    const ended = header('Nats-Schedule-Next') === 'purge' ? header('Nats-Scheduler') : undefined;
    if (ended !== undefined) this.#obtain(ended).isRolledUp = true;
  }

  seeOlder(message: ArchivedMessage): void {
    const name = message.subject.toString('latin1');
    const subject = this.#subjects.get(name);
    if (subject !== undefined) this.shared ??= message.subject.toString();
    if (this.#isAllRolledUp || subject?.isRolledUp === true) return;
    const bytes = this.#bytesOf(message);
    this.older.messages++;
    this.older.bytes += bytes;
    const limit = limitOf(this.#config.max_msgs_per_subject);
    if (subject === undefined || limit === Infinity) return;
    if ((subject.older ??= []).push({ seq: message.seq, bytes }) + subject.count <= limit) return;
    const replaced = subject.older.shift()!;
    subject.replacedThrough = replaced.seq;
    this.older.messages--;
    this.older.bytes -= replaced.bytes;
    this.overfull ??= message.subject.toString();
  }

  /** Call it after all messages were shown. */
  keeps({ seq, subject: name }: ArchivedMessage): boolean {
    const subject = this.#subjects.get(name.toString('latin1'));
    return !this.#isAllRolledUp && (subject === undefined || (!subject.isRolledUp && seq > subject.replacedThrough));
  }

  /** The last newer message that may have replaced another in a stream with this limit for each subject. */
  lastReplacing(limit: number): number {
    let last = 0;
    for (const { count, lastSeq, isRolledUp } of this.#subjects.values()) {
      if (isRolledUp || count >= limit) last = Math.max(last, lastSeq);
    }
    return last;
  }

  #obtain(name: string): Subject {
    let subject = this.#subjects.get(name);
    if (subject === undefined) {
      this.#subjects.set(name, (subject = { count: 0, lastSeq: 0, isRolledUp: false, replacedThrough: 0 }));
    }
    return subject;
  }

  #bytesOf({ subject, headers, payload }: ArchivedMessage): number {
    return countedBytes(this.#config.storage ?? 'file', subject.length, headers.length, payload.length);
  }
}
