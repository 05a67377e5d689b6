/**
 * Generates a random program for the differential tester from a seed. Values come from small sets, so that steps
 * interact: limits are reached, ids repeat, filters overlap, and sequences lie at the edges of the stream. No step
 * depends on how much time passes.
 *
 * A program has one stream, up to two durable pull consumers, and perhaps a mirror or source. Its 13 to 29 steps create
 * and edit these, publish with headers, purge, delete, get, pull, acknowledge in each way, pause, reset, back up and
 * restore, hand over leadership, and restart the servers. Expiry, ack waits, schedules and push consumers are left to
 * other tests.
 */
import { Random } from '../sim/random.ts';
import type { AckKind, Json, Message, Program, Step } from './program.ts';

const SUBJECTS = ['~.a', '~.a', '~.b', '~.c.1', '~.c.2'];
const FILTERS = ['~.a', '~.b', '~.c.1', '~.c.*', '~.*', '~.>', '~.*.2'];
/** Filters that match everything or nothing, and some that are not valid. */
const ODD_FILTERS = ['>', '>', '~.none', '~.>.1', '~..a'];
const CONSUMERS = ['c1', 'c1', 'c2'];
const ACK_KINDS: readonly AckKind[] = [
  'ack',
  'ack',
  'ack',
  'ack',
  'term',
  'progress',
  'again',
  'again',
  'later',
  'next',
];

/** Settings with their chance of being drawn, and their values. */
type Choices = Readonly<Record<string, readonly [chance: number, values: readonly unknown[]]>>;

const STREAM_LIMITS: Choices = {
  max_msgs: [0.25, [-1, 2, 4, 6]],
  max_bytes: [0.15, [-1, 200, 400]],
  max_msgs_per_subject: [0.25, [-1, 1, 2]],
  max_msg_size: [0.05, [-1, 40]],
  discard: [0.2, ['old', 'new', 'new']],
  discard_new_per_subject: [0.03, [true]],
  allow_msg_ttl: [0.15, [true]],
  deny_delete: [0.03, [true]],
  deny_purge: [0.03, [true]],
};
const NEW_STREAM: Choices = {
  ...STREAM_LIMITS,
  retention: [0.4, ['interest', 'workqueue']],
  allow_rollup_hdrs: [0.6, [true]],
  allow_direct: [0.8, [true]],
  max_consumers: [0.03, [1]],
  first_seq: [0.05, [3]],
  subject_transform: [0.05, [{ src: '~.c.*', dest: '~.d.{{wildcard(1)}}' }]],
};
const STREAM_EDIT: Choices = {
  ...STREAM_LIMITS,
  retention: [0.1, ['limits', 'interest', 'workqueue']],
  sealed: [0.03, [true]],
  description: [0.2, ['edited']],
};
const CONSUMER_EDIT: Choices = {
  max_ack_pending: [0.2, [1, 3, 100]],
  max_deliver: [0.2, [1, 2, 3]],
  headers_only: [0.05, [true]],
  description: [0.1, ['edited']],
};

export function generateProgram(seed: number): Program {
  return { seed, steps: new Generator(seed).steps().map((step, position) => ({ position, step })) };
}

class Generator {
  readonly #random: Random;
  /** Memory streams are not restarted: a single reference server forgets them altogether. */
  readonly #isInMemory: boolean;
  readonly #consumers = new Set<string>();
  /** The stream's last sequence, if it has stored every message. */
  #published = 0;
  #hasRestarted = false;

  constructor(seed: number) {
    this.#random = new Random(seed).fork();
    this.#isInMemory = this.#random.chance(0.3);
  }

