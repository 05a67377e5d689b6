/**
 * Parses JSON from clients. `JSON.parse` is not sufficient: numbers must keep all digits (sequences are uint64),
 * `__proto__` must be an ordinary field, and errors must have the reference server's text, including the offset.
 */

export type JsonValue =
  | { readonly kind: 'null' }
  | { readonly kind: 'bool'; readonly value: boolean }
  | { readonly kind: 'number'; readonly text: string }
  | { readonly kind: 'string'; readonly value: string; readonly raw: string }
  | { readonly kind: 'array'; readonly items: readonly JsonValue[]; readonly raw: string }
  | { readonly kind: 'object'; readonly fields: readonly JsonField[]; readonly raw: string };

/** Fields keep their order and may repeat. The last one with a name counts. */
export type JsonField = readonly [name: string, value: JsonValue];

export type JsonResult =
  | { readonly ok: true; readonly value: JsonValue }
  | { readonly ok: false; readonly error: string };

/** Deepest nesting. API requests need only a few levels, and the limit keeps the stack small. */
const MAX_DEPTH = 200;
/** Maximum number of values in one text. Each becomes an object, which may take fifty times the memory of its text. */
const MAX_VALUES = 100_000;
const MAX_INT64 = '9223372036854775807';
/** The smallest int64 without its sign. */
const MIN_INT64 = '9223372036854775808';
const NULL: JsonValue = { kind: 'null' };
const TRUE: JsonValue = { kind: 'bool', value: true };
const FALSE: JsonValue = { kind: 'bool', value: false };
const WHITE_SPACE = ' \t\r\n';
const ESCAPE = /\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})/y;

/** Parses one JSON value, with optional white space around it. Never throws. */
export function parseJson(text: string): JsonResult {
  const parser = new JsonParser(text);
  const value = parser.parse();
  return value === null ? { ok: false, error: parser.error } : { ok: true, value };
}

/** Like `parseJson`, with the error texts of the reference server's older parser. */
export function parsePlainJson(text: string): JsonResult {
  const parser = new JsonParser(text);
  const value = parser.parsePlain();
  return value === null ? { ok: false, error: plainJsonError(parser.error) } : { ok: true, value };
}

/** Recursive descent parser. A method that fails sets `error` and returns null, and parsing stops. */
class JsonParser {
  readonly #text: string;
  #at = 0;
  #depth = 0;
  #values = 0;
  error = '';

  constructor(text: string) {
    this.#text = text;
  }

