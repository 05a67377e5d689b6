/** Collects the acknowledgements that one published message needs from its streams. */
import { StoreError } from '../store/store-error.ts';
import type { Awaiting, Stored } from '../store/stream-link.ts';

/** Gathers the answers of the streams to one message. The first failure counts. */
export class PubAcks implements Awaiting {
  failure: StoreError | undefined;
  /** The answer of `$MQTT_msgs` to a message with an id. */
  outcome: 'stored' | 'duplicate' | StoreError | undefined;
  hasLeft = false;
  #open = 1;
  readonly #settled: (pubAcks: PubAcks) => void;

  /** `settled` is called once, possibly during `Dispatch.publish`. */
  constructor(settled: (pubAcks: PubAcks) => void) {
    this.#settled = settled;
  }

  /** Expects one further answer. */
  expecting(): this {
    this.#open++;
    return this;
  }

  answered(outcome?: object): void {
    if (outcome instanceof StoreError) this.failure ??= outcome;
    if (--this.#open === 0) this.#settled(this);
  }
}

/** Resolves when the requests that `send` has made are answered. */
export function failureOf(send: (pubAcks: PubAcks) => void): Promise<StoreError | undefined> {
  return new Promise((resolve) => {
    const pubAcks = new PubAcks(({ failure }) => {
      resolve(failure);
    });
    send(pubAcks);
    pubAcks.answered();
  });
}

export function notingDuplicate(pubAcks: PubAcks): Awaiting {
  return {
    answered: (outcome) => {
      const isDuplicate = (outcome as Stored).duplicate === true;
      pubAcks.outcome = outcome instanceof StoreError ? outcome : isDuplicate ? 'duplicate' : 'stored';
      pubAcks.answered(outcome);
    },
  };
}
