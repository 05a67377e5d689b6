/** The section of a consumer's page that lists its dead letters and sends them back. */
import { DEAD_DETAIL, DEAD_REASON, DEAD_SUBJECT } from '../../base/delivery/dead-letter-headers.ts';
import type { Answers, ShownMessage } from '../shapes.ts';
import { streamAddress, type ConsumerName, type StreamName } from '../parts/addresses.ts';
import { button, chip, element, link, notify, section, update } from '../parts/elements.ts';
import { countOf } from '../parts/format.ts';
import { LoginGate } from '../parts/login-gate.ts';
import { MessageList } from '../parts/message-list.ts';
import { messageItem } from '../parts/message-view.ts';
import { fromBase64, headerLines } from '../parts/payload.ts';
import { api } from '../parts/rights.ts';
import { askAndAct, change, mayChange, request } from '../parts/server.ts';
import { Standing } from '../parts/standing.ts';
import { HOLDERS_REFRESH_MS } from '../time-limits.ts';
import type { ConsumerPart } from './consumer-parts.ts';

const SHOWN_LETTERS = 10;
const DETAIL_CHARACTERS = 60;

export function deadLettersPart(name: ConsumerName): ConsumerPart {
  const problem = element('div');
  const lists = element('div');
  const gate = new LoginGate({ ...name, subject: 'dead letters' }, lists);
  const part = section('Dead letters', problem, gate.element);
  part.hidden = true;
  let holders = new Map<string, Holder>();
  let knownPrefix: string | undefined;
  let searchedMs = -Infinity;
  const load = async (prefix: string): Promise<void> => {
    if (prefix !== knownPrefix || holders.size === 0 || performance.now() - searchedMs >= HOLDERS_REFRESH_MS) {
      const { names } = await request('deadLetterStreams', name);
      const isSame = prefix === knownPrefix && names.join() === [...holders.keys()].join();
      holders = new Map(names.map((holder) => [holder, holders.get(holder) ?? new Holder(name, holder)]));
      searchedMs = performance.now();
      knownPrefix = prefix;
      const none = element('p', { class: 'warn' }, `No stream has the subjects ${prefix}.>`);
      if (!isSame)
        lists.replaceChildren(
          ...(holders.size === 0 ? [none] : Array.from(holders.values(), (holder) => holder.element)),
        );
    }
    await Promise.all(Array.from(holders.values(), (holder) => holder.refresh()));
  };
  return {
    element: part,
    async show({ info: { config, millrace } }) {
      const { num_dead: waiting, dead_letter_problem: cause } = millrace ?? {};
      part.hidden = waiting === undefined;
      if (waiting === undefined) return;
      update(
        problem,
        cause !== undefined &&
          element('p', { class: 'advice bad' }, `Can't store ${countOf(waiting, 'dead letter')}: ${cause}`),
      );
      await gate.refresh(() => load(config.metadata?.['millrace.dead_letter'] ?? ''));
    },
  };
}

/** A stream that holds dead letters of the consumer. */
class Holder {
  readonly element: HTMLElement;
  readonly #name: ConsumerName;
  readonly #holder: StreamName;
  readonly #list: MessageList;
  readonly #standing = new Standing();
  readonly #sendAll = button('Send all back …', () => this.#sendBack('all dead letters', {}), 'primary');

  constructor(name: ConsumerName, holder: string) {
    this.#name = name;
    this.#holder = { account: name.account, stream: holder };
    this.#list = new MessageList({
      load: (upTo) => request('deadLetters', { ...this.#names(), upTo, count: SHOWN_LETTERS }),
      render: (message) => this.#item(message),
      none: 'No dead letters.',
    });
    this.#sendAll.hidden = true;
    const holderLine = element(
      'span',
      {},
      'In ',
      link(streamAddress({ ...name, stream: holder }), holder),
      ' ',
      this.#standing.chips,
    );
    this.element = element(
      'div',
      {},
      element('div', { class: 'status' }, holderLine, this.#sendAll),
      this.#standing.advice,
      this.#list.element,
    );
  }

  async refresh(): Promise<void> {
    await this.#list.follow(await this.#standing.followStream(this.#holder));
    this.#sendAll.hidden = !this.#maySendBack() || this.#list.isEmpty;
  }

  #maySendBack(): boolean {
    const { account, stream, consumer } = this.#name;
    return mayChange(
      account,
      api(`CONSUMER.REDRIVE.${stream}.${consumer}`),
      api(`STREAM.MSG.DELETE.${this.#holder.stream}`),
    );
  }

  #names(): object {
    return { ...this.#name, holder: this.#holder.stream, holderCreated: this.#holder.created };
  }

  #item(message: ShownMessage): HTMLDetailsElement {
    const { seq, time } = message;
    const headers = new Map(headerLines(fromBase64(message.headers)));
    const sendBack = (): Promise<void> => this.#sendBack(`dead letter ${seq}`, { from: seq, upTo: seq, time });
    return messageItem(this.#holder, message, {
      title: headers.get(DEAD_SUBJECT) ?? message.subject,
      note: chip(reasonOf(headers), 'bad'),
      buttons: [this.#maySendBack() && button('Send back …', sendBack)],
    });
  }

  #sendBack(chosen: string, range: object): Promise<void> {
    const { account, stream, consumer } = this.#name;
    return askAndAct({
      title: `Send ${chosen} of ${consumer} back to ${stream} in ${account}`,
      text: `Each becomes a new message, which all consumers of its subject get, and is then deleted from ${this.#holder.stream}.`,
      needs: { account, operation: `CONSUMER.REDRIVE.${stream}.${consumer}` },
      confirm: 'Send back',
      submit: async () => {
        let [total, left] = [0, 0];
        let firstProblem: string | undefined;
        for (let rest: object | undefined = range; rest !== undefined;) {
          const { redriven, skipped, problem, next, upTo }: Answers['redrive'] = await change(
            'redrive',
            {
              ...this.#names(),
              ...rest,
            },
            'Press the button again to send the rest.',
          );
          total += redriven;
          left += skipped;
          firstProblem ??= problem;
          rest = next === undefined ? undefined : { from: next, upTo };
          if (rest !== undefined) notify(`Sent ${countOf(total, 'dead letter')} so far …`);
        }
        if (firstProblem !== undefined)
          throw new Error(`Sent ${total} back, and ${left} can't go back, such as ${firstProblem}`);
        if (total === 0) return 'Nothing was sent back: no such dead letter is left';
        return `Sent ${countOf(total, 'dead letter')} back to ${stream}`;
      },
    });
  }
}

/** Says why the message died, in its worker's words if it has given any. The headers show them in full. */
function reasonOf(headers: ReadonlyMap<string, string>): string {
  const [reason, detail = ''] = [headers.get(DEAD_REASON) ?? 'dead', headers.get(DEAD_DETAIL)];
  if (detail === '') return reason;
  return `${reason}: ${detail.length > DETAIL_CHARACTERS ? `${detail.slice(0, DETAIL_CHARACTERS)} …` : detail}`;
}
