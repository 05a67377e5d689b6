/** Parses the operations that a NATS client may send, and enforces the limits on them. */
import { CR } from './bytes.ts';
import { argumentsStart, lineArguments, mayBecomeVerb, readVerb, type Verb } from './control-line.ts';
import type { Message } from './message.ts';
import { FAILED, INCOMPLETE, type InputMemory, MESSAGE, ProtocolParser } from './parser.ts';

export type ParseFailure =
  | 'unknownOperation'
  /** A known verb with wrong arguments: the connection is closed without an error text. */
  | 'malformed'
  | 'controlLineTooLong'
  | 'payloadTooLarge'
  /** The first operation was not CONNECT, although it had to be. */
  | 'connectRequired'
  | 'clientError';

/** Handles the operations of one connection, in order. It may call the parser's `pause` and `stop` at any time. */
export interface OperationHandler {
  /**
   * Handles a message, which is valid only during the call. `sameSubject`: it has the same subject as the previous
   * message, so earlier look-ups are still valid.
   */
  onPublish(message: Message, sameSubject: boolean): void;
  /** See `ProtocolParser.announce`. */
  onLargeMessage?(subject: Buffer, bytes: number): void;
  /** Arguments are byte strings. */
  onSubscribe(subject: string, queue: string | undefined, sid: string): void;
  /** `max` 0: remove the subscription immediately. */
  onUnsubscribe(sid: string, max: number): void;
  onPing(): void;
  onPong(): void;
  /** Returns false if the options are not acceptable JSON. The parser then treats the line as malformed. */
  onConnect(json: Buffer): boolean;
  /**
   * Another operation came where CONNECT is required. It is refused, unless the handler changes the parser's settings, or
   * pauses it while it decides.
   */
  onMissingConnect?(): void;
  /** Called at most once, as the last call: parsing ends after a failure. */
  onFailure(failure: ParseFailure): void;
}

/** Rules that may change with CONNECT and with the user who logs in. */
export interface ParserSettings {
  readonly maxPayload: number;
  /** Whether HPUB is allowed. */
  readonly headersAllowed: boolean;
  /** Whether every operation except CONNECT is refused. */
  readonly connectRequired: boolean;
}

export interface ParserOptions {
  readonly maxControlLine: number;
  /** Undefined: `maxControlLine` also applies to CONNECT. */
  readonly maxConnectLine?: number | undefined;
  readonly settings: ParserSettings;
  /** Undefined: there is always room. */
  readonly memory?: InputMemory;
}

const LOWER_C = 0x63;
const LOWER_CASE = 0x20;

export class ClientParser extends ProtocolParser {
  #settings: ParserSettings;
  readonly #maxControlLine: number;
  readonly #maxConnectLine: number;
  #handler: OperationHandler;

  constructor(handler: OperationHandler, options: ParserOptions) {
    super(options.memory);
    this.#handler = handler;
    this.#maxControlLine = options.maxControlLine;
    this.#maxConnectLine = options.maxConnectLine ?? options.maxControlLine;
    this.#settings = options.settings;
  }

  /** `handler` gets the next operation and all later ones. */
  setHandler(handler: OperationHandler): void {
    this.#handler = handler;
  }

  /** The new rules apply from the next operation. */
  setSettings(settings: ParserSettings): void {
    this.#settings = settings;
    this.forgetLine();
  }

