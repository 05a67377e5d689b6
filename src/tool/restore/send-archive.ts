/** Sends an archive to a server in chunks. Each chunk is a request, whose answer allows the next one. */
import { setTimeout as delay } from 'node:timers/promises';
import type { StreamInfo } from '@nats-io/jetstream';
import { parseAnswer, type ApiClient } from '../connection/index.ts';
import { apiCode, isNoResponders, JETSTREAM_UNAVAILABLE, NAME_IN_USE, ToolError } from '../failure.ts';
import {
  ABANDONED_RESTORE_MS,
  RESTORE_AGAIN_MS,
  RESTORE_CHUNK_TIMEOUT_MS,
  RESTORE_END_TIMEOUT_MS,
} from '../time-limits.ts';
import { findStream } from '../streams/configure.ts';

const CHUNKS_IN_FLIGHT = 8;

/** The server that received the archive has failed, or no longer leads the cluster. */
export class InterruptedRestore extends ToolError {
  constructor(cause: unknown) {
    super('the restore was interrupted, because a server has failed or the cluster has a new leader', { cause });
  }
}

/** Has the server load an archive into `stream`. `sent` is called with the number of bytes that have arrived. */
export async function sendArchive(
  api: ApiClient,
  stream: string,
  request: object,
  chunks: AsyncIterable<Uint8Array>,
  sent: (bytes: number) => void = () => undefined,
): Promise<StreamInfo> {
  const begun = await begin(api, stream, request);
  const send = async (data: Uint8Array | string, timeout: number): Promise<object | undefined> => {
    try {
      const answer = (await api.connection.request(begun.deliver_subject, data, { timeout })).string();
      // The answer to a chunk is empty unless the restore has failed.
      return answer === '' ? undefined : parseAnswer(answer);
    } catch (error) {
      throw isInterruption(error) ? new InterruptedRestore(error) : error;
    }
  };
  const sendChunk = async (chunk: Uint8Array): Promise<void> => {
    await send(chunk, RESTORE_CHUNK_TIMEOUT_MS);
    sent(chunk.length);
  };
  let inFlight: Promise<void>[] = [];
  for await (const chunk of chunks) {
    const sending = sendChunk(chunk);
    // It may fail while the next chunk is being read. The failure is thrown below.
    sending.catch(() => undefined);
    inFlight.push(sending);
    if (inFlight.length < CHUNKS_IN_FLIGHT) continue;
    await Promise.all(inFlight);
    inFlight = [];
  }
  await Promise.all(inFlight);
  const sendEnd = (): Promise<object | undefined> => send('', RESTORE_END_TIMEOUT_MS);
  return (await (api.isOurs ? repeatUntilAnswered(sendEnd) : sendEnd())) as StreamInfo;
}

/** The hidden stream of a restore that was interrupted keeps the name until the server has given that restore up. */
async function begin(api: ApiClient, stream: string, request: object): Promise<{ readonly deliver_subject: string }> {
  for (let waitedMs = 0; ; waitedMs += RESTORE_AGAIN_MS) {
    try {
      return await api.request(`STREAM.RESTORE.${stream}`, request);
    } catch (error) {
      const mayBeHidden = apiCode(error) === NAME_IN_USE && waitedMs < ABANDONED_RESTORE_MS;
      if (!mayBeHidden || (await findStream(api, stream)) !== undefined) throw error;
    }
    await delay(RESTORE_AGAIN_MS);
  }
}

/**
 * A server that fails never answers the last message, whose timeout is long. A repetition then finds no responder, while
 * a server that still works gives all of them the same answer.
 */
function repeatUntilAnswered<T>(request: () => Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout;
  return new Promise<T>((resolve, reject) => {
    const send = (): void => void request().then(resolve, reject);
    timer = setInterval(send, RESTORE_AGAIN_MS);
    send();
  }).finally(() => {
    clearInterval(timer);
  });
}

function isInterruption(error: unknown): boolean {
  return isNoResponders(error) || (error as Error).name === 'TimeoutError' || apiCode(error) === JETSTREAM_UNAVAILABLE;
}
