/** The console's pages for object stores: the list of stores, and a store's objects with a preview and a download. */
import type { ShownMessage } from '../shapes.ts';
import { streamAddress, type BucketName, type StreamName } from '../parts/addresses.ts';
import {
  button,
  element,
  factItems,
  heading,
  input,
  labelled,
  link,
  messageOf,
  searchForm,
  type Page,
} from '../parts/elements.ts';
import { bytes, exact, time } from '../parts/format.ts';
import { LoginGate } from '../parts/login-gate.ts';
import { MessageList } from '../parts/message-list.ts';
import { download, lazyDetails, messageItem, payloadView } from '../parts/message-view.ts';
import { fromBase64, parsed } from '../parts/payload.ts';
import { CHANGED, request } from '../parts/server.ts';
import { Standing } from '../parts/standing.ts';
import { bucketList, continuing, mirrors } from './buckets.ts';

const PREFIX = 'OBJ_';
/** The browser holds a download in its memory. */
const MAX_DOWNLOAD_BYTES = 256 * 1024 * 1024;

/** The message that describes an object, as client libraries write it. */
interface ObjectInfo {
  readonly name: string;
  readonly nuid: string;
  readonly size: number;
  readonly chunks?: number;
  readonly description?: string;
  readonly digest?: string;
  readonly metadata?: Readonly<Record<string, unknown>> | null;
  readonly headers?: Readonly<Record<string, unknown>> | null;
  readonly options?: { readonly link?: { readonly bucket?: string; readonly name?: string } | null } | null;
}

export function objectStoresPage(): Page {
  return bucketList({ title: 'Object stores', section: 'objects', prefix: PREFIX });
}

export function objectsPage({ account, bucket }: BucketName): Page {
  const stream = { account, stream: PREFIX + bucket };
  const search = input({ placeholder: 'part of a name' });
  let wanted = '';
  let isMirror = false;
  const list = new MessageList({
    load: (next) => request('objects', { ...stream, bucket, isMirror, search: wanted, ...continuing(next) }),
    render: (message) => {
      const info = infoOf(message);
      if (info === undefined) return messageItem(stream, message);
      const summary = [
        element('strong', {}, info.name),
        element('span', { class: 'preview' }, info.description ?? ''),
        element('span', { class: 'when' }, `${info.options?.link ? 'link' : bytes(info.size)} · ${time(message.time)}`),
      ];
      // In a mirror, the subjects name the origin.
      const subject = `$O.${message.subject.split('.')[1]!}.C.${info.nuid}`;
      const isCut = fromBase64(message.data).length < message.bytes;
      const cut =
        isCut && element('p', { class: 'warn' }, 'Its description, metadata and headers are too long to show.');
      return lazyDetails(summary, () => element('div', {}, cut, objectBody({ ...stream, subject }, info)));
    },
    none: 'No objects.',
    noun: 'object',
  });
  const searched = (): void => {
    wanted = search.value.trim();
    list.reset();
    dispatchEvent(new Event(CHANGED));
  };
  const gate = new LoginGate(
    { account, subject: 'objects' },
    searchForm(searched, labelled('Name', search)),
    list.element,
  );
  const standing = new Standing();
  const buttons = element(
    'div',
    { class: 'tools' },
    element('a', { class: 'button', href: streamAddress(stream) }, 'Stream'),
  );
  return {
    title: bucket,
    element: element(
      'div',
      {},
      heading(bucket, [link('#/objects', 'Object stores'), ` in ${account}`], standing.chips, buttons),
      standing.advice,
      gate.element,
    ),
    async refresh() {
      const row = await standing.followStream(stream, 'object store');
      gate.element.hidden = row === undefined;
      isMirror = mirrors(row);
      await gate.refresh(() => list.follow(row));
    },
  };
}

/** Undefined: the message describes no object. */
function infoOf({ data }: ShownMessage): ObjectInfo | undefined {
  const info = parsed(new TextDecoder().decode(fromBase64(data))) as Partial<ObjectInfo> | null | undefined;
  // A link has no content, and so may lack both.
  const { name, nuid = '', size = 0 } = info ?? {};
  return typeof name === 'string' && typeof nuid === 'string' && typeof size === 'number'
    ? { ...info, name, nuid, size }
    : undefined;
}

function pairs(title: string, values: ObjectInfo['metadata']): HTMLElement[] {
  const items = factItems(
    Object.entries(values ?? {}).map(([key, value]) => [key, [value].flat().map(String).join(', ')]),
  );
  return items.length === 0
    ? []
    : [element('h4', {}, title), element('dl', { class: 'headers', 'aria-label': title }, ...items)];
}

/** `chunks`: the stream and subject of the object's content. */
function objectBody(chunks: StreamName & { readonly subject: string }, info: ObjectInfo): HTMLElement {
  const { name, size, digest, options } = info;
  const target = options?.link ?? undefined;
  const facts = factItems([
    ['Description', info.description || undefined],
    ['Link to', target && `${target.bucket ?? ''} ${target.name ?? ''}`.trim()],
    ['Size', target === undefined && `${exact(size)} bytes`],
    ['Chunks', target === undefined && exact(info.chunks ?? 0)],
    ['Digest', digest || undefined],
  ]);
  const body = element(
    'div',
    { class: 'message' },
    element('dl', { class: 'headers' }, ...facts),
    ...pairs('Metadata', info.metadata),
    ...pairs('Headers', info.headers),
  );
  const save =
    size <= MAX_DOWNLOAD_BYTES
      ? button('Download', () => download(name, chunks, size))
      : element('span', { class: 'faint' }, 'Too large to download here: use "millrace object get".');
  if (size > 0) {
    request('messages', chunks).then(
      ({ messages: [first] }) => {
        body.append(payloadView(fromBase64(first?.data ?? ''), size, save));
      },
      (error: unknown) => {
        body.append(element('p', { class: 'bad' }, messageOf(error)));
      },
    );
  }
  return body;
}
