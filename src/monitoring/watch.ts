/** Remembers the counters of streams and consumers from one look to the next, to compute their message rates. */
import type { ConsumerLoad } from './loads.ts';
import { MIN_RATE_INTERVAL_MS } from './time-limits.ts';

/** Weight of the latest interval in the average. */
const WEIGHT_OF_LATEST = 0.3;

/** Measurements kept for a stream, or for one of its consumers. */
export interface Track {
  /** Average growth of the counter per second. */
  rate: number;
  /** Whether it got a series last time. The caller sets this. */
  isShown: boolean;
  counter: number;
  countedMs: number;
  look: number;
  consumers: Map<string, Track> | undefined;
}

export class Watch {
  readonly #streams = new Map<number, Track>();
  #look = 0;
  #nowMs = 0;

  begin(nowMs: number): void {
    this.#look++;
    this.#nowMs = nowMs;
  }

  /** Returns what is stored about a stream. `counter` must grow with the number of stored messages. */
  stream(id: number, counter: number): Track {
    return this.#seen(this.#streams, id, counter);
  }

  consumer(stream: Track, { name, deliveredSeq }: ConsumerLoad): Track {
    stream.consumers ??= new Map<string, Track>();
    return this.#seen(stream.consumers, name, deliveredSeq);
  }

  /** Ends the examination. Streams and consumers that were not examined no longer exist. */
  end(): void {
    this.#forget(this.#streams);
    for (const { consumers } of this.#streams.values()) if (consumers !== undefined) this.#forget(consumers);
  }

  #forget<Key>(tracks: Map<Key, Track>): void {
    for (const [key, { look }] of tracks) if (look !== this.#look) tracks.delete(key);
  }

  #seen<Key>(tracks: Map<Key, Track>, key: Key, counter: number): Track {
    let track = tracks.get(key);
    if (track === undefined) {
      track = {
        rate: 0,
        isShown: false,
        counter,
        countedMs: this.#nowMs,
        look: 0,
        consumers: undefined,
      };
      tracks.set(key, track);
    }
    track.look = this.#look;
    const elapsedMs = this.#nowMs - track.countedMs;
    if (elapsedMs >= MIN_RATE_INTERVAL_MS) {
      const latest = Math.max(0, counter - track.counter) / (elapsedMs / 1000);
      track.rate += (latest - track.rate) * WEIGHT_OF_LATEST;
      track.counter = counter;
      track.countedMs = this.#nowMs;
    }
    return track;
  }
}
