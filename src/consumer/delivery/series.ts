/**
 * Identifies the series of a consumer's deliveries (base/delivery/series-position.ts), in the same way on every leader.
 */
import { numericHash } from '../../base/text/short-hash.ts';
import type { CoreEnvironment } from '../core/environment.ts';
import type { ReplicatedConsumer } from '../state/replicated-state.ts';
import type { ConsumerConfig } from '../types.ts';

export class Series {
  #id = 0;
  /** The inputs of `#id`. A consumer with another id gets another `Series`. */
  #config: ConsumerConfig | undefined;
  #life = '';

  /** A stream that was created again counts its consumers from 1, so their time of creation is part of the result. */
  idOf({ id, name, createdUs, config }: ReplicatedConsumer, stream: CoreEnvironment['stream']): number {
    const { life } = stream;
    if (config === this.#config && life === this.#life) return this.#id;
    this.#config = config;
    this.#life = life;
    const facts = JSON.stringify([
      stream.account,
      stream.config.name,
      life,
      name,
      id,
      createdUs,
      config.filterSubjects,
    ]);
    return (this.#id = numericHash(facts));
  }
}
