/**
 * Decodes the JSON body of an API request against a schema. A schema names the fields and their types. A body that does
 * not match is refused with the same text as in the reference server. Names match without regard to case, the last of
 * several equal ones counts, `null` leaves a field unset, and the first error in the text is reported.
 */
import { excerpt, quotedExcerpt } from '../text/excerpt.ts';
import { parseGoTime } from '../time/go-time.ts';
import { parseJson } from '../text/json.ts';
import type { JsonValue } from '../text/json.ts';
import type { TimestampUs } from '../brand.ts';

/** Larger requests are refused without being parsed: configurations are small, whatever `max_payload` allows. */
export const MAX_REQUEST_BYTES = 4 * 1024 * 1024;

/** Longest subject in a request: four times what a client can publish to with the default `max_control_line`. */
const MAX_SUBJECT_BYTES = 16 * 1024;
/** Each token of a stream's subjects, or of a filter, becomes a node of a tree. This is the limit for one request. */
export const MAX_TOKENS = 64 * 1024;

export type DecodeResult<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: string };

/**
 * Reads one type. `undefined` means that the value is unset, `null` that it does not match (`context.error` then says
 * why).
 */
export interface Shape<T> {
  /** Name of the type in the error texts of the reference server. */
  readonly typeName: string;
  decode(value: JsonValue, context: DecodeContext): T | undefined | null;
}

export type Fields = Readonly<Record<string, Shape<unknown>>>;
/** The result for a schema. Every field may be unset. */
export type Decoded<F extends Fields> = {
  readonly [K in keyof F]?: (F[K] extends Shape<infer T> ? T : never) | undefined;
};

/** The current position in the body, and the first error found. */
export class DecodeContext {
  readonly rootType: string;
  /** Whether unknown fields are errors. */
  readonly strict: boolean;
  readonly path: (string | number)[] = [];
  error: string | undefined;
  /** Tokens of the subjects that were read so far. */
  tokens = 0;

  constructor(rootType: string, strict: boolean) {
    this.rootType = rootType;
    this.strict = strict;
  }

  fail(error: string): null {
    this.error ??= error;
    return null;
  }

  mismatch(value: JsonValue, typeName: string, digits = ''): null {
    const found = value.kind === 'number' && digits !== '' ? `number ${excerpt(digits)}` : value.kind;
    const fieldPath = `${this.rootType}.${excerpt(this.path.join('.'))}`;
    if (this.path.length === 0) {
      return this.fail(`json: cannot unmarshal ${found} into Go value of type server.${this.rootType}`);
    }
    const target = typeof this.path.at(-1) === 'number' ? fieldPath : `Go struct field ${fieldPath}`;
    return this.fail(`json: cannot unmarshal ${found} into ${target} of type ${typeName}`);
  }
}

interface Schema<F extends Fields> {
  readonly rootType: string;
  readonly fields: F;
}

/** Building a shape takes longer than decoding a small request. */
const rootShapes = new WeakMap<Schema<Fields>, Shape<unknown>>();

function rootShape<F extends Fields>(schema: Schema<F>): Shape<Decoded<F>> {
  if (!rootShapes.has(schema)) rootShapes.set(schema, struct(schema.rootType, schema.fields));
  return rootShapes.get(schema) as Shape<Decoded<F>>;
}

/** Decodes `body` as an object with these fields. `rootType` is its name in error texts. Never throws. */
export function decodeRequest<F extends Fields>(
  body: Buffer,
  schema: Schema<F>,
  strict: boolean,
): DecodeResult<Decoded<F>> {
  if (body.length > MAX_REQUEST_BYTES) return { ok: false, error: 'request too large' };
  const json = body.toString('utf8');
  // An empty body sets no fields. The checks of the call then say which ones are missing.
  if (/^\s*$/.test(json)) return { ok: true, value: {} };
  const parsed = parseJson(json);
  if (!parsed.ok) return parsed;
  const context = new DecodeContext(schema.rootType, strict);
  const value = rootShape(schema).decode(parsed.value, context);
  if (context.error !== undefined) return { ok: false, error: context.error };
  return { ok: true, value: value ?? {} };
}

export function struct<F extends Fields>(typeName: string, fields: F): Shape<Decoded<F>> {
  // A map, so that no name of a field can match an inherited property.
  const byName = new Map(Object.entries(fields).map(([name, shape]) => [name.toLowerCase(), { name, shape }]));
  return {
    typeName: `server.${typeName}`,
    decode(value, context) {
      if (value.kind === 'null') return undefined;
      if (value.kind !== 'object') return context.mismatch(value, this.typeName);
      const decoded: Record<string, unknown> = {};
      for (const [name, sent] of value.fields) {
        const field = byName.get(name.toLowerCase());
        if (field === undefined) {
          if (context.strict) context.fail(`json: unknown field ${quotedExcerpt(name)}`);
          continue;
        }
        context.path.push(field.name);
        const result = field.shape.decode(sent, context);
        context.path.pop();
        if (result !== undefined && result !== null) decoded[field.name] = result;
      }
      return decoded as Decoded<F>;
    },
  };
}

export const text: Shape<string> = {
  typeName: 'string',
  decode(value, context) {
    if (value.kind === 'null') return undefined;
    return value.kind === 'string' ? value.value : context.mismatch(value, this.typeName);
  },
};

/** A text that is a subject or a filter. Differs from the reference server, which limits neither length nor tokens. */
export const subjectText: Shape<string> = {
  typeName: text.typeName,
  decode(value, context) {
    const decoded = text.decode(value, context);
    if (typeof decoded !== 'string') return decoded;
    if (Buffer.byteLength(decoded) > MAX_SUBJECT_BYTES) {
      return context.fail(`${context.path.join('.')} is longer than ${MAX_SUBJECT_BYTES} bytes`);
    }
    context.tokens += decoded.split('.').length;
    return context.tokens > MAX_TOKENS ? context.fail(`the subjects have more than ${MAX_TOKENS} tokens`) : decoded;
  },
};

