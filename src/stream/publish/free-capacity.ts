/**
 * Works out which new messages a stream can store without its limits removing older ones. A redrive, which sends dead
 * letters back as jobs, asks first, because `discard: old` would make room by dropping other jobs.
 *
 * Publishes that are in flight are not counted. If they use up the capacity, the stream removes as many messages as if
 * they had come after the redrive.
 */
import type { ReplicatedState } from '../replicated-state.ts';
import type { Capacity, CapacityRequest } from '../types.ts';

export class FreeCapacity implements Capacity {
  readonly #state: ReplicatedState;
  #messages = 0;
  #bytes = 0;
  /** Number of taken messages by subject, as a byte string. */
  readonly #bySubject = new Map<string, number>();

  constructor(state: ReplicatedState) {
    this.#state = state;
  }

  take({ subject, headers, payload }: CapacityRequest): string | undefined {
    const { config, store } = this.#state;
    const { maxMsgs, maxBytes, maxMsgsPerSubject } = config;
    const size = this.#state.messageBytes(subject.length, headers.length, payload.length);
    const key = subject.toString('latin1');
    const taken = this.#bySubject.get(key) ?? 0;
    const id = store.subjects.find(subject, 0, subject.length);
    const ofSubject = taken + (id < 0 ? 0 : store.subjects.countOf(id));
    if (maxMsgsPerSubject > 0 && ofSubject >= maxMsgsPerSubject) return 'maximum messages per subject exceeded';
    if (maxMsgs > 0 && store.messages + this.#messages >= maxMsgs) return 'maximum messages exceeded';
    if (maxBytes > 0 && store.bytes + this.#bytes + size > maxBytes) return 'maximum bytes exceeded';
    this.#messages++;
    this.#bytes += size;
    this.#bySubject.set(key, taken + 1);
    return undefined;
  }
}
