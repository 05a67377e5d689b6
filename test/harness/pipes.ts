/** Owns a connection without a socket, for servers that reuse their buffers as soon as a write is done. */
import { Duplex } from 'node:stream';

/** Returns two ends. Like a socket, each copies what it is given, and closing one closes the other. */
export function copyingPipe(): [Duplex, Duplex] {
  const end = (other: () => Duplex): Duplex =>
    new Duplex({
      read: () => undefined,
      write: (chunk: Buffer, _encoding, done) => {
        other().push(Buffer.from(chunk));
        done();
      },
      final: (done) => {
        other().push(null);
        done();
      },
    }).on('close', () => other().destroy());
  const ends: [Duplex, Duplex] = [end(() => ends[1]), end(() => ends[0])];
  return ends;
}
