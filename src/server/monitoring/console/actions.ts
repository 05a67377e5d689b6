/** Owns what a logged-in user can do on the web console: the API requests for each button. */
import { ConsoleError } from './console-error.ts';
import type { UserSession } from './user-session.ts';

export type Input = Readonly<Record<string, unknown>>;

interface Action {
  /** Whether the action changes something. The configuration must allow that. */
  readonly changes: boolean;
  /** Whether the action concerns a stream, whose account the input names. */
  readonly isInAccount: boolean;
  readonly run: (session: UserSession, input: Input) => Promise<object>;
}

const MAX_MESSAGES = 50;
/** How many messages are read to find the keys of a bucket that has many old values. */
const MAX_SCANNED = 150;
/** Longer messages are cut, and only their size is shown. */
const MAX_SHOWN_BYTES = 16 * 1024;
const MAX_PAUSE_MINUTES = 7 * 24 * 60;
const NOT_FOUND = 404;

export const ACTIONS: Readonly<Record<string, Action>> = {
  login: {
    changes: false,
    isInAccount: false,
    run: (session) => Promise.resolve({ account: session.identity.account }),
  },
  messages: { changes: false, isInAccount: true, run: readMessages },
  keys: { changes: false, isInAccount: true, run: readKeys },
  deleteMessage: {
    changes: true,
    isInAccount: true,
    run: (session, input) => session.ask(`STREAM.MSG.DELETE.${name(input, 'stream')}`, { seq: sequence(input, 'seq') }),
  },
  purgeStream: {
    changes: true,
    isInAccount: true,
    run: (session, input) => {
      const filter = text(input, 'subject');
      return session.ask(`STREAM.PURGE.${name(input, 'stream')}`, filter === '' ? {} : { filter });
    },
  },
  stepDownStream: {
    changes: true,
    isInAccount: true,
    run: (session, input) => session.ask(`STREAM.LEADER.STEPDOWN.${name(input, 'stream')}`),
  },
  stepDownMeta: { changes: true, isInAccount: false, run: (session) => session.ask('META.LEADER.STEPDOWN') },
  pauseConsumer: {
    changes: true,
    isInAccount: true,
    run: (session, input) => {
      const minutes = Math.min(MAX_PAUSE_MINUTES, Math.max(0, Number(input['minutes']) || 0));
      const until = minutes === 0 ? {} : { pause_until: new Date(Date.now() + minutes * 60_000).toISOString() };
      return session.ask(`CONSUMER.PAUSE.${name(input, 'stream')}.${name(input, 'consumer')}`, until);
    },
  },
};

interface ShownMessage {
  readonly seq: number;
  readonly subject: string;
  readonly time: string;
  /** Headers and payload in base64, up to the limit. */
  readonly headers: string;
  readonly data: string;
  readonly bytes: number;
}

/**
 * Returns messages from sequence `from`, on the requested subjects. `next` is the sequence where the following request
 * continues.
 */
async function readMessages(session: UserSession, input: Input): Promise<object> {
  const stream = name(input, 'stream');
  const count = Math.min(MAX_MESSAGES, Math.max(1, Number(input['count']) || 1));
  const messages: ShownMessage[] = [];
  let next = Math.max(1, sequence(input, 'from'));
  while (messages.length < count) {
    const message = await nextMessage(session, stream, { seq: next, next_by_subj: text(input, 'subject') || '>' });
    if (message === undefined) return { messages };
    messages.push(message);
    next = message.seq + 1;
  }
  return { messages, next };
}

/** Returns keys with their latest values, in the order in which they were written. */
async function readKeys(session: UserSession, input: Input): Promise<object> {
  const bucket = name(input, 'bucket');
  const stream = `KV_${bucket}`;
  const prefix = `$KV.${bucket}.`;
  const keys: (ShownMessage & { readonly key: string })[] = [];
  let next = Math.max(1, sequence(input, 'from'));
  for (let scanned = 0; scanned < MAX_SCANNED && keys.length < MAX_MESSAGES; scanned++) {
    const message = await nextMessage(session, stream, {
      seq: next,
      next_by_subj: prefix + (text(input, 'key') || '>'),
    });
    if (message === undefined) return { keys };
    next = message.seq + 1;
    const latest = await nextMessage(session, stream, { last_by_subj: message.subject });
    if (latest?.seq === message.seq) keys.push({ ...message, key: message.subject.slice(prefix.length) });
  }
  return { keys, next };
}

async function nextMessage(session: UserSession, stream: string, wish: object): Promise<ShownMessage | undefined> {
  const answer = await session.ask(`STREAM.MSG.GET.${stream}`, wish).catch((error: unknown) => {
    if (error instanceof ConsoleError && error.status === NOT_FOUND && /message/.test(error.message)) return undefined;
    throw error;
  });
  if (answer === undefined) return undefined;
  const {
    seq,
    subject,
    time,
    hdrs = '',
    data = '',
  } = answer['message'] as {
    readonly seq: number;
    readonly subject: string;
    readonly time: string;
    readonly hdrs?: string;
    readonly data?: string;
  };
  return { seq, subject, time, headers: shown(hdrs), data: shown(data), bytes: Buffer.byteLength(data, 'base64') };
}

function shown(base64: string): string {
  return base64.slice(0, Math.ceil(MAX_SHOWN_BYTES / 3) * 4);
}

function text(input: Input, key: string): string {
  const value = input[key] ?? '';
  if (typeof value !== 'string') throw new ConsoleError(400, `"${key}" must be a text`);
  return value;
}

/** Reads a name, which must be a single token of a subject. */
function name(input: Input, key: string): string {
  const value = text(input, key);
  if (!/^[^\s.*>]+$/.test(value)) throw new ConsoleError(400, `"${key}" is not a valid name`);
  return value;
}

function sequence(input: Input, key: string): number {
  const value = input[key] ?? 0;
  if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 0) {
    throw new ConsoleError(400, `"${key}" must be a sequence`);
  }
  return value;
}
