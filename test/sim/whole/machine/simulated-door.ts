/** Owns the simulator's twin of the TCP listener for clients. It gives each connection to the front end as a stream. */
import { Duplex } from 'node:stream';
import type { Client } from '../../../../src/server/client/client.ts';
import type { AcceptConnection, ClientDoor } from '../../../../src/server/client/front-end.ts';
import type { Network, Socket } from './network.ts';
import type { Process } from './process.ts';

export function simulatedDoor(network: Network, process: Process, accept: AcceptConnection<Client>): ClientDoor {
  let stopListening: (() => void) | undefined;
  let remotePort = 40_000;
  const door = {
    port: 0,
    listen(_host: string, port: number): Promise<void> {
      door.port = port;
      stopListening = network.listen(process, port, (socket) => {
        accept(streamOf(socket), { host: socket.peer.host, port: ++remotePort });
      });
      return Promise.resolve();
    },
    close(): void {
      door.port = 0;
      stopListening?.();
    },
  };
  return door;
}

function streamOf(socket: Socket): Duplex {
  const stream = new Duplex({
    read() {
      socket.resume();
    },
    // The server uses its buffers again as soon as a write is done.
    writev(chunks, done) {
      socket.write(Buffer.concat(chunks.map(({ chunk }) => chunk as Buffer)), done);
    },
    final(done) {
      socket.end();
      done();
    },
    destroy(error, done) {
      socket.close();
      done(error);
    },
  });
  socket.events = {
    data(bytes) {
      if (!stream.push(bytes)) socket.pause();
    },
    ended: () => stream.push(null),
  };
  return stream;
}
