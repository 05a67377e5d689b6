/** Wraps the answer to an API call in its JSON envelope: the type of the response, and the error if there is one. */
import type { ApiError } from '../base/api/api-errors.ts';
import type { ApiResponse } from './backend.ts';
import type { Answer } from './call.ts';
import { jsonText } from './json-text.ts';
import type { LongJson } from './long-json.ts';

const TYPE_PREFIX = 'io.nats.jetstream.api.v1.';

/** Wraps an answer. `failureFields`: further fields that an answer with an error must have. */
export function envelope(responseType: string, answer: Answer, failureFields?: object): ApiResponse {
  if (answer.kind === 'raw') return answer.response;
  const { progress } = answer;
  switch (answer.kind) {
    case 'success':
      return {
        kind: 'json',
        body: encodeSuccess(responseType, answer.body, answer.long),
        headers: answer.headers,
        progress,
        confirms: answer.confirms,
      };
    case 'error':
      return {
        kind: 'json',
        body: encodeError(responseType, answer.error, failureFields),
        headers: answer.headers,
        progress,
      };
  }
}

export function encodeSuccess(responseType: string, body: object, long: readonly LongJson[] = []): Buffer {
  const text = jsonText({ type: TYPE_PREFIX + responseType, ...body });
  if (long.length === 0) return Buffer.from(text);
  const parts = long.reduce<(string | Buffer)[]>((before, field) => field.putInto(before), [text]);
  return Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part)));
}

export function encodeError(responseType: string, error: ApiError, failureFields?: object): Buffer {
  const { code, errCode, description } = error;
  const json = { code, err_code: errCode, description };
  return Buffer.from(JSON.stringify({ type: TYPE_PREFIX + responseType, error: json, ...failureFields }));
}
