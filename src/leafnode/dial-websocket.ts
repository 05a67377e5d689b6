/**
 * Performs the client's part of a WebSocket handshake with another server (RFC 6455, section 4.1), and the CONNECT
 * request to a proxy before it.
 */
import { hash, randomBytes } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { formatAddress } from '../base/text/address.ts';
import type { Runtime } from '../base/runtime.ts';
import type { LeafProxy, LeafUrl } from '../config/index.ts';
import type { StepTimers } from './dial-limits.ts';

const PATH = '/leafnode';
const KEY_SUFFIX = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';
const MAX_ANSWER_BYTES = 16 * 1024;
const END_OF_HEADERS = '\r\n\r\n';

/** Makes the proxy at the other end of `socket` connect it to `url`. @throws an error if the proxy does not */
export async function openTunnel(
  socket: Duplex,
  url: LeafUrl,
  { timers, proxy: { credentials, timeoutMs } }: { readonly timers: StepTimers; readonly proxy: LeafProxy },
): Promise<void> {
  const request = [`CONNECT ${formatAddress(url)} HTTP/1.1`, `Host: ${formatAddress(url)}`];
  if (credentials) request.push(`Proxy-Authorization: Basic ${Buffer.from(credentials).toString('base64')}`);
  socket.write(request.join('\r\n') + END_OF_HEADERS);
  const { head } = await readAnswer(socket, timers, timeoutMs);
  const [status = ''] = head.split('\r\n');
  if (!/^HTTP\/1\.[01] 2\d\d\b/.test(status)) throw new Error(`the proxy refuses: ${status.slice(0, 100)}`);
}

/** @throws an error if the other side refuses, or does not answer in time */
export async function upgradeToWebSocket(
  socket: Duplex,
  url: LeafUrl,
  {
    runtime,
    timers,
    timeoutMs,
  }: { readonly runtime: Runtime; readonly timers: StepTimers; readonly timeoutMs: number },
): Promise<Duplex> {
  const key = randomBytes(16).toString('base64');
  const request = [
    `GET ${url.path}${PATH} HTTP/1.1`,
    `Host: ${formatAddress(url)}`,
    'Upgrade: websocket',
    'Connection: Upgrade',
    `Sec-WebSocket-Key: ${key}`,
    'Sec-WebSocket-Version: 13',
  ];
  socket.write(request.join('\r\n') + END_OF_HEADERS);
  const { head, rest } = await readAnswer(socket, timers, timeoutMs);
  const [status = '', ...headers] = head.split('\r\n');
  if (!/^HTTP\/1\.1 101\b/.test(status)) throw new Error(`no WebSocket: ${status.slice(0, 100)}`);
  const accepted = headers.map((line) => /^sec-websocket-accept:\s*(\S+)/i.exec(line)?.[1]).find((value) => value);
  const expected = hash('sha1', key + KEY_SUFFIX, 'base64');
  if (accepted !== expected) throw new Error('no WebSocket: the answer is not one to this request');
  const { WebSocketStream } = await import('../server/websocket/index.ts');
  const settings = { runtime, compression: false, unmasked: true, isClient: true, maxCompressedBytes: () => 0 };
  return new WebSocketStream(socket, rest, { ...settings, allowHalfOpen: true });
}

function readAnswer(
  socket: Duplex,
  timers: StepTimers,
  timeoutMs: number,
): Promise<{ readonly head: string; readonly rest: Buffer }> {
  return new Promise((resolve, reject) => {
    let received: Buffer = Buffer.alloc(0);
    const finish = (): void => {
      timer.cancel();
      socket.off('data', onData);
      socket.off('close', onClose);
      socket.off('end', onClose);
      socket.pause();
    };
    const onClose = (): void => {
      finish();
      reject(new Error('the connection was closed'));
    };
    const onData = (chunk: Buffer): void => {
      received = Buffer.concat([received, chunk]);
      const end = received.indexOf(END_OF_HEADERS);
      if (end < 0 && received.length < MAX_ANSWER_BYTES) return;
      finish();
      if (end < 0) reject(new Error('no WebSocket: the answer is too long'));
      else {
        const rest = received.subarray(end + END_OF_HEADERS.length);
        resolve({ head: received.toString('latin1', 0, end), rest });
      }
    };
    const timer = timers.after(timeoutMs, () => {
      finish();
      reject(new Error('no WebSocket in time'));
    });
    socket.on('data', onData).once('close', onClose).once('end', onClose).resume();
  });
}