  parse(): JsonValue | null {
    const value = this.#value();
    if (value === null) return null;
    this.#skipSpace();
    if (this.#at === this.#text.length) return value;
    // The reference server reads the rest as another value, and reports the first error in it.
    return this.#value() === null ? null : this.#fail('unexpected data after top-level value');
  }

  parsePlain(): JsonValue | null {
    const value = this.#value();
    if (value === null) return null;
    this.#skipSpace();
    return this.#at === this.#text.length ? value : this.#unexpected('after top-level value');
  }

  #value(): JsonValue | null {
    if (++this.#values > MAX_VALUES) return this.#fail(`more than ${MAX_VALUES} values`);
    this.#skipSpace();
    switch (this.#text[this.#at]) {
      case undefined:
        return this.#fail('unexpected EOF');
      case '{':
        return this.#nested(() => this.#object());
      case '[':
        return this.#nested(() => this.#array());
      case '"':
        return this.#string();
      case 't':
        return this.#literal('true', TRUE);
      case 'f':
        return this.#literal('false', FALSE);
      case 'n':
        return this.#literal('null', NULL);
      default:
        return this.#number();
    }
  }

  #nested(parse: () => JsonValue | null): JsonValue | null {
    if (this.#depth === MAX_DEPTH) return this.#fail('exceeded max depth');
    this.#depth++;
    const value = parse();
    this.#depth--;
    return value;
  }

  #object(): JsonValue | null {
    const start = this.#at++;
    const fields: JsonField[] = [];
    if (!this.#closes('}')) {
      for (;;) {
        this.#skipSpace();
        if (this.#text[this.#at] !== '"') return this.#unexpected('looking for beginning of object key string');
        const name = this.#string();
        if (name === null) return null;
        this.#skipSpace();
        if (this.#text[this.#at] !== ':') return this.#unexpected('after object key');
        this.#at++;
        const value = this.#value();
        if (value === null) return null;
        fields.push([name.value, value]);
        if (this.#closes('}')) break;
        if (this.#text[this.#at] !== ',') return this.#unexpected('after object key:value pair');
        this.#at++;
      }
    }
    return { kind: 'object', fields, raw: this.#text.slice(start, this.#at) };
  }

  #array(): JsonValue | null {
    const start = this.#at++;
    const items: JsonValue[] = [];
    if (!this.#closes(']')) {
      for (;;) {
        const item = this.#value();
        if (item === null) return null;
        items.push(item);
        if (this.#closes(']')) break;
        if (this.#text[this.#at] !== ',') return this.#unexpected('after array element');
        this.#at++;
      }
    }
    return { kind: 'array', items, raw: this.#text.slice(start, this.#at) };
  }

  #string(): Extract<JsonValue, { kind: 'string' }> | null {
    const start = this.#at++;
    for (;;) {
      while (isPlain(this.#text.charCodeAt(this.#at))) this.#at++;
      const char = this.#text[this.#at];
      if (char === undefined) return this.#fail('unexpected EOF');
      if (char === '"') break;
      if (char !== '\\') return this.#unexpected('in string');
      if (!this.#takes(ESCAPE)) return this.#invalidEscape();
    }
    const raw = this.#text.slice(start, ++this.#at);
    // Joining the pieces here would take an object on the heap for each escape.
    const value = JSON.parse(raw) as string;
    // Half a surrogate pair has no UTF-8 form, so it is replaced.
    const wellFormed = value.replace(/[\ud800-\udfff]/gu, '\ufffd');
    return { kind: 'string', value: wellFormed, raw };
  }

  #invalidEscape(): null {
    const letter = this.#text[this.#at + 1];
    if (letter === undefined) return this.#fail('unexpected EOF');
    const digits = this.#text.slice(this.#at + 2, this.#at + 6);
    const sequence = letter === 'u' ? `\\u${digits}` : `\\${letter}`;
    return this.#fail(`invalid escape sequence \`${sequence}\` in string at offset ${this.#byteOffset(this.#at + 1)}`);
  }

  #literal(word: string, value: JsonValue): JsonValue | null {
    for (let index = 0; index < word.length; index++) {
      const expected = word[index]!;
      if (this.#text[this.#at] !== expected) return this.#unexpected(`in literal ${word} (expecting '${expected}')`);
      this.#at++;
    }
    return value;
  }

  #number(): JsonValue | null {
    const start = this.#at;
    const negative = this.#takes(/-/y);
    if (!this.#takes(/0|[1-9][0-9]*/y)) {
      return this.#unexpected(negative ? 'in numeric literal' : 'looking for beginning of value');
    }
    if (this.#takes(/\./y) && !this.#takes(/[0-9]+/y)) return this.#unexpected('in numeric literal');
    if (this.#takes(/[eE][+-]?/y) && !this.#takes(/[0-9]+/y)) return this.#unexpected('in numeric literal');
    return { kind: 'number', text: this.#text.slice(start, this.#at) };
  }

  /** Skips what the sticky `pattern` matches at the current position. Returns false if it doesn't match. */
  #takes(pattern: RegExp): boolean {
    pattern.lastIndex = this.#at;
    if (!pattern.test(this.#text)) return false;
    this.#at = pattern.lastIndex;
    return true;
  }

  /** Skips `closing` if it comes next. Returns false if it doesn't. */
  #closes(closing: string): boolean {
    this.#skipSpace();
    if (this.#text[this.#at] !== closing) return false;
    this.#at++;
    return true;
  }

  #skipSpace(): void {
    while (this.#at < this.#text.length && WHITE_SPACE.includes(this.#text[this.#at]!)) this.#at++;
  }

  #unexpected(where: string): null {
    const point = this.#text.codePointAt(this.#at);
    if (point === undefined) return this.#fail('unexpected EOF');
    const char = String.fromCodePoint(point);
    return this.#fail(`invalid character '${shownCharacter(char)}' ${where} at offset ${this.#byteOffset(this.#at)}`);
  }

  /** Byte offset of a character, counted from 1. */
  #byteOffset(at: number): number {
    return Buffer.byteLength(this.#text.slice(0, at)) + 1;
  }

  #fail(error: string): null {
    this.error = error;
    return null;
  }
}

/** True for characters without special meaning in a string. NaN stands for the end of the text. */
function isPlain(code: number): boolean {
  return code >= 0x20 && code !== 0x22 && code !== 0x5c;
}

/** True if `text` is a decimal 64-bit integer with an optional sign. */
export function isInt64(text: string): boolean {
  if (!/^[+-]?\d+$/.test(text)) return false;
  const digits = text.replace(/^[+-]?0*/, '');
  if (digits.length !== MAX_INT64.length) return digits.length < MAX_INT64.length;
  return digits <= MAX_INT64 || (text.startsWith('-') && digits === MIN_INT64);
}

function shownCharacter(char: string): string {
  if (char === "'") return "\\'";
  if (char === '"') return char;
  return JSON.stringify(char)
    .slice(1, -1)
    .replace(/^\\u00/, '\\x');
}

/** Converts an error to the shorter text of the reference server's older parser. */
export function plainJsonError(error: string): string {
  return error === 'unexpected EOF' ? 'unexpected end of JSON input' : error.replace(/ at offset \d+$/, '');
}
