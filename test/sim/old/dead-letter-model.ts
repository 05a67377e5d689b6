/**
 * Owns the promise of dead letters, as the clients of a work queue see it. Every acknowledged job is done by a worker
 * or is in the dead-letter stream. No job is there twice, or without a reason, and each copy says where it came from.
 */

/** A job that no worker can do is terminated, rejected or left without an answer. */
export type Job = 'good' | 'term' | 'nak' | 'silent';

export interface Letter {
  readonly subject: string;
  readonly headers: string;
  readonly payload: string;
}

export const MAX_DELIVER = 3;

export class DeadLetterModel {
  /** Sequences of the acknowledged jobs, by payload. */
  readonly #published = new Map<string, number>();
  readonly #done = new Set<string>();
  readonly #terminated = new Set<string>();

  published(payload: string, seq: number): void {
    this.#published.set(payload, seq);
  }

  done(payload: string): void {
    this.#done.add(payload);
  }

  terminated(payload: string): void {
    this.#terminated.add(payload);
  }

  /** Returns the violations, given the content of the dead-letter stream once the work queue is empty. */
  check(letters: readonly Letter[]): string[] {
    const copied = new Set<string>();
    const violations: string[] = [];
    for (const letter of letters) {
      if (copied.has(letter.payload)) violations.push(`job ${letter.payload} has two dead letters`);
      if (!this.#isTruthful(letter)) violations.push(`a wrong dead letter: ${JSON.stringify(letter)}`);
      copied.add(letter.payload);
    }
    const lost = [...this.#published.keys()].filter((job) => !this.#done.has(job) && !copied.has(job));
    return [...violations, ...lost.map((job) => `job ${job} is neither done nor a dead letter`)];
  }

  #isTruthful({ subject, headers, payload }: Letter): boolean {
    const header = (name: string): string | undefined =>
      new RegExp(`\r\nMillrace-Dead-${name}: (.*)`).exec(headers)?.[1];
    // A job whose publish got no answer may be stored under any sequence.
    const seq = this.#published.get(payload) ?? Number(header('Sequence'));
    const hasReason =
      header('Reason') === 'term' ? this.#terminated.has(payload) : header('Deliveries') === String(MAX_DELIVER);
    return hasReason && header('Sequence') === String(seq) && subject === `dead.${header('Subject')}`;
  }
}
