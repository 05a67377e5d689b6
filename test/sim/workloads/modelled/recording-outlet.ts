/**
 * Hands the messages of a modelled stream's consumers to their simulated clients, at once and without losses. Messages
 * for mirrors and sources go to the server's own outlet.
 */
import type { DeliveryTarget, Outlet } from '../../../../src/consumer/index.ts';
import type { Process } from '../../machine/process.ts';

export interface ReceivedMessage {
  readonly seq: number;
  readonly payload: string;
  readonly reply: string;
  readonly pin?: string | undefined;
}

export interface ClientInbox {
  message(to: string, message: ReceivedMessage): void;
  pullEnded(inbox: string, status: number): void;
  /** The consumer has sent a flow control request with this reply subject. */
  flowAsked(subject: string): void;
  /** The consumer has published an answer to an ack, or an advisory. */
  published(subject: string): void;
  /** See `Outlet.watchWorker`. */
  watchWorker(worker: string, onChange: () => void): DeliveryTarget;
}

/** Mirrors and sources receive their messages on subjects of the server. */
function isTaker({ subject }: Pick<DeliveryTarget, 'subject'>): boolean {
  return subject.startsWith('$JS.');
}

export class RecordingOutlet implements Outlet {
  readonly #clients: ClientInbox;
  readonly #server: Outlet;
  readonly #process: Process;

  constructor(clients: ClientInbox, server: Outlet, process: Process) {
    this.#clients = clients;
    this.#server = server;
    this.#process = process;
  }

  /** Undefined once the process has ended. */
  get #inbox(): ClientInbox | undefined {
    return this.#process.isAlive ? this.#clients : undefined;
  }

  openTarget(...[subject, options]: Parameters<Outlet['openTarget']>): DeliveryTarget {
    if (isTaker({ subject })) return this.#server.openTarget(subject, options);
    return { subject, interested: true, takesRuns: true, close: () => undefined };
  }

  watchWorker(worker: string, onChange: () => void): DeliveryTarget {
    return this.#clients.watchWorker(worker, () => {
      this.#process.whenAwake(onChange);
    });
  }

  deliver(...delivery: Parameters<Outlet['deliver']>): ReturnType<Outlet['deliver']> {
    const [target, run] = delivery;
    if (isTaker(target)) return this.#server.deliver(...delivery);
    do {
      const { seq, buffer, headersStart, payloadStart, end } = run.message;
      const payload = buffer.toString('utf8', payloadStart, end);
      const pin = /\r\nNats-Pin-Id: (\w*)\r\n/.exec(buffer.toString('utf8', headersStart, payloadStart))?.[1];
      const reply = run.reply.toString('utf8', 0, run.replyBytes);
      this.#inbox?.message(target.subject, { seq, payload, reply, pin });
    } while (run.advance());
    return true;
  }

  status(target: DeliveryTarget, headers: Buffer, reply?: string): boolean {
    if (isTaker(target)) return this.#server.status(target, headers, reply);
    const asked = reply ?? /\r\nNats-Consumer-Stalled: (\S+)\r\n/.exec(headers.toString())?.[1];
    if (asked !== undefined) this.#inbox?.flowAsked(asked);
    const status = Number(headers.toString().split(' ')[1]?.slice(0, 3));
    if (status > 100) this.#inbox?.pullEnded(target.subject, status);
    return true;
  }

  publish(subject: string): void {
    this.#inbox?.published(subject);
  }

  isHeard(): boolean {
    return true;
  }

  congested(target: DeliveryTarget): boolean {
    return isTaker(target) && this.#server.congested(target);
  }
}
