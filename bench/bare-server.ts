/**
 * The least that a server on Node.js can do for an awaited publish: write a page, and answer. It has no subjects, Raft,
 * checksums or index, and understands only the load generator. floor.ts starts it with `relaxed`, `synced` or
 * `follower`, a file, and the ports of the followers. It reports its own port.
 */
import { constants, openSync, write, writeFileSync, writeSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import * as grpc from '@grpc/grpc-js';

const [role, path = '', ...followerPorts] = process.argv.slice(2);
const PAGE = Buffer.alloc(4096, 1);
const FILE_BYTES = 16 * 1024 * 1024;
const ACK = '{"stream":"BENCH","seq":1}';
const same = (bytes: Buffer): Buffer => bytes;
const APPEND = {
  path: '/bare.Peer/Append',
  requestStream: true,
  responseStream: true,
  requestSerialize: same,
  requestDeserialize: same,
  responseSerialize: same,
  responseDeserialize: same,
};

writeFileSync(path, Buffer.alloc(FILE_BYTES), { flush: true });
const file = openSync(path, constants.O_WRONLY | (role === 'relaxed' ? 0 : constants.O_DSYNC));

/** Returns a function that stores the messages up to a number. Messages that arrive during a write share the next. */
function groupCommit(began: (through: number) => void, stored: (through: number) => void): (through: number) => void {
  let offset = 0;
  let wanted = 0;
  let isWriting = false;
  const store = (through: number): void => {
    wanted = through;
    if (isWriting) return;
    offset = (offset + PAGE.length) % FILE_BYTES;
    began(through);
    if (role === 'relaxed') {
      writeSync(file, PAGE, 0, PAGE.length, offset);
      stored(through);
      return;
    }
    isWriting = true;
    write(file, PAGE, 0, PAGE.length, offset, (error) => {
      if (error !== null) throw error;
      isWriting = false;
      if (wanted > through) store(wanted);
      stored(through);
    });
  };
  return store;
}

const frameOf = (through: number): Buffer => Buffer.from(String(through));

function follow(): void {
  const append = (call: grpc.ServerDuplexStream<Buffer, Buffer>): void => {
    const store = groupCommit(
      () => undefined,
      (through) => call.write(frameOf(through)),
    );
    call.on('data', (frame: Buffer) => {
      store(Number(frame.toString()));
    });
  };
  const server = new grpc.Server();
  server.addService({ append: APPEND }, { append });
  server.bindAsync('127.0.0.1:0', grpc.ServerCredentials.createInsecure(), (_error, port) => process.send?.(port));
}

function lead(): void {
  const answers: (() => void)[] = [];
  const storedBy = [0, ...followerPorts.map(() => 0)];
  let answered = 0;
  const stored = (member: number, through: number): void => {
    storedBy[member] = through;
    const committed = storedBy.toSorted((a, b) => a - b)[storedBy.length >> 1]!;
    for (; answered < committed; answered++) answers.shift()!();
  };
  const calls = followerPorts.map((port, at) =>
    new grpc.Client(`127.0.0.1:${port}`, grpc.credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 })
      .makeBidiStreamRequest(APPEND.path, same, same)
      .on('data', (frame: Buffer) => {
        stored(at + 1, Number(frame.toString()));
      }),
  );
  const store = groupCommit(
    (through) => {
      for (const call of calls) call.write(frameOf(through));
    },
    (through) => {
      stored(0, through);
    },
  );
  const server = createServer({ noDelay: true }, (socket) => {
    socket.write('INFO {}\r\n');
    socket.on('error', () => socket.destroy());
    socket.on('data', (chunk: Buffer) => {
      const text = chunk.toString('latin1');
      if (text.includes('PING')) socket.write('PONG\r\n');
      if (!text.startsWith('PUB')) return;
      answers.push(() => socket.write(`MSG ${text.split(' ', 3)[2]} 1 ${ACK.length}\r\n${ACK}\r\n`));
      store(answered + answers.length);
    });
  });
  server.listen(0, '127.0.0.1', () => process.send?.((server.address() as AddressInfo).port));
}

process.on('disconnect', () => process.exit());
if (role === 'follower') follow();
else lead();
