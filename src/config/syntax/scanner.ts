/** Scans the text of a configuration file character by character: positions, blanks, comments and quoted strings. */
import { UNREADABLE, UNREADABLE_PROBLEM } from '../../base/text/text-encoding.ts';
import type { Position } from '../tables/problems.ts';

/** A syntax error. It ends the parsing of this file. */
export class SyntaxProblem extends Error {
  readonly position: Position;

  constructor(position: Position, message: string) {
    super(message);
    this.position = position;
  }
}

const ESCAPES: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', '"': '"', '\\': '\\' };

export class Scanner {
  readonly file: string;
  readonly #text: string;
  readonly #isFile: boolean;
  #offset = 0;
  #line = 1;
  #column = 1;

  /** `isFile` is false for an environment variable, whose characters are all taken as they are. */
  constructor(text: string, file: string, { isFile = true } = {}) {
    this.#isFile = isFile;
    this.#text = text;
    this.file = file;
  }

  /** The next character, or an empty string at the end. It is never half of a surrogate pair. */
  peek(): string {
    const code = this.#text.codePointAt(this.#offset);
    return code === undefined ? '' : String.fromCodePoint(code);
  }

  take(): string {
    this.#refuseUnreadable();
    return this.#skip();
  }

  /** Like `take`, but also accepts an unreadable character. For comments, where it does no harm. */
  #skip(): string {
    const char = this.peek();
    this.#offset += char.length;
    this.#column += 1;
    // A line ends with LF, CR LF or CR.
    if (char === '\n' || (char === '\r' && this.peek() !== '\n')) {
      this.#line += 1;
      this.#column = 1;
    }
    return char;
  }

  #refuseUnreadable(): void {
    if (this.#isFile && UNREADABLE.test(this.peek())) this.fail(UNREADABLE_PROBLEM);
  }

  atEnd(): boolean {
    return this.#offset >= this.#text.length;
  }

  get position(): Position {
    return { file: this.file, line: this.#line, column: this.#column };
  }

  fail(message: string, position = this.position): never {
    throw new SyntaxProblem(position, message);
  }

  /** Describes the next character for an error message. */
  describeNext(): string {
    this.#refuseUnreadable();
    if (this.atEnd()) return 'the end of the file';
    return isLineEnd(this.peek()) ? 'the end of the line' : `'${this.peek()}'`;
  }

  skipBlanks(): void {
    while (isBlank(this.peek())) this.take();
  }

  /** Skips blanks, line ends and comments. */
  skipSpace(): void {
    for (;;) {
      const char = this.peek();
      if (isBlank(char) || isLineEnd(char)) this.take();
      else if (this.atComment()) this.skipComment();
      else return;
    }
  }

  atComment(): boolean {
    return this.peek() === '#' || this.#text.startsWith('//', this.#offset);
  }

  skipComment(): void {
    while (!this.atEnd() && !isLineEnd(this.peek())) this.#skip();
  }

  /** `'...'`: without escapes; may span several lines. */
  singleQuoted(): string {
    const start = this.position;
    this.take();
    let value = '';
    while (this.peek() !== "'") {
      if (this.atEnd()) this.fail('the string is not closed', start);
      value += this.take();
    }
    this.take();
    return value;
  }

  /** `"..."`: with escapes; may span several lines. */
  doubleQuoted(): string {
    const start = this.position;
    this.take();
    let value = '';
    while (this.peek() !== '"') {
      if (this.atEnd()) this.fail('the string is not closed', start);
      value += this.peek() === '\\' ? this.escape() : this.take();
    }
    this.take();
    return value;
  }

  /** `(` ... up to a line that contains only `)`. Without escapes; line ends are included. */
  block(): string {
    const start = this.position;
    this.take();
    let value = '';
    for (;;) {
      if (this.atEnd()) this.fail('the block is not closed by a line with only ")"', start);
      const char = this.take();
      if (char === ')' && value.endsWith('\n') && (this.atEnd() || isLineEnd(this.peek()))) return value;
      value += char;
    }
  }

  /** A backslash with the characters that belong to it. */
  escape(): string {
    const start = this.position;
    this.take();
    const char = this.take();
    if (char === 'x') return this.#hexEscape(char, 2, start);
    // Differs from the reference server, which refuses it: programs that write JSON use it for all letters beyond
    // ASCII.
    if (char === 'u') return this.#hexEscape(char, 4, start);
    const plain = ESCAPES[char];
    if (plain === undefined)
      this.fail(`invalid escape "\\${char}", known are \\xHH \\uHHHH \\t \\n \\r \\" \\\\`, start);
    return plain;
  }

  #hexEscape(letter: string, length: number, start: Position): string {
    let digits = '';
    while (digits.length < length && !this.atEnd()) digits += this.take();
    if (digits.length < length || !/^[0-9a-f]+$/i.test(digits))
      this.fail(`invalid escape "\\${letter}${digits}": ${length} hex digits must follow`, start);
    return String.fromCharCode(Number.parseInt(digits, 16));
  }
}

export function isBlank(char: string): boolean {
  return char === ' ' || char === '\t';
}

export function isLineEnd(char: string): boolean {
  return char === '\n' || char === '\r';
}