export const flag: Shape<boolean> = {
  typeName: 'bool',
  decode(value, context) {
    if (value.kind === 'null') return undefined;
    return value.kind === 'bool' ? value.value : context.mismatch(value, this.typeName);
  },
};

/** `largest`: larger numbers are reduced to this. */
function integer(typeName: string, min: bigint, max: bigint, largest = Infinity): Shape<number> {
  return {
    typeName,
    decode(value, context) {
      if (value.kind === 'null') return undefined;
      if (value.kind !== 'number') return context.mismatch(value, typeName);
      if (!/^-?[0-9]{1,20}$/.test(value.text)) return context.mismatch(value, typeName, value.text);
      const exact = BigInt(value.text);
      if (exact < min || exact > max) return context.mismatch(value, typeName, value.text);
      return Math.min(Number(exact), largest);
    },
  };
}

const INT64_MIN = -(2n ** 63n);
const INT64_MAX = 2n ** 63n - 1n;
export const int = integer('int', INT64_MIN, INT64_MAX);
export const int32 = integer('int32', -(2n ** 31n), 2n ** 31n - 1n);
export const int64 = integer('int64', INT64_MIN, INT64_MAX);
/**
 * An unsigned integer that is a sequence. Sequences of this server never exceed 2^53, so larger numbers are reduced to
 * that.
 */
export const uint64 = integer('uint64', 0n, 2n ** 64n - 1n, Number.MAX_SAFE_INTEGER);
/** An unsigned integer that is not a sequence, and may exceed 2^53. */
export const largeUint64 = integer('uint64', 0n, 2n ** 64n - 1n);
/** A duration in nanoseconds. */
export const duration = integer('time.Duration', INT64_MIN, INT64_MAX);

export const time: Shape<TimestampUs> = {
  typeName: 'time.Time',
  decode(value, context) {
    if (value.kind === 'null') return undefined;
    if (value.kind !== 'string') return context.mismatch(value, this.typeName);
    const parsed = parseGoTime(value.value);
    return parsed.ok ? parsed.timeUs : context.fail(parsed.error);
  },
};

/** A time together with the text that the client sent, which is shown again in answers. */
export interface SentTime {
  readonly timeUs: TimestampUs;
  readonly text: string;
}

export const sentTime: Shape<SentTime> = {
  typeName: time.typeName,
  decode(value, context) {
    if (value.kind === 'null') return undefined;
    if (value.kind !== 'string') return context.mismatch(value, this.typeName);
    const parsed = parseGoTime(value.value);
    return parsed.ok ? parsed : context.fail(parsed.error);
  },
};

/** A field that has one of a few strings. `null` is not allowed. `refusal` makes the error text from the raw value. */
export function choice<T extends string>(
  values: Readonly<Record<string, T>>,
  refusal: (raw: string) => string = (raw) => `can not unmarshal ${quotedExcerpt(raw)}`,
  fold = false,
): Shape<T> {
  const byText = new Map(Object.entries(values));
  return {
    typeName: 'string',
    decode(value, context) {
      if (value.kind === 'string') {
        const chosen = byText.get(fold ? value.value.toLowerCase() : value.value);
        if (chosen !== undefined) return chosen;
      }
      return context.fail(refusal(rawText(value)));
    },
  };
}

export function list<T>(item: Shape<T>): Shape<readonly (T | undefined)[]> {
  return {
    typeName: `[]${item.typeName}`,
    decode(value, context) {
      if (value.kind === 'null') return undefined;
      if (value.kind !== 'array') return context.mismatch(value, this.typeName);
      return value.items.map((element, index) => {
        context.path.push(index);
        const decoded = item.decode(element, context);
        context.path.pop();
        return decoded ?? undefined;
      });
    },
  };
}

/** A `null` in a list of strings counts as an empty string. */
export function strings(values: readonly (string | undefined)[] | undefined): string[] {
  return (values ?? []).map((value) => value ?? '');
}

/** An object with fields of any name. */
export function mapOf<T>(shape: Shape<T>): Shape<ReadonlyMap<string, T>> {
  return {
    typeName: `map[string]${shape.typeName}`,
    decode(value, context) {
      if (value.kind === 'null') return undefined;
      if (value.kind !== 'object') return context.mismatch(value, this.typeName);
      const decoded = new Map<string, T>();
      for (const [name, sent] of value.fields) {
        context.path.push(name);
        const result = shape.decode(sent, context);
        context.path.pop();
        if (result !== undefined && result !== null) decoded.set(name, result);
      }
      return decoded;
    },
  };
}

/** An object whose values are strings. The result has no prototype. */
export const textMap: Shape<Readonly<Record<string, string>>> = {
  typeName: 'map[string]string',
  decode(value, context) {
    if (value.kind === 'null') return undefined;
    if (value.kind !== 'object') return context.mismatch(value, this.typeName);
    const decoded = Object.create(null) as Record<string, string>;
    for (const [name, sent] of value.fields) {
      context.path.push(name);
      decoded[name] = text.decode(sent, context) ?? '';
      context.path.pop();
    }
    return decoded;
  },
};

function rawText(value: JsonValue): string {
  switch (value.kind) {
    case 'null':
      return 'null';
    case 'bool':
      return String(value.value);
    case 'number':
      return value.text;
    case 'string':
    case 'array':
    case 'object':
      return value.raw;
  }
}
