/**
 * The responder's half of measuring a service's latency, when the requester is on another node (latency-meter.ts). Just
 * before a client of this node answers, a note with that client and its response time is sent to the measuring node.
 * The note is addressed to one queue group by name, so no client receives it. There is one instance for each exporting
 * account.
 */
import { Cache } from '../../base/collections/cache.ts';
import { isObject, parseObject } from '../../base/text/json-fields.ts';
import type { Runtime } from '../../base/runtime.ts';
import { Message } from '../../protocol/index.ts';
import type { AccountSubjects } from '../account-subjects.ts';
import type { MessagePath } from '../message-path.ts';
import { Source } from '../source.ts';
import type { Handler, Sender } from '../subscription.ts';
import type { Responder } from './latency-meter.ts';
import { MEASURED_SUFFIX, REPLY_PREFIX } from './reply-table.ts';
import { responderInfo, type ServerNames } from './request-info.ts';

/** A note's subject is the temporary reply subject with this ending. */
export const NOTE_SUFFIX = '.N';
export const NOTE_QUEUE = '$latency';
/** Above this number of requests without an answer, the oldest are forgotten. Their results then lack the responder. */
const MAX_OPEN_REQUESTS = 10_000;

interface Dependencies {
  readonly runtime: Runtime;
  readonly path: MessagePath;
  readonly names: () => ServerNames;
}

export class RemoteResponders implements Handler {
  readonly kind = 'responders';
  readonly pendingBytes = 0;
  /** Number of imports that need this object. */
  imports = 0;
  readonly close: () => void;
  readonly #dependencies: Dependencies;
  readonly #source: Source;
  /** When requests arrived, by their reply subject. */
  readonly #arrivedMs = new Cache<string, number>(MAX_OPEN_REQUESTS);

  constructor(account: AccountSubjects, dependencies: Dependencies) {
    this.#dependencies = dependencies;
    this.#source = new Source('responderNote', account);
    this.#source.choice = { plain: false, names: ({ name }) => name === NOTE_QUEUE };
    this.close = account.add(this, { subject: `${REPLY_PREFIX}*.*${MEASURED_SUFFIX}` });
  }

  /** Call it for each message that another node sends in the account. */
  arrived({ replyBuffer, replyStart, replyEnd }: Message): void {
    const reply = replyBuffer.toString('latin1', replyStart, replyEnd);
    if (!reply.endsWith(MEASURED_SUFFIX) || !reply.startsWith(REPLY_PREFIX)) return;
    this.#arrivedMs.set(reply, this.#dependencies.runtime.monotonicMs());
  }

  take(answer: Message, { publisher }: Sender): boolean {
    const { runtime, path, names } = this.#dependencies;
    const subject = answer.addressBuffer.toString('latin1', answer.addressStart, answer.addressEnd);
    const arrivedMs = this.#arrivedMs.get(subject);
    if (arrivedMs === undefined) return false;
    this.#arrivedMs.delete(subject);
    const responder: Responder = { info: responderInfo(publisher, names()), heldMs: runtime.monotonicMs() - arrivedMs };
    const [address, body] = [Buffer.from(subject + NOTE_SUFFIX, 'latin1'), Buffer.from(JSON.stringify(responder))];
    const note = new Message();
    note.setSubject(address, 0, address.length);
    note.setBody(body, 0, 0, body.length);
    path.publish(this.#source, note);
    return false;
  }
}

export function readNote({ buffer, payloadStart, payloadEnd }: Message): Responder {
  const { info, heldMs } = parseObject(buffer.subarray(payloadStart, payloadEnd)) ?? {};
  return { info: isObject(info) ? info : undefined, heldMs: typeof heldMs === 'number' ? heldMs : undefined };
}
