/** Connects a socket to a stream that translates its bytes, for example by decompressing them. */
import type { Duplex } from 'node:stream';

const sockets = new WeakMap<Duplex, Duplex>();

/**
 * Passes the socket's bytes to `received`, and its end and errors to `stream`. The socket stays paused until the stream
 * resumes it. A stream that keeps bytes of its own passes `ended`, and ends itself after them.
 */
export function translateSocket(
  socket: Duplex,
  stream: Duplex,
  received: (chunk: Buffer) => void,
  ended: () => void = () => stream.push(null),
): void {
  sockets.set(stream, socketBelow(socket));
  socket.on('data', received);
  socket.on('end', ended);
  socket.on('error', (error) => {
    stream.destroy(error);
  });
  socket.on('close', () => {
    // After an orderly end in both directions, the stream closes by itself once its last bytes are read.
    if (!socket.readableEnded || !stream.writableEnded) stream.destroy();
  });
  socket.pause();
}

/** Returns the socket below all translations of `stream`, which may be the stream itself. */
export function socketBelow(stream: Duplex): Duplex {
  return sockets.get(stream) ?? stream;
}
