/** Connects to another server's leaf node listener and reads its first INFO, with TLS before or after that. */
import { connect as connectTcp, isIP, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { checkServerIdentity, connect as connectTls, type PeerCertificate, type TLSSocket } from 'node:tls';
import type { Runtime } from '../base/runtime.ts';
import type { LeafRemoteOptions, LeafUrl } from '../config/index.ts';
import { dialingContextOptions } from '../server/index.ts';
import { agree, CompressedStream } from './compression.ts';
import { loadCompress } from '../archive/index.ts';
import { readInfo, type LeafInfo } from './far-server.ts';
import { readFirstInfo } from './first-line.ts';
import { DEFAULT_TLS_TIMEOUT_MS } from './time-limits.ts';

export interface Dialled {
  readonly transport: Duplex;
  readonly info: LeafInfo;
}

export interface DialOptions {
  readonly runtime: Runtime;
  readonly remote: LeafRemoteOptions;
  /** Aborted when the connection is no longer wanted. It has no effect once `dial` has returned. */
  readonly signal: AbortSignal;
  /** Returns an INFO that asks for compression in this mode. */
  readonly offer: (mode: string) => Buffer;
}

/** The returned transport is paused after INFO. @throws an error if the connection fails */
export async function dial(url: LeafUrl, options: DialOptions): Promise<Dialled> {
  const { remote, runtime, signal } = options;
  const { tls, firstInfoTimeoutMs } = remote;
  const proxy = url.webSocket ? remote.proxy : undefined;
  const { host, port } = proxy ?? url;
  signal.throwIfAborted();
  // With the option `signal`, an abort would also destroy the open link, and its last output.
  const socket = connectTcp({ host, port, noDelay: true, allowHalfOpen: true });
  // Without a listener, a later error would end the process.
  socket.on('error', () => socket.destroy());
  const abort = (): void => {
    socket.destroy();
  };
  signal.addEventListener('abort', abort, { once: true });
  try {
    await connected(socket, options);
    if (url.webSocket) return await dialWebSocket(socket, url, options);
    const secured = tls?.handshakeFirst === true ? await secure(socket, url, options) : undefined;
    const info = await expectInfo(secured ?? socket, runtime, firstInfoTimeoutMs);
    const wantsTls = url.secure || tls !== undefined || info.tlsRequired;
    const transport = secured ?? (wantsTls ? await secure(socket, url, options) : socket);
    return await compressed({ transport, info }, options);
  } catch (error) {
    socket.destroy();
    throw error;
  } finally {
    signal.removeEventListener('abort', abort);
  }
}

function connected(socket: Socket, { runtime, remote }: DialOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = runtime.after(remote.dialTimeoutMs, () => {
      socket.destroy(new Error('no connection in time'));
    });
    socket.once('close', () => {
      timer.cancel();
      reject(new Error('the connection was closed'));
    });
    socket.once('error', reject);
    socket.once('connect', () => {
      timer.cancel();
      socket.off('error', reject);
      resolve();
    });
  });
}

function secure(socket: Socket, url: LeafUrl, { remote, runtime }: DialOptions): Promise<TLSSocket> {
  const { tls } = remote;
  return new Promise((resolve, reject) => {
    // Servers advertise IP addresses, which their certificates often lack. The configured names count for them.
    const names = isIP(url.host) === 0 ? [url.host] : [url.host, ...remote.urls.map(({ host }) => host)];
    const servername = names.find((name) => isIP(name) === 0);
    const stream = connectTls({
      socket,
      host: url.host,
      ...(servername !== undefined && { servername }),
      ...dialingContextOptions(tls),
      checkServerIdentity: (_host, certificate) => mismatchOf(names, certificate),
    });
    const timer = runtime.after(tls?.timeoutMs ?? DEFAULT_TLS_TIMEOUT_MS, () => {
      stream.destroy(new Error('no TLS handshake in time'));
    });
    stream.once('error', (error: Error) => {
      timer.cancel();
      reject(error);
    });
    stream.once('close', () => {
      timer.cancel();
      reject(new Error('the connection was closed in the TLS handshake'));
    });
    stream.once('secureConnect', () => {
      timer.cancel();
      stream.on('error', () => stream.destroy());
      resolve(stream);
    });
  });
}

/** Returns undefined if the certificate is for one of the names. */
function mismatchOf(names: readonly string[], certificate: PeerCertificate): Error | undefined {
  const errors = names.map((name) => checkServerIdentity(name, certificate));
  return errors.includes(undefined) ? undefined : errors[0];
}

/** With WebSocket, TLS can only come first, and the link is not compressed. */
async function dialWebSocket(socket: Socket, url: LeafUrl, options: DialOptions): Promise<Dialled> {
  const { runtime, remote } = options;
  const { openTunnel, upgradeToWebSocket } = await import('./dial-websocket.ts');
  if (remote.proxy !== undefined) await openTunnel(socket, url, { runtime, proxy: remote.proxy });
  const secured = url.secure ? await secure(socket, url, options) : socket;
  const timeoutMs = remote.firstInfoTimeoutMs;
  const transport = await upgradeToWebSocket(secured, url, { runtime, timeoutMs });
  return { transport, info: await expectInfo(transport, runtime, timeoutMs) };
}

async function expectInfo(stream: Duplex, runtime: Runtime, timeoutMs: number): Promise<LeafInfo> {
  const fields = await readFirstInfo(stream, runtime, timeoutMs);
  if (fields === undefined) throw new Error('no INFO came first');
  const info = readInfo(fields);
  if (info.isForLeafs) return info;
  throw new Error('attempted to connect to wrong port: it is not one for leaf links');
}

/** Adds compression to the connection if both sides want it. */
async function compressed(dialled: Dialled, options: DialOptions): Promise<Dialled> {
  const { remote, runtime, offer } = options;
  const agreement = agree(remote.compression, dialled.info.compression);
  if (agreement.kind !== 'compressed') return dialled;
  const compress = await loadCompress();
  dialled.transport.write(offer(agreement.mode));
  const transport = new CompressedStream(dialled.transport, agreement.mode, compress);
  return { transport, info: await expectInfo(transport, runtime, remote.firstInfoTimeoutMs) };
}
