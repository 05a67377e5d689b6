/** Builds the JSON replies to publishes, except for the plain acknowledgement. */
import type { ApiError } from '../../base/api/api-errors.ts';

export class PublishReplies {
  readonly #stream: string;
  readonly #domain: string;

  constructor(stream: string, domain: string | undefined) {
    this.#stream = JSON.stringify(stream);
    this.#domain = domain === undefined || domain === '' ? '' : `"domain":${JSON.stringify(domain)},`;
  }

  error({ code, errCode, description }: ApiError): string {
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
