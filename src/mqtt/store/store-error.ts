/** The error for a failed request from the MQTT broker to its streams. */
import { UNREADABLE } from '../../base/api/api-errors.ts';

/** The codes of the JetStream API that the broker tells apart. */
export const API_CODE = {
  accountFull: 10002,
  noPlacement: 10005,
  unavailable: 10008,
  consumerNotFound: 10014,
  noCapacity: 10023,
  messageNotFound: 10037,
  sequenceNotFound: 10043,
  streamFailed: 10051,
  messageTooLarge: 10054,
  deleteFailed: 10057,
  streamExists: 10058,
  streamNotFound: 10059,
  wrongLastSequence: 10071,
  noReplicas: 10074,
  storeFailed: 10077,
  streamOffline: 10118,
  noConsumerToUpdate: 10149,
} as const;

export class StoreError extends Error {
  /** `unavailable` also stands for no answer in time: the request may then have been carried out. */
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.name = 'StoreError';
    this.code = code;
  }

  /** True if a disk, a storage limit or a node's memory is full, which may change. */
  get lacksCapacity(): boolean {
    return this.code === API_CODE.noCapacity || this.code === API_CODE.accountFull;
  }

  /** True if the stream has the message, and no replica can read it: for now, or as all of them have found it damaged. */
  isUnreadable(why: keyof typeof UNREADABLE): boolean {
    return this.code === API_CODE.streamFailed && this.message.endsWith(UNREADABLE[why]);
  }

  /** False if a stream has refused, so that trying again at once is of no use. */
  get isPassing(): boolean {
    return this.code === API_CODE.unavailable || this.code === API_CODE.streamOffline;
  }
}

/** Resolves with undefined in place of these errors. */
export async function tolerating<T>(work: Promise<T>, ...codes: number[]): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof StoreError && codes.includes(error.code)) return undefined;
    throw error;
  }
}

/** For `catch`: returns a failure of the store, and throws any other error on, because that is a bug. */
export function asStoreError(error: unknown): StoreError {
  if (error instanceof StoreError) return error;
  throw error;
}