  steps(): Step[] {
    const storage = this.#isInMemory ? 'memory' : 'file';
    const steps: Step[] = [{ kind: 'stream', settings: { storage, ...this.#draw(NEW_STREAM) } }];
    if (this.#random.chance(0.5)) steps.push(this.#consumer());
    for (let left = this.#random.integer(12, 28); left > 0; left--) steps.push(this.#step());
    return steps;
  }

  #step(): Step {
    const random = this.#random;
    const weighted: readonly (readonly [weight: number, draw: () => Step])[] = [
      [30, () => this.#publish()],
      [7, () => ({ kind: 'purge', request: this.#purge() })],
      [4, () => ({ kind: 'delete', request: { seq: this.#seq(), no_erase: random.chance(0.7) } })],
      [4, () => ({ kind: 'get', request: this.#get() })],
      [4, () => ({ kind: 'directGet', request: this.#directGet() })],
      [1, () => ({ kind: 'info', request: { subjects_filter: this.#anyFilter() } })],
      [4, () => ({ kind: 'stream', settings: this.#draw(STREAM_EDIT) })],
      [7, () => this.#consumer()],
      [this.#consumers.size > 0 ? 36 : 0, () => this.#useConsumer(random.pick([...this.#consumers]))],
      [
        1,
        () => ({
          kind: 'copy',
          as: random.pick(['mirror', 'source'] as const),
          ...(random.chance(0.4) && { filter: random.pick(FILTERS) }),
        }),
      ],
      [1, () => ({ kind: 'restore' })],
      [4, () => ({ kind: 'stepDown' })],
      [this.#isInMemory || this.#hasRestarted ? 0 : 4, () => this.#restart()],
    ];
    return random.pick(weighted.flatMap(([weight, draw]) => Array<() => Step>(weight).fill(draw)))();
  }

  #restart(): Step {
    this.#hasRestarted = true;
    return { kind: 'restart' };
  }

  #publish(): Step {
    const count = this.#random.pick([1, 1, 1, 2, 3, 4]);
    return { kind: 'publish', messages: Array.from({ length: count }, () => this.#message()) };
  }

  #message(): Message {
    const random = this.#random;
    const headers = this.#draw({
      'Nats-Msg-Id': [0.2, ['x', 'y', 'z']],
      'Nats-Expected-Last-Sequence': [0.04, [String(this.#published), String(this.#seq())]],
      'Nats-Expected-Last-Subject-Sequence': [0.05, ['0', String(this.#seq())]],
      'Nats-Expected-Last-Msg-Id': [0.01, ['x']],
      'Nats-Rollup': [0.05, ['sub', 'sub', 'sub', 'all']],
      'Nats-TTL': [0.03, ['1h', 'never']],
      Colour: [0.1, ['red']],
    }) as Record<string, string>;
    const subject = headers['Nats-Rollup'] === 'sub' && random.chance(0.2) ? '~.c.*' : random.pick(SUBJECTS);
    const payload = `m${++this.#published}`.padEnd(random.pick([0, 0, 0, 50]), '.');
    return { subject, payload, ...(Object.keys(headers).length > 0 && { headers }) };
  }

  #purge(): Json {
    const random = this.#random;
    const bound = random.pick([{}, { seq: this.#seq() }, { seq: this.#seq() }, { keep: random.integer(1, 4) }]);
    return { ...(random.chance(0.65) && { filter: this.#anyFilter() }), ...bound };
  }

  #get(): Json {
    const [seq, filter] = [this.#seq(), this.#anyFilter()];
    return this.#random.pick([{ seq }, { last_by_subj: filter }, { seq, next_by_subj: filter }]);
  }

  #directGet(): Json {
    const random = this.#random;
    const batch = { seq: Math.max(1, this.#seq()), batch: random.integer(1, 5) };
    const multiLast = { multi_last: [random.pick(FILTERS)] };
    return random.pick([this.#get(), batch, { ...batch, next_by_subj: this.#anyFilter() }, multiLast]);
  }

  #consumer(): Step {
    const random = this.#random;
    const name = random.pick(CONSUMERS);
    const isNew = !this.#consumers.has(name);
    this.#consumers.add(name);
    const one = { filter_subject: random.pick(FILTERS), filter_subjects: undefined };
    const several = { filter_subject: undefined, filter_subjects: ['~.a', random.pick(['~.b', '~.c.*'])] };
    const settings = { ...this.#draw(CONSUMER_EDIT), ...random.pick([{}, {}, {}, one, one, several]) };
    if (!isNew) return { kind: 'consumer', name, settings };
    const policy = random.pick(['last', 'new', 'last_per_subject', 'by_start_sequence']);
    const start = { deliver_policy: policy, ...(policy === 'by_start_sequence' && { opt_start_seq: this.#seq() + 1 }) };
    const acks = { ack_policy: random.pick(['explicit', 'explicit', 'explicit', 'explicit', 'all', 'none']) };
    return { kind: 'consumer', name, settings: { ...settings, ...acks, ...(random.chance(0.3) && start) } };
  }

  #useConsumer(name: string): Step {
    const random = this.#random;
    const share = random.next();
    if (share < 0.45) return { kind: 'pull', name, batch: random.pick([1, 2, 3, 10]) };
    if (share < 0.91) return { kind: 'ack', name, as: random.pick(ACK_KINDS), pick: random.below(4) };
    if (share < 0.94) return { kind: 'reset', name, request: random.pick([{}, { seq: this.#seq() }]) };
    if (share < 0.96)
      return { kind: 'pause', name, request: random.pick([{}, { pause_until: '2200-01-01T00:00:00Z' }]) };
    this.#consumers.delete(name);
    return { kind: 'deleteConsumer', name };
  }

  /** A sequence inside the stream, at its start, or just beyond its end. */
  #seq(): number {
    return this.#random.chance(0.15) ? 1 : this.#random.below(this.#published + 3);
  }

  #anyFilter(): string {
    return this.#random.pick(this.#random.chance(0.25) ? ODD_FILTERS : FILTERS);
  }

  #draw(choices: Choices): Json {
    const drawn = Object.entries(choices).filter(([, [chance]]) => this.#random.chance(chance));
    return Object.fromEntries(drawn.map(([name, [, values]]) => [name, this.#random.pick(values)]));
  }
}
