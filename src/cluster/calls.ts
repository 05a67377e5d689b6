/**
 * Makes and serves the calls of call-table.ts on one node: keeps the handlers, matches replies to waiting requests, and
 * times requests out. A call to the node itself goes straight to its handler, so a single server encodes nothing.
 */
import type { NodeId } from '../base/brand.ts';
import { reportIfBug } from '../base/caught-bugs.ts';
import { UnavailableError } from '../base/errors.ts';
import { afterReads, type Runtime, type Timer } from '../base/runtime.ts';
import type { Answer, CallHandler, CallName, Question } from './call-table.ts';
import { FRAME } from './links.ts';

/** Maximum number of requests per peer that wait for a reply. Further ones are refused at once. */
const MAX_WAITING = 16_384;
/** Maximum number of requests per peer that this node processes at the same time. */
const MAX_SERVING = 16_384;
/** Longest reason in a reply, because it is written to the log. */
export const MAX_REASON_CHARS = 1024;

export interface Request {
  readonly id: number;
  /** Undefined if this node does not know the call. */
  readonly call: CallName | undefined;
  readonly question: unknown;
}

/** `refused`, `claimed`: the call has certainly had no effect. */
export type Reply =
  | { readonly id: number; readonly outcome: 'done'; readonly answer: unknown }
  | { readonly id: number; readonly outcome: 'failed' | 'refused' | 'claimed'; readonly reason: string };

/**
 * The functions of wire/call-frames.ts, passed in so that a single server doesn't load protobuf. The decoders return
 * undefined for malformed bytes, and the buffers in their results are views of the input.
 */
interface CallCodec {
  encodeRequest(request: Request & { readonly call: CallName }): Buffer;
  decodeRequest(bytes: Buffer): Request | undefined;
  /** `call` is that of the request. */
  encodeReply(reply: Reply, call: CallName | undefined): Buffer;
  /** `callOf` returns the call of the request with an id, if that still waits. */
  decodeReply(bytes: Buffer, callOf: (id: number) => CallName | undefined): Reply | undefined;
}

export interface CallLinks {
  readonly codec: CallCodec;
  /** Sends a frame on the traffic link. Returns false if the node is unreachable or the queue is full. */
  send(to: NodeId, kind: number, body: Buffer): boolean;
}

type Handler = (question: unknown, from: NodeId) => unknown;

interface Waiting {
  readonly to: NodeId;
  readonly call: CallName;
  resolve(answer: unknown): void;
  reject(error: Error): void;
  readonly timer: Timer;
}

export class Calls {
  readonly #self: NodeId;
  readonly #runtime: Runtime;
  readonly #links: CallLinks | undefined;
  readonly #handlers = new Map<CallName | undefined, Handler>();
  readonly #waiting = new Map<number, Waiting>();
  readonly #waitingPerPeer = new Map<NodeId, number>();
  readonly #servingPerPeer = new Map<NodeId, number>();
  /** How often the link to each peer has been closed. */
  readonly #closings = new Map<NodeId, number>();
  #lastId = 0;

  /** A single server has no links. */
  constructor(self: NodeId, runtime: Runtime, links?: CallLinks) {
    this.#self = self;
    this.#runtime = runtime;
    this.#links = links;
  }

  /** Sets the handler of a call. Without one, the node refuses that call. */
  serve<C extends CallName>(call: C, handler: CallHandler<C>): void {
    this.#handlers.set(call, handler as Handler);
  }

