/** The console's pages for key-value buckets: the list of buckets, and a bucket's keys with their values and history. */
import { BUCKET_STREAM_PREFIX, isDeletion, streamOfBucket, subjectOfKey } from '../../kv/bucket.ts';
import type { Answers, EntryPage, ShownMessage, StreamRow } from '../shapes.ts';
import { address, streamAddress, type BucketName, type StreamName } from '../parts/addresses.ts';
import {
  button,
  chip,
  element,
  heading,
  input,
  labelled,
  link,
  messageOf,
  searchForm,
  section as part,
  update,
  type Page,
} from '../parts/elements.ts';
import { Rates } from '../parts/format.ts';
import { listPage } from '../parts/list-page.ts';
import { LoginGate } from '../parts/login-gate.ts';
import { MessageList, PAGE_SIZE } from '../parts/message-list.ts';
import { messageItem } from '../parts/message-view.ts';
import { fromBase64, headerLines } from '../parts/payload.ts';
import { api } from '../parts/rights.ts';
import { CHANGED, mayChange, offer, request } from '../parts/server.ts';
import { Standing } from '../parts/standing.ts';
import { editKey, putKey } from './publishing.ts';
import { streamColumns, streamKey } from './streams.ts';

/** Client libraries keep at most so many revisions of a key. */
const MAX_HISTORY = 64;

export function bucketsPage(): Page {
  return bucketList({ title: 'Key-value buckets', section: 'buckets', prefix: BUCKET_STREAM_PREFIX });
}

/** Lists the streams whose names begin with `prefix`, each with a link to its page in `section`. */
export function bucketList({ title, section, prefix }: Readonly<Record<'title' | 'section' | 'prefix', string>>): Page {
  const rates = new Rates();
  const { account, state, stored, messages, size } = streamColumns(rates);
  return listPage({
    view: 'streams',
    title,
    rates,
    fixed: { prefix },
    keyOf: streamKey,
    columns: [
      {
        title: 'Bucket',
        kind: 'name',
        sort: 'name',
        cell: (row) =>
          link(address(section, row.account, row.name.slice(prefix.length)), row.name.slice(prefix.length)),
      },
      ...[account, state, stored, messages, size],
    ],
  });
}

/** Returns the fields with which a request for keys or objects continues at `next`. */
export function continuing(next: EntryPage['next']): object {
  return typeof next === 'string' ? { after: next } : { from: next };
}

/** Only a leader reports that a stream is a mirror. */
export function mirrors(row: StreamRow | undefined): boolean {
  return row?.origins.some(({ kind }) => kind === 'mirror') === true;
}

export function keysPage({ account, bucket }: BucketName): Page {
  const name = { account, bucket, stream: streamOfBucket(bucket) };
  const filter = input({ placeholder: 'part of a key, or wildcards * and >' });
  let wanted = '';
  let isMirror = false;
  let hasLeader = false;
  const mayPut = (key = '>'): boolean =>
    mayChange(account, api(`STREAM.INFO.${name.stream}`), subjectOfKey({ bucket, key })) && hasLeader && !isMirror;
  const keyItem = (message: ShownMessage): HTMLDetailsElement => {
    // The second token names this bucket or its origin.
    const key = message.subject.split('.').slice(2).join('.');
    const edit = (): Promise<void> => editKey(name, key, message);
    return messageItem(name, message, {
      title: key,
      note: operationOf(message) !== 'PUT' && chip('deleted'),
      buttons: [mayPut(key) && button('Put a new value …', edit)],
      more: () => historyPart(name, message),
    });
  };
  const list: MessageList = new MessageList({
    load: (next) => request('keys', { ...name, isMirror, key: wanted, ...continuing(next) }),
    render: keyItem,
    none: 'No keys found.',
    noun: 'key',
  });
  const searched = (): void => {
    wanted = filter.value.trim();
    list.reset();
    dispatchEvent(new Event(CHANGED));
  };
  const gate = new LoginGate({ account, subject: 'keys' }, searchForm(searched, labelled('Key', filter)), list.element);
  const [standing, buttons] = [new Standing(), element('div', { class: 'tools' })];
  const breadcrumbs = [link('#/buckets', 'Key-value buckets'), ` in ${account}`];
  return {
    title: bucket,
    element: element('div', {}, heading(bucket, breadcrumbs, standing.chips, buttons), standing.advice, gate.element),
    async refresh() {
      const row = await standing.followStream(name, 'bucket');
      gate.element.hidden = row === undefined;
      isMirror = mirrors(row);
      hasLeader = row?.leader !== undefined;
      const put = offer(mayPut, 'Put a key …', () => putKey(name), 'primary');
      update(buttons, put, element('a', { class: 'button', href: streamAddress(name) }, 'Stream'));
      await gate.refresh(() => list.follow(row));
    },
  };
}

/** Lists the revisions of a key up to `latest`, oldest first. */
function historyPart(name: StreamName, latest: ShownMessage): HTMLElement {
  const end = element('p', { class: 'faint' }, 'Loading …');
  const rows = element('div', { class: 'messages' }, end);
  const load = async (): Promise<void> => {
    let upTo: number | undefined = latest.seq;
    while (upTo !== undefined && rows.childElementCount <= MAX_HISTORY + 1) {
      const asked: object = { ...name, subject: latest.subject, upTo, count: PAGE_SIZE };
      const { messages, next }: Answers['latestMessages'] = await request('latestMessages', asked);
      for (const message of messages) end.after(messageItem(name, message, { title: operationOf(message) }));
      upTo = next;
    }
    if (upTo === undefined) end.remove();
    else update(end, "Any older revisions are among the stream's messages.");
  };
  load().catch((error: unknown) => {
    update(end, element('span', { class: 'bad' }, messageOf(error)));
  });
  return element('div', { class: 'message' }, part('History', rows));
}

function operationOf({ headers }: ShownMessage): string {
  const lines = new Map(headerLines(fromBase64(headers)));
  return isDeletion([...lines.keys()]) ? (lines.get('KV-Operation') ?? 'PURGE') : 'PUT';
}
