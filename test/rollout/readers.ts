/** The reading calls of an application, and their comparison with the model. */
import { createHash } from 'node:crypto';
import type { JetStreamClient } from '@nats-io/jetstream';
import { Kvm, type KV, type KvEntry } from '@nats-io/kv';
import { Objm } from '@nats-io/obj';
import type { Application } from './application.ts';
import { revisionText, type BucketModel, type Model } from './model.ts';
import { EVENTS, OBJECT } from './operator.ts';
import type { Call } from './plan.ts';
import { differenceOf, type Verdict } from './verdict.ts';

interface Context {
  readonly js: JetStreamClient;
  readonly application: Application;
  readonly model: Model;
  readonly name: string;
}

/** One way of reading. Its items are texts, which the model can predict. */
interface Reading {
  /** Makes the library's call, which may be repeated. */
  open(context: Context): Promise<AsyncIterable<string>>;
  /** Called when the reader starts. The result tells what it must have returned once all writes have arrived. */
  expect(model: Model): () => readonly string[];
  /** `library`: the iterator ends by itself. `lastItem`: the application leaves it. `never`: it follows the writes. */
  readonly end: 'library' | 'lastItem' | 'never';
  /** True if the call begins with the last revision of each key. */
  readonly isListing?: true;
}

const READINGS: Readonly<Record<Call | 'watcher' | 'follower', Reading>> = {
  keys: {
    open: async ({ js, model }) => (await open(js, model.catalog)).keys(),
    expect: ({ catalog }) => once(catalog.keys()),
    end: 'library',
    isListing: true,
  },
  watch: {
    open: async ({ js, model }) => mapped(await (await open(js, model.catalog)).watch(), entryText),
    expect: ({ catalog }) => once(catalog.latest().map(revisionText)),
    end: 'lastItem',
    isListing: true,
  },
  history: {
    open: async ({ js, model }) => mapped(await (await open(js, model.catalog)).history(), entryText),
    expect: ({ catalog }) => once(catalog.all().map(revisionText)),
    end: 'library',
  },
  object: { open: getObject, expect: ({ objectDigest }) => once([objectDigest]), end: 'library' },
  replay: { open: readEvents, expect: ({ events }) => once([...events]), end: 'lastItem' },
  watcher: {
    open: async ({ js, model }) => mapped(await (await open(js, model.settings)).watch(), entryText),
    expect({ settings }) {
      const [first, revision] = [settings.latest(), settings.lastRevision];
      return () => [...first, ...settings.since(revision)].map(revisionText);
    },
    end: 'never',
  },
  follower: {
    open: readEvents,
    expect:
      ({ events }) =>
      () =>
        events,
    end: 'never',
  },
};

export class Reader {
  readonly application: Application;
  /** Resolves at the first item, or when the call has ended without one. */
  readonly begun: Promise<void>;
  readonly #kind: keyof typeof READINGS;
  readonly #verdict: Verdict;
  readonly #expected: () => readonly string[];
  readonly #got: string[] = [];
  readonly #period = { fromMs: Date.now(), untilMs: Infinity };
  #error: unknown;

  /** Starts the call. */
  constructor(kind: keyof typeof READINGS, application: Application, model: Model, verdict: Verdict) {
    this.application = application;
    this.#kind = kind;
    this.#verdict = verdict;
    this.#expected = READINGS[kind].expect(model);
    this.begun = new Promise((begin) => {
      void this.#read({ js: application.clientFor(kind), application, model, name: kind }, begin)
        .catch((error: unknown) => (this.#error = error))
        .finally(() => {
          this.#period.untilMs = Date.now();
          begin();
        });
    });
  }

  get hasEnded(): boolean {
    return this.#period.untilMs < Infinity;
  }

  /** Waits until the reader has ended or has the last write, and compares its items with the model. */
  async judge(): Promise<void> {
    const { end, isListing } = READINGS[this.#kind];
    const expected = this.#expected();
    const name = `${this.#kind} at ${this.application.node}`;
    const isDone = (): boolean => this.hasEnded || (end === 'never' && this.#got.at(-1) === expected.at(-1));
    await this.#verdict.waitFor(`the end of ${name}`, isDone).catch((error: unknown) => {
      throw new Error(`${name} stands still: ${differenceOf(this.#got, expected)?.text}`, { cause: error });
    });
    this.#verdict.checked.add(this.#kind);
    const difference = differenceOf(this.#got, expected);
    if (this.#error instanceof Error) {
      this.#verdict.find('failed call', `${name}: ${this.#error.message}`);
    } else if (difference !== undefined) {
      const hasOnlySurplus = isListing === true && difference.missing === 0 && difference.surplus > 0;
      const excuse = hasOnlySurplus && this.application.hasMovedIn(this.#period) ? 'oldRevisions' : undefined;
      const fault = this.#kind === 'keys' ? 'wrong key list' : 'wrong result';
      this.#verdict.findUnless(excuse, fault, `${name}: ${difference.text}`);
    }
  }

  async #read(context: Context, begin: () => void): Promise<void> {
    const reading = READINGS[this.#kind];
    const last = reading.end === 'lastItem' ? this.#expected().at(-1) : undefined;
    for await (const item of await this.application.call(this.#kind, () => reading.open(context))) {
      if (this.#got.push(item) === 1) begin();
      if (item === last) return;
    }
  }
}

function open(js: JetStreamClient, { name }: BucketModel): Promise<KV> {
  return new Kvm(js).open(name);
}

/** Reads the stream of events from its start, through an ordered consumer. */
async function readEvents({ js, application, name }: Context): Promise<AsyncIterable<string>> {
  const messages = application.observe(name, await (await js.consumers.get(EVENTS)).consume());
  return mapped(messages, (message) => `${message.seq} ${message.string()}`);
}

/** The only item is the digest of the content. */
async function getObject({ js }: Context): Promise<AsyncIterable<string>> {
  const object = await (await new Objm(js).open(OBJECT.store)).get(OBJECT.name);
  if (object === null) throw new Error('the object was not found');
  // The stream of data reports the same error.
  object.error.catch(() => undefined);
  return (async function* digest() {
    const hash = createHash('sha256');
    for await (const chunk of object.data) hash.update(chunk);
    yield hash.digest('hex');
  })();
}

function entryText(entry: KvEntry): string {
  return revisionText({ revision: entry.revision, key: entry.key, operation: entry.operation, value: entry.string() });
}

function once(items: readonly string[]): () => readonly string[] {
  return () => items;
}

async function* mapped<T>(items: AsyncIterable<T>, text: (item: T) => string): AsyncIterable<string> {
  for await (const item of items) yield text(item);
}