  /**
   * Resolves with the answer of `to`. `timeoutMs` applies only to other nodes.
   * @throws {UnavailableError} if the node refuses or fails, is not connected, or does not answer in time
   */
  async call<C extends CallName>(to: NodeId, call: C, question: Question<C>, timeoutMs: number): Promise<Answer<C>> {
    if (to !== this.#self) return this.#request(to, call, question, timeoutMs) as Promise<Answer<C>>;
    const handler = this.#handlers.get(call);
    if (handler === undefined) throw new UnavailableError('unreachable', `${to} does not serve the call ${call}`);
    return handler(question, to) as Answer<C>;
  }

  /** Handles a request. Returns false if the frame is malformed. */
  received(from: NodeId, frame: Buffer): boolean {
    const request = this.#links!.codec.decodeRequest(frame);
    if (request !== undefined) void this.#serve(from, request);
    return request !== undefined;
  }

  /** Handles a reply. Returns false if the frame is malformed. */
  replied(from: NodeId, frame: Buffer): boolean {
    const waitingFor = (id: number): CallName | undefined => {
      const waiting = this.#waiting.get(id);
      return waiting?.to === from ? waiting.call : undefined;
    };
    const reply = this.#links!.codec.decodeReply(frame, waitingFor);
    if (reply === undefined) return false;
    const waiting = waitingFor(reply.id) && this.#take(reply.id);
    if (reply.outcome === 'done') waiting?.resolve(reply.answer);
    else waiting?.reject(new UnavailableError(reply.outcome, reply.reason));
    return true;
  }

  /** The link broke: rejects all requests to the node. */
  lost(node: NodeId): void {
    if (!this.#waitingPerPeer.has(node)) return;
    for (const [id, waiting] of this.#waiting) {
      if (waiting.to === node) this.#take(id)!.reject(new UnavailableError('linkLost', `the link to ${node} broke`));
    }
  }

  /** The link was closed. Its requests get no replies, because a peer that was restarted uses their ids again. */
  closed(node: NodeId): void {
    count(this.#closings, node, 1);
  }

  #request(to: NodeId, call: CallName, question: unknown, timeoutMs: number): Promise<unknown> {
    const links = this.#links;
    if (links === undefined) throw new UnavailableError('unreachable', `${to} is not connected`);
    if ((this.#waitingPerPeer.get(to) ?? 0) >= MAX_WAITING)
      throw new UnavailableError('overloaded', `${to} is overloaded`);
    const id = ++this.#lastId;
    const frame = links.codec.encodeRequest({ id, call, question });
    if (!links.send(to, FRAME.request, frame)) throw new UnavailableError('unreachable', `${to} is not connected`);
    return new Promise((resolve, reject) => {
      // After a stall of this process, the reply and the traffic before it may be waiting in the socket.
      const timer = afterReads(this.#runtime, timeoutMs, () => {
        this.#take(id)?.reject(new UnavailableError('timeout', `${to} did not answer in ${timeoutMs} ms`));
      });
      this.#waiting.set(id, { to, call, resolve, reject, timer });
      count(this.#waitingPerPeer, to, 1);
    });
  }

  #take(id: number): Waiting | undefined {
    const waiting = this.#waiting.get(id);
    if (waiting === undefined) return undefined;
    this.#waiting.delete(id);
    waiting.timer.cancel();
    count(this.#waitingPerPeer, waiting.to, -1);
    return waiting;
  }

  /** The peer always gets a reply, unless its link is closed meanwhile. */
  async #serve(from: NodeId, { id, call, question }: Request): Promise<void> {
    const closings = this.#closings.get(from);
    const send = (reply: Reply): void => {
      if (this.#closings.get(from) !== closings) return;
      const links = this.#links!;
      links.send(from, FRAME.reply, links.codec.encodeReply(reply, call));
    };
    const handler = this.#handlers.get(call);
    const isBusy = (this.#servingPerPeer.get(from) ?? 0) >= MAX_SERVING;
    if (handler === undefined || isBusy) {
      const reason = isBusy ? 'overloaded' : `${this.#self} does not serve ${call ? `the call ${call}` : 'this call'}`;
      send({ id, outcome: 'refused', reason });
      return;
    }
    count(this.#servingPerPeer, from, 1);
    try {
      send({ id, outcome: 'done', answer: await handler(question, from) });
    } catch (error) {
      reportIfBug(error);
      const isRefusal = error instanceof UnavailableError && error.safeToRetry;
      const outcome = !isRefusal ? 'failed' : error.reason === 'claimed' ? 'claimed' : 'refused';
      const reason = error instanceof Error ? error.message : String(error);
      send({ id, outcome, reason: reason.slice(0, MAX_REASON_CHARS) });
    } finally {
      count(this.#servingPerPeer, from, -1);
    }
  }
}

/** Removes the entry if its count becomes zero. */
function count(counts: Map<NodeId, number>, node: NodeId, change: 1 | -1): void {
  const now = (counts.get(node) ?? 0) + change;
  if (now === 0) counts.delete(node);
  else counts.set(node, now);
}