  protected override readLine(buffer: Buffer, at: number, lineFeed: number): number {
    if (this.#lacksConnect(buffer, at)) return this.#missingConnect(at);
    const verb = readVerb(buffer, at, lineFeed);
    if (verb === undefined) return this.#fail('unknownOperation');
    const start = argumentsStart(buffer, at, lineFeed, verb);
    const lineEnd = buffer[lineFeed - 1] === CR ? lineFeed - 1 : lineFeed;
    if (this.#lineTooLong(verb, at, start, lineEnd)) return this.#fail('controlLineTooLong');
    if (verb !== 'PUB' && verb !== 'HPUB') return this.#control(verb, buffer, start, lineEnd) ? lineFeed + 1 : FAILED;
    lineArguments.split(buffer, start, lineFeed);
    return this.#readPublish(buffer, at, verb === 'HPUB');
  }

  protected override checkUnfinishedLine(buffer: Buffer, at: number, end: number): number {
    if (this.#lacksConnect(buffer, at)) return this.#missingConnect(at);
    if (!mayBecomeVerb(buffer, at, end)) return this.#fail('unknownOperation');
    const verb = readVerb(buffer, at, end);
    const start = verb === undefined ? at : argumentsStart(buffer, at, end, verb);
    const lineEnd = buffer[end - 1] === CR ? end - 1 : end;
    return this.#lineTooLong(verb, at, start, lineEnd) ? this.#fail('controlLineTooLong') : INCOMPLETE;
  }

  protected override deliver(message: Message, sameSubject: boolean): void {
    this.#handler.onPublish(message, sameSubject);
  }

  protected override announce(subject: Buffer, bytes: number): void {
    this.#handler.onLargeMessage?.(subject, bytes);
  }

  protected override failAfterPayload(): typeof FAILED {
    return this.#fail('unknownOperation');
  }

  #lacksConnect(buffer: Buffer, at: number): boolean {
    return this.#settings.connectRequired && (buffer[at]! | LOWER_CASE) !== LOWER_C;
  }

  /** Returns `at` if the operation is to be read again. */
  #missingConnect(at: number): number {
    this.#handler.onMissingConnect?.();
    return this.#settings.connectRequired && !this.isHalted ? this.#fail('connectRequired') : at;
  }

  /** Whether the arguments exceed the limit. Blanks before them do not count, but are limited as well. */
  #lineTooLong(verb: Verb | undefined, at: number, start: number, lineEnd: number): boolean {
    const maxBytes = verb === 'CONNECT' ? this.#maxConnectLine : this.#maxControlLine;
    return lineEnd - start > maxBytes || start - at > this.#maxControlLine;
  }

  /** Reads the arguments of the PUB or HPUB that begins at `at`: `subject [reply] [header size] size`. */
  #readPublish(buffer: Buffer, at: number, withHeaders: boolean): number {
    const names = lineArguments.count - (withHeaders ? 2 : 1);
    const isValid = (names === 1 || names === 2) && this.readSizes(buffer, withHeaders);
    if (!isValid || (withHeaders && !this.#settings.headersAllowed)) return this.#fail('malformed');
    if (this.messageLine.total > this.#settings.maxPayload) return this.#fail('payloadTooLarge');
    this.placeSubjects(at, names - 1);
    return MESSAGE;
  }

  /** Handles an operation without a payload. */
  #control(verb: Exclude<Verb, 'PUB' | 'HPUB'>, buffer: Buffer, start: number, end: number): boolean {
    switch (verb) {
      case 'PING':
        this.#handler.onPing();
        return true;
      case 'PONG':
        this.#handler.onPong();
        return true;
      case 'SUB':
        return this.#subscribe(buffer, start, end);
      case 'UNSUB':
        return this.#unsubscribe(buffer, start, end);
      case 'CONNECT':
        return this.#handler.onConnect(buffer.subarray(start, end)) || this.#malformed();
      case '-ERR':
        this.#fail('clientError');
        return false;
      case 'INFO':
      case '+OK':
        return true;
    }
  }

  #subscribe(buffer: Buffer, start: number, end: number): boolean {
    lineArguments.split(buffer, start, end);
    if (lineArguments.count !== 2 && lineArguments.count !== 3) return this.#malformed();
    const queue = lineArguments.count === 3 ? lineArguments.text(buffer, 1) : undefined;
    this.#handler.onSubscribe(
      lineArguments.text(buffer, 0),
      queue,
      lineArguments.text(buffer, lineArguments.count - 1),
    );
    return true;
  }

  #unsubscribe(buffer: Buffer, start: number, end: number): boolean {
    lineArguments.split(buffer, start, end);
    if (lineArguments.count !== 1 && lineArguments.count !== 2) return this.#malformed();
    const max = lineArguments.count === 2 ? Math.max(lineArguments.size(buffer, 1), 0) : 0;
    this.#handler.onUnsubscribe(lineArguments.text(buffer, 0), max);
    return true;
  }

  #malformed(): false {
    this.#fail('malformed');
    return false;
  }

  #fail(failure: ParseFailure): typeof FAILED {
    this.stop();
    this.#handler.onFailure(failure);
    return FAILED;
  }
}
