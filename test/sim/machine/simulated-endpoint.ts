/**
 * Stands in for gRPC on the simulated network: each call is a connection, on which each message begins with a tag. As
 * with HTTP/2, the caller sends its request only when the other process has said that it is ready.
 */
import { LinkFailure } from '../../../src/cluster/link-failures.ts';
import type { Description } from '../../../src/cluster/links.ts';
import {
  type Caller,
  type Endpoint,
  type EndpointHandler,
  helloOf,
  type Intake,
  type IntakeEvents,
} from '../../../src/cluster/transport/endpoint.ts';
import { newChallenge } from '../../../src/cluster/transport/link-login.ts';
import { GREET_TIMEOUT_MS } from '../../../src/cluster/time-limits.ts';
import {
  decodeDescription,
  decodeFailure,
  decodeNodes,
  encodeDescription,
  encodeFailure,
  encodeHello,
  type Hello,
} from '../../../src/cluster/wire/link-frames.ts';
import type { Network, Socket } from './network.ts';
import type { Process } from './process.ts';

const TAG = { ready: 0, greet: 1, attach: 2, answer: 3, packet: 4, status: 5 } as const;

function tagged(tag: number, body: Buffer): Buffer {
  const message = Buffer.allocUnsafe(1 + body.length);
  message[0] = tag;
  body.copy(message, 1);
  return message;
}

export class SimulatedEndpoint implements Endpoint {
  readonly #network: Network;
  readonly #process: Process;
  readonly #accepted = new Set<Socket>();
  #stopListening: (() => void) | undefined;

  constructor(network: Network, process: Process) {
    this.#network = network;
    this.#process = process;
  }

  listen(_host: string, port: number, handler: EndpointHandler): Promise<number> {
    this.#stopListening = this.#network.listen(this.#process, port, (socket) => {
      this.#accepted.add(socket);
      socket.write(Buffer.of(TAG.ready));
      const challenge = newChallenge();
      socket.events = {
        data: (request) => {
          this.#serve(socket, request, { handler, challenge });
        },
        ended: this.#close.bind(this, socket),
      };
    });
    return Promise.resolve(port);
  }

  greet(address: string, caller: Caller): Promise<readonly Description[]> {
    return new Promise((resolve, reject) => {
      const timeout = this.#process.after(GREET_TIMEOUT_MS, () => {
        call.cancel();
        reject(new LinkFailure('Cancelled on client'));
      });
      const call = this.#call(
        address,
        { tag: TAG.greet, caller },
        {
          message: (_tag, body) => {
            resolve(decodeNodes(body)!);
          },
          ended: (reason) => {
            timeout.cancel();
            reject(reason);
          },
        },
      );
    });
  }

  attach(address: string, caller: Caller, on: IntakeEvents): Intake {
    return this.#call(
      address,
      { tag: TAG.attach, caller },
      {
        message: (tag, body) => {
          if (tag === TAG.packet) on.packet(body);
          else on.welcomed(decodeDescription(body)!);
        },
        ended: (reason) => {
          on.ended(reason);
        },
      },
    );
  }

  stop(): void {
    this.#stopListening?.();
    for (const socket of this.#accepted) this.#close(socket);
  }

  reloadTls(): void {
    throw new Error('the simulated network has no TLS');
  }

  #call(
    address: string,
    { tag, caller }: { readonly tag: number; readonly caller: Caller },
    on: { message(tag: number, body: Buffer): void; ended(reason: LinkFailure): void },
  ): Intake {
    const socket = this.#network.connect(this.#process, address);
    const ended = (reason: LinkFailure): void => {
      socket.close();
      on.ended(reason);
    };
    const ask = (hello: Hello): void => {
      socket.write(tagged(tag, encodeHello(hello)));
    };
    let isFirst = true;
    const refused = (failure: LinkFailure): void => {
      if (isFirst && failure.code === 'challenge') ask(caller.prove(failure.challenge));
      else ended(failure);
      isFirst = false;
    };
    socket.events = {
      data: (message) => {
        if (message[0] === TAG.ready) ask(caller.hello);
        else if (message[0] === TAG.status) refused(decodeFailure(message.subarray(1))!);
        else on.message(message[0]!, message.subarray(1));
      },
      ended: (reason = 'Connection dropped') => {
        ended(new LinkFailure(reason));
      },
    };
    const pause = (isPaused: boolean): void => {
      if (isPaused) socket.pause();
      else socket.resume();
    };
    return { cancel: socket.close.bind(socket), pause, welcomeLimitMs: GREET_TIMEOUT_MS };
  }

  #serve(
    socket: Socket,
    request: Buffer,
    { handler, challenge }: { handler: EndpointHandler; challenge: string },
  ): void {
    const visit = { remoteHost: socket.peer.host, challenge };
    const end = (reason: LinkFailure): void => {
      socket.write(tagged(TAG.status, encodeFailure(reason)));
      if (reason.code !== 'challenge') this.#close(socket);
    };
    try {
      const hello = helloOf(request.subarray(1), socket.peer.host, handler);
      if (request[0] === TAG.greet) {
        socket.write(tagged(TAG.answer, handler.greeted(hello, visit)));
        end(new LinkFailure('answered'));
        return;
      }
      const accepted = handler.attached(hello, visit);
      socket.events!.ended = () => {
        this.#close(socket);
        accepted.ended();
      };
      socket.write(tagged(TAG.answer, encodeDescription(accepted.welcome)));
      accepted.open({
        write: (packet, written) => {
          // Like gRPC, it doesn't report the end of a write that has failed.
          socket.write(tagged(TAG.packet, packet), (error) => {
            if (error === undefined) written();
          });
        },
        end,
      });
    } catch (error) {
      if (!(error instanceof LinkFailure)) throw error;
      end(error);
    }
  }

  #close(socket: Socket): void {
    socket.close();
    this.#accepted.delete(socket);
  }
}
