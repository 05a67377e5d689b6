/** A list of messages that follows its stream as long as the user isn't reading one of them. */
import type { EntryPage, ShownMessage, StreamRow } from '../shapes.ts';
import { button, element, update } from './elements.ts';
import { countOf } from './format.ts';
import { act, changeCount } from './server.ts';

export const PAGE_SIZE = 25;
/** The server ends a page after a bounded search, even if that found nothing. The list reads this many in a row. */
const MAX_EMPTY_PAGES = 4;
/** The conditions of a stream under which newer messages than its own may exist. */
const OUTDATING = new Set(['no_leader', 'leader_silent', 'mirror_stopped', 'origin_failing', 'origin_behind']);

export interface MessageListSettings {
  /** Loads the first page, or the one that the former page names as its `next`. */
  readonly load: (next: EntryPage['next']) => Promise<EntryPage>;
  readonly render: (message: ShownMessage) => HTMLDetailsElement;
  /** Shown in place of an empty list. */
  readonly none: string;
  /** The word for an entry of a list that is sorted by name, such as "key". */
  readonly noun?: string;
}

export class MessageList {
  readonly element: HTMLElement;
  readonly #settings: MessageListSettings;
  readonly #list = element('div', { class: 'messages' });
  readonly #status = element('span', { class: 'faint' });
  readonly #end = element('span', { class: 'faint' });
  readonly #older = button('Load older', () => act(() => this.#showOlder()));
  readonly #resume = button('Follow again', () => act(() => this.#followAgain()));
  #items = new Map<string, HTMLDetailsElement>();
  #next: EntryPage['next'];
  #unread: number | undefined;
  /** How many pages the user has asked for. */
  #pages = 1;
  /** The state of the stream that the list shows. Undefined: the list must be loaded. */
  #version: string | undefined;
  #hasFailed = false;
  /** Whether the stream has changed while the list is held. */
  #isBehind = false;
  #mayBeOutdated = false;
  #changes = changeCount();
  /** Counts the calls of `reset`, after which answers to earlier requests are stale. */
  #resets = 0;

  constructor(settings: MessageListSettings) {
    this.#settings = settings;
    const head = element('div', { class: 'status' }, this.#status, this.#resume);
    this.element = element('div', {}, head, this.#list, element('div', { class: 'status' }, this.#end, this.#older));
    this.#list.addEventListener('toggle', this.#showStatus, { capture: true });
    this.#showStatus();
  }

  get isEmpty(): boolean {
    return this.#items.size === 0 && this.#next === undefined;
  }

  /** Makes the next `follow` load the first page, whatever the user is reading. */
  reset(): void {
    this.#pages = 1;
    this.#release();
  }

  /** Makes the next `follow` load its pages again, whatever the user is reading. */
  #release(): void {
    this.#version = undefined;
    this.#resets++;
    this.#showStatus();
  }

  /** Loads the list again if `stream` has changed. */
  async follow(stream: StreamRow | undefined): Promise<void> {
    this.element.hidden = stream === undefined;
    if (stream === undefined) return;
    // The user expects to see an own change, even while reading.
    if (this.#changes !== changeCount()) this.#release();
    this.#changes = changeCount();
    const { lastSeq = 0, messages = 0, leader, origins } = stream;
    const [version, resets] = [`${lastSeq} ${messages} ${leader === undefined} ${origins.length}`, this.#resets];
    this.#mayBeOutdated = stream.conditions.some(({ code }) => OUTDATING.has(code));
    this.#isBehind = version !== this.#version;
    this.#showStatus();
    if ((version === this.#version && !this.#hasFailed) || this.#isHeld()) return;
    const page = await this.#load(undefined, this.#pages).catch((error: unknown) => {
      this.#hasFailed = true;
      this.#showStatus();
      throw error;
    });
    this.#hasFailed = false;
    if (resets !== this.#resets || this.#isHeld()) return;
    const kept = this.#items;
    this.#items = new Map();
    this.#version = version;
    this.#isBehind = false;
    this.#add(page, kept);
  }

  /** Returns `count` pages as one. */
  async #load(from: EntryPage['next'], count: number): Promise<EntryPage> {
    const messages: ShownMessage[] = [];
    for (let [next, full, empty] = [from, 0, 0]; ;) {
      const page = await this.#settings.load(next);
      messages.push(...page.messages);
      ({ next } = page);
      const isEnough = page.messages.length > 0 ? ++full === count : ++empty === count * MAX_EMPTY_PAGES;
      if (isEnough || next === undefined) return { ...page, messages };
    }
  }

  /** True while the user reads a message or an older page, which must not move away. */
  #isHeld(): boolean {
    return this.#version !== undefined && (this.#pages > 1 || [...this.#items.values()].some(({ open }) => open));
  }

  async #showOlder(): Promise<string> {
    const [next, resets] = [this.#next, this.#resets];
    this.#pages++;
    const page = await this.#load(next, 1);
    if (resets === this.#resets && next === this.#next) this.#add(page, this.#items);
    return '';
  }

  #followAgain(): Promise<string> {
    for (const item of this.#items.values()) item.open = false;
    this.reset();
    return Promise.resolve('');
  }

  #add({ messages, next, unread }: EntryPage, kept: ReadonlyMap<string, HTMLDetailsElement>): void {
    // The new value of a key that the user has opened is opened too.
    const named = this.#settings.noun === undefined ? [] : [...kept.values()];
    const opened = new Set(named.filter(({ open }) => open).map(({ dataset }) => dataset['subject']));
    for (const message of messages) {
      // A rescued stream may give a sequence to another message.
      const key = `${message.seq} ${message.time}`;
      const item = kept.get(key) ?? this.#settings.render(message);
      item.dataset['subject'] = message.subject;
      item.open ||= opened.has(message.subject);
      this.#items.set(key, item);
    }
    this.#next = next;
    this.#unread = unread;
    const shown: Element[] = [...this.#items.values()];
    if (shown.length === 0) {
      shown.push(
        element(
          'p',
          { class: 'faint' },
          next === undefined ? this.#settings.none : 'None in the part searched so far.',
        ),
      );
    }
    // Items that stay are not moved, so that they keep the focus.
    for (const child of [...this.#list.children]) if (!shown.includes(child)) child.remove();
    for (const [position, item] of shown.entries()) {
      if (this.#list.children[position] !== item) this.#list.insertBefore(item, this.#list.children[position] ?? null);
    }
    this.#showStatus();
  }

  #order(): string {
    const [{ noun }, { size }, unread] = [this.#settings, this.#items, this.#unread];
    if (noun === undefined) return 'newest first';
    if (unread === undefined) return `newest first. The ${noun}s can't be sorted here, so search for a whole name`;
    return `${unread === 0 ? '' : `${size} of up to `}${countOf(size + unread, noun)} by name`;
  }

  readonly #showStatus = (): void => {
    const isHeld = this.#isHeld();
    const paused = `Paused while you read${this.#isBehind ? ', and out of date' : ''}`;
    const following = this.#mayBeOutdated ? 'May be out of date' : 'Live';
    const state = isHeld ? paused : following;
    const shown = this.#version === undefined ? 'Loading …' : `${state}, ${this.#order()}`;
    update(this.#status, this.#hasFailed ? 'Not up to date' : shown);
    update(this.#end, typeof this.#next === 'number' && `Searched back to sequence ${this.#next + 1}`);
    update(this.#older, this.#unread === undefined ? 'Load older' : 'Load more');
    this.#resume.hidden = !isHeld;
    this.#older.hidden = this.#next === undefined;
  };
}
