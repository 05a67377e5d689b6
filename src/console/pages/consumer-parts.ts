/** The sections of a consumer's page that show what it is waiting for: acks, keys and workers. */
import type { BlockedKeyRow, ConsumerDetails, OutstandingMessage, ViewRows } from '../shapes.ts';
import { messagesAddress, type ConsumerName } from '../parts/addresses.ts';
import { element, link, section, update } from '../parts/elements.ts';
import { countOf, duration, exact, listCaption } from '../parts/format.ts';
import { LoginGate } from '../parts/login-gate.ts';
import { messageBody } from '../parts/message-view.ts';
import { request, view } from '../parts/server.ts';
import { Table } from '../parts/table.ts';
import { WORKERS_REFRESH_MS } from '../time-limits.ts';
import { connectionKey, connectionLink } from './connections.ts';
import { jobButtons } from './job-buttons.ts';
import { JobHolders, whyNoWorkers } from './job-holders.ts';

export interface ConsumerPart {
  readonly element: HTMLElement;
  show(details: ConsumerDetails): Promise<void> | void;
}

export function oldestMessagePart(name: ConsumerName): ConsumerPart {
  const summary = element('p');
  const body = element('div');
  const gate = new LoginGate({ ...name, subject: 'the message' }, body);
  const part = section('Oldest unacknowledged message', element('div', { class: 'card' }, summary, gate.element));
  let shownSeq = 0;
  const load = async (seq: number): Promise<void> => {
    if (seq === shownSeq) return;
    const [message] = (await request('messages', { ...name, from: seq })).messages;
    shownSeq = seq;
    body.replaceChildren(message?.seq === seq ? messageBody(name, message) : 'It has left the stream.');
  };
  return {
    element: part,
    async show({ outstanding: [oldest] }) {
      gate.element.hidden = oldest === undefined;
      if (oldest === undefined) {
        update(summary, 'No message waits for an ack.');
        return;
      }
      const { seq, deliveries, ageSeconds } = oldest;
      update(
        summary,
        `Message ${seq} was delivered ${countOf(deliveries, 'time')}, and is ${duration(ageSeconds)} old.`,
      );
      await gate.refresh(() => load(seq));
    },
  };
}

export function outstandingPart(name: ConsumerName): ConsumerPart {
  const holders = new JobHolders(name);
  const table = new Table<OutstandingMessage & { readonly details: ConsumerDetails }>({
    keyOf: ({ seq }) => seq,
    columns: [
      { title: 'Message', kind: 'name', cell: ({ seq }) => link(messagesAddress(name, seq), String(seq)) },
      { title: 'Deliveries', kind: 'number', cell: ({ deliveries }) => exact(deliveries) },
      { title: 'Age', kind: 'number', cell: ({ ageSeconds }) => duration(ageSeconds) },
      ...holders.columns,
      {
        title: 'Due again in',
        kind: 'number',
        cell: ({ dueInMs }) => (dueInMs === undefined ? 'never' : duration(dueInMs / 1000)),
      },
      {
        title: '',
        kind: 'action',
        cell: ({ seq, deliveries, details }) => jobButtons({ ...name, seq, deliveries }, details),
      },
    ],
  });
  const part = section('Outstanding acks', table.element);
  return {
    element: part,
    async show(details) {
      const { outstanding } = details;
      await holders.refresh(details);
      part.hidden = outstanding.length === 0;
      const total = Math.max(outstanding.length, details.info.num_ack_pending);
      const rest = total > outstanding.length ? '. For more, run "millrace consumer jobs"' : '';
      table.show(
        outstanding.map((message) => ({ ...message, details })),
        `${outstanding.length} of ${exact(total)}, oldest first${rest}${whyNoWorkers(details)}`,
      );
    },
  };
}

export function blockedKeysPart(name: ConsumerName): ConsumerPart {
  const table = new Table<BlockedKeyRow>({
    keyOf: ({ key }) => key,
    columns: [
      { title: 'Key', kind: 'name', cell: ({ key }) => (key === '' ? element('i', {}, 'empty key') : key) },
      {
        title: 'Held by',
        cell: ({ holderSeq: seq }) => (seq === 0 ? 'no message' : link(messagesAddress(name, seq), `message ${seq}`)),
      },
      { title: 'Waiting messages', kind: 'number', cell: ({ waiting }) => exact(waiting) },
    ],
  });
  const gate = new LoginGate({ ...name, subject: 'the keys' }, table.element);
  const part = section('Blocked keys', gate.element);
  return {
    element: part,
    async show({ info }) {
      const { num_blocked_keys: total = 0, num_passed_over: waiting = 0 } = info.millrace ?? {};
      part.hidden = total === 0;
      if (total === 0) return;
      await gate.refresh(async () => {
        const { keys } = await request('blockedKeys', name);
        table.show(
          keys,
          `${keys.length} of ${countOf(total, 'key')}, fullest first, with ${countOf(waiting, 'message')} behind them all`,
        );
      });
    },
  };
}

type Worker = ViewRows['subscribers'] & { readonly wanted: number };

export function workersPart({ account }: ConsumerName): ConsumerPart {
  const table = new Table<Worker>({
    keyOf: connectionKey,
    columns: [
      { title: 'Client', kind: 'name', cell: connectionLink },
      { title: 'Server', cell: ({ node }) => node },
      { title: 'Address', cell: ({ address }) => address },
      {
        title: 'Asks for',
        kind: 'number',
        cell: ({ wanted }) => (wanted === 0 ? 'pushes' : countOf(wanted, 'message')),
      },
    ],
  });
  let searchedMs = -Infinity;
  return {
    element: section('Waiting workers', table.element),
    async show({ info: { config, num_waiting: waiting = 0 }, pulls }) {
      const subjects =
        config.deliver_subject === undefined ? pulls.map(({ inbox }) => inbox) : [config.deliver_subject];
      if (subjects.length === 0) {
        searchedMs = -Infinity;
        table.show([], 'No pull request waits');
      } else if (performance.now() - searchedMs >= WORKERS_REFRESH_MS) {
        const { rows, total, doubt } = await view('subscribers', {
          account,
          subjects: subjects.join(' '),
          sort: 'name',
        });
        searchedMs = performance.now();
        const wantedBy = (row: ViewRows['subscribers']): number =>
          pulls.filter(({ inbox }) => row.subjects.includes(inbox)).reduce((sum, { wanted }) => sum + wanted, 0);
        const part =
          waiting > pulls.length ? `, from the first ${pulls.length} of ${exact(waiting)} pull requests` : '';
        const found = `${rows.length} of ${countOf(total, 'client')}`;
        const caption = listCaption(
          { total, doubt },
          found + part,
          `None among the clients of this cluster and account${part}`,
        );
        table.show(
          rows.map((row) => ({ ...row, wanted: wantedBy(row) })),
          caption,
        );
      }
    },
  };
}
