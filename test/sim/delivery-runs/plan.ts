/** Draws a stream, a consumer and its reader for the comparison of deliveries with runs and without. */
import type { Random } from '../random.ts';

const TRACE_SUBJECT = 'traces';
/** The user `limited` may not see the messages of this subject. */
export const SECRET_SUBJECT = 's.secret';
/** Also the burst that a rate limit allows. */
export const MAX_MESSAGE_BYTES = 8192;
/** With a rate limit, the whole stream takes about this long. */
export const PACED_MS = 300;
const LARGE_BYTES = 1024 * 1024;

export interface DrawnMessage {
  readonly subject: string;
  readonly payload: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface StreamPlan {
  readonly storage: 'file' | 'memory';
  /** Near a power of ten, so that the ack subjects change their length. */
  readonly firstSeq: number;
  readonly messages: readonly DrawnMessage[];
  /** Messages in each log entry. */
  readonly entryLength: number;
  /** Positions in `messages`. */
  readonly deleted: readonly number[];
}

export interface DrawnPull {
  readonly inbox: string;
  readonly body: object;
}

export interface ReaderPlan {
  readonly way: 'direct' | 'webSocket' | 'denyRule' | 'import' | 'link' | 'otherNode';
  readonly config: Readonly<Record<string, unknown>>;
  /** The requests that are sent together in each round. A push consumer has rounds without any. */
  readonly rounds: readonly (readonly DrawnPull[])[];
  readonly wantsHeaders: boolean;
  /** The first subscription ends after this many messages, and a second one follows a round later. */
  readonly maxMessages: number | undefined;
  /** From the second round on, the reader may stop answering, or close its connection. */
  readonly stop: 'nothing' | 'answering' | 'connection';
}

/** A `large` stream fills more than a window of flow control. */
export function drawStream(random: Random, isLarge: boolean): StreamPlan {
  const count = random.integer(400, 700);
  const headerShare = random.pick([0, 0.2, 1]);
  const messages = Array.from({ length: count }, (_, at): DrawnMessage => {
    const bytes = isLarge || random.chance(0.02) ? random.integer(1500, 7000) : random.below(150);
    const subject = random.chance(0.03) ? SECRET_SUBJECT : random.pick(['s.a', 's.a', 's.b.one', 's.b.other']);
    const headers = random.chance(0.1) ? { 'Nats-Trace-Dest': TRACE_SUBJECT } : { Number: String(at) };
    return { subject, payload: String(at).padEnd(bytes, 'x'), ...(random.chance(headerShare) && { headers }) };
  });
  const gapStart = random.below(count - 40);
  const gap = Array.from({ length: random.pick([0, 3, 40]) }, (_, at) => gapStart + at);
  return {
    storage: random.pick(['file', 'memory']),
    firstSeq: random.pick([1, 9800, 2 ** 32 - 200]),
    messages,
    entryLength: random.pick([4, 50, count]),
    deleted: [...new Set([...gap, ...Array.from({ length: random.below(10) }, () => random.below(count))])],
  };
}

export function drawReader(random: Random, { messages }: StreamPlan, isCluster: boolean): ReaderPlan {
  const others = ['webSocket', 'denyRule', 'import', 'link', isCluster ? 'otherNode' : 'direct'] as const;
  const way = random.chance(0.5) ? 'direct' : random.pick(others);
  // The other account imports only the deliveries.
  const isPush = way === 'import' || random.chance(0.5);
  const hasAcks = way !== 'import' && random.chance(0.4);
  const isPaced = isPush && !hasAcks && random.chance(0.2);
  const streamBits = 8 * messages.reduce((sum, { payload }) => sum + payload.length + 100, 0);
  const filters = [['s.a'], ['s.b.*'], ['s.b.one', SECRET_SUBJECT]];
  const config = {
    ...(random.chance(0.5) ? { durable_name: 'C' } : { name: 'C', inactive_threshold: 60e9 }),
    ack_policy: hasAcks ? random.pick(['explicit', 'all']) : 'none',
    ...(hasAcks && { max_ack_pending: random.pick([1000, 150, 37]) }),
    ...(hasAcks && random.chance(0.2) && { max_deliver: 3 }),
    ...(!isPaced && random.chance(0.4) && { filter_subjects: random.pick(filters) }),
    ...(!isPaced && random.chance(0.1) && { headers_only: true }),
    ...(isPush && { deliver_subject: 'to.0' }),
    ...(isPush && way !== 'import' && random.chance(0.6) && { flow_control: true, idle_heartbeat: 60e9 }),
    ...(isPaced && { rate_limit_bps: Math.ceil((streamBits * 1000) / PACED_MS) }),
  };
  // The end of a subscription on another server overtakes any number of messages.
  const isNear = way !== 'link' && way !== 'otherNode';
  // How far a durable consumer without acks has recorded by then depends on the layout of its records in memory.
  const fillsMemory = !hasAcks && 'durable_name' in config && streamBits > 8 * LARGE_BYTES;
  return {
    way,
    config,
    rounds: Array.from({ length: 3 }, () => (isPush ? [] : drawPulls(random))),
    wantsHeaders: !isPush || 'flow_control' in config || random.chance(0.7),
    maxMessages: isNear && !fillsMemory && !isPaced && random.chance(0.25) ? random.integer(1, 200) : undefined,
    stop: random.pick(['nothing', 'nothing', 'answering', 'connection']),
  };
}

function drawPulls(random: Random): DrawnPull[] {
  const inboxes = random.chance(0.8) ? ['to.0'] : ['to.0', 'to.1'];
  return Array.from({ length: random.integer(1, 4) }, (_, at) => ({
    inbox: random.pick(inboxes),
    body: {
      batch: random.pick([1, 7, 100, 129, 300]),
      expires: (300 + 50 * at) * 1e6,
      ...(random.chance(0.1) && { max_bytes: random.pick([3000, 30_000]) }),
      ...(random.chance(0.1) && { no_wait: true }),
    },
  }));
}
