/** Builds the JSON replies to publishes, except for the plain acknowledgement. */
import type { ApiError } from '../../base/api/api-errors.ts';
import type { Runtime } from '../../base/runtime.ts';

/** For each `err_code`, the latest refusal of a publish while this node led the stream. */
export type Refusals = ReadonlyMap<number, { readonly description: string; readonly atUs: number }>;

export class PublishReplies {
  readonly #refusals = new Map<number, { readonly description: string; readonly atUs: number }>();
  readonly refusals: Refusals = this.#refusals;
  readonly #runtime: Pick<Runtime, 'wallUs'>;
  readonly #stream: string;
  readonly #domain: string;

  constructor(stream: string, domain: string | undefined, runtime: Pick<Runtime, 'wallUs'>) {
    this.#runtime = runtime;
    this.#stream = JSON.stringify(stream);
    this.#domain = domain === undefined || domain === '' ? '' : `"domain":${JSON.stringify(domain)},`;
  }

  error(error: ApiError): string {
    this.#refusals.set(error.errCode, { description: error.description, atUs: this.#runtime.wallUs() });
    return this.unrecordedError(error);
  }

  /** Like `error`, but leaves `refusals` as they are. */
  unrecordedError({ code, errCode, description }: ApiError): string {
    const error = JSON.stringify({ code, err_code: errCode, description });
    return `{"error":${error},"stream":${this.#stream},"seq":0}`;
  }

  /** Reply to the commit of a batch. `seq`: sequence of its last message. */
  batch(seq: number, id: string, count: number): string {
    return `{"stream":${this.#stream},${this.#domain}"seq":${seq},"batch":${JSON.stringify(id)},"count":${count}}`;
  }

  /** Reply with a counter's new value. */
  counter(seq: number, value: string): string {
    return `{"stream":${this.#stream},${this.#domain}"seq":${seq},"val":"${value}"}`;
  }

  /** The plain acknowledgement, for submissions whose sequences are not consecutive. */
  stored(seq: number): string {
    return `{"stream":${this.#stream},${this.#domain}"seq":${seq}}`;
  }

  /** The space before `true` matches the reference server. */
  duplicate(seq: number): string {
    return `{"stream":${this.#stream},${this.#domain}"seq":${seq},"duplicate": true}`;
  }
}
