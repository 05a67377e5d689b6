/** The console's dialogs for publishing a message to a stream, and for setting the value of a key. */
import type { ShownMessage, StreamInfo } from '../shapes.ts';
import type { BucketName, StreamName } from '../parts/addresses.ts';
import { element, input, labelled, type Child } from '../parts/elements.ts';
import { bytes } from '../parts/format.ts';
import { asHex, asText, fromBase64, toBase64 } from '../parts/payload.ts';
import { api } from '../parts/rights.ts';
import { act, askAndAct, change, mayChange, offer, request } from '../parts/server.ts';

const REPEATABLE = "If you send it again unchanged within the stream's duplicate window, it is stored only once.";
/** A larger value would not fit into a request. */
const MAX_EDITED_BYTES = 47 * 1024;
/** The ways to write a payload. A text field ends each line with a line feed alone. */
const NOTATIONS: Readonly<Record<string, (text: string) => Uint8Array>> = {
  text: (text) => new TextEncoder().encode(text),
  'text with CRLF': (text) => new TextEncoder().encode(text.replaceAll('\n', '\r\n')),
  hex: fromHex,
};

export function publishButton(name: StreamName, info: StreamInfo | undefined): Child {
  const subjects = info?.config.subjects ?? [];
  const isAllowed = (): boolean => mayChange(name.account, api(`STREAM.INFO.${name.stream}`), subjects);
  return subjects.length > 0 && offer(isAllowed, 'Publish …', () => publish(name));
}

function publish(name: StreamName): Promise<void> {
  const withId = messageIds();
  const subject = input({ required: true });
  const headers = element('textarea', { rows: 2, placeholder: 'Name: value', spellcheck: 'false' });
  const payload = payloadFields('Payload');
  return askAndAct({
    title: `Publish to ${name.stream} in ${name.account}`,
    fields: [labelled('Subject', subject), labelled('Headers, one on each line', headers), ...payload.fields],
    needs: { account: name.account },
    confirm: 'Publish',
    isWide: true,
    submit: async (consent) => {
      const message = { subject: subject.value.trim(), headers: headers.value, data: payload.base64(), consent };
      const { seq, isDuplicate, interest } = await change('publish', { ...name, ...withId(message) }, REPEATABLE);
      if (seq === undefined) return 'Published. The stream sends no acknowledgements.';
      if (isDuplicate === true) return `Not stored: message ${seq} has the same Nats-Msg-Id`;
      if (interest === 'none') return 'Not kept: the stream has interest retention, and no consumer';
      if (interest === 'possible') return `Accepted as message ${seq}. It is kept only while a consumer needs it`;
      return `Stored as message ${seq}`;
    },
  });
}

/** Opens the dialog with the whole value of `key`. If that is too large, the server warns before it replaces it. */
export function editKey(name: BucketName & StreamName, key: string, message: ShownMessage): Promise<void> {
  const { seq, bytes: size } = message;
  if (size > MAX_EDITED_BYTES)
    return putKey(name, {
      key,
      text: `Its value of ${bytes(size)} is too large to edit here. You can only replace it.`,
    });
  return act(async () => {
    const isCut = fromBase64(message.data).length < size;
    const [data] = isCut ? (await request('payloads', { ...name, from: seq, upTo: seq })).payloads : [message.data];
    if (data === undefined) throw new Error(`Revision ${seq} of ${key} is gone, so look at its present value`);
    void putKey(name, { key, data, revision: seq });
    return '';
  });
}

/** `entry`: what the dialog begins with. `data` is the value of that `revision`, in base64. */
export function putKey(
  name: BucketName,
  entry: { readonly key?: string; readonly data?: string; readonly revision?: number; readonly text?: string } = {},
): Promise<void> {
  const withId = messageIds();
  const key = input({ required: true, value: entry.key });
  const value = payloadFields('Value', entry.data);
  return askAndAct({
    title: `Put a key into ${name.bucket} in ${name.account}`,
    text: entry.text,
    fields: [labelled('Key', key), ...value.fields],
    needs: { account: name.account },
    confirm: 'Put',
    isWide: true,
    submit: async (consent) => {
      // A consent makes it another message, because a repeat would not overwrite the newer value.
      const put = { key: key.value.trim(), data: value.base64(), consent };
      const revision = put.key === entry.key ? entry.revision : 0;
      const { seq } = await change('putKey', { ...name, ...withId(put), revision }, REPEATABLE);
      return `${put.key} has revision ${seq}`;
    },
  });
}

/** Returns a function that gives a message an id. A repeated message gets the same one, so it is stored only once. */
function messageIds(): (message: object) => object {
  let [content, id] = ['', ''];
  return (message) => {
    // `randomUUID` is missing on pages without TLS.
    if (JSON.stringify(message) !== content) id = crypto.getRandomValues(new BigUint64Array(2)).join('-');
    content = JSON.stringify(message);
    return { ...message, id };
  };
}

/** `initial`: a payload in base64. It is written in the first notation that gives the same bytes back. */
function payloadFields(title: string, initial = ''): { readonly fields: readonly HTMLElement[]; base64(): string } {
  const text = element('textarea', { rows: 8, spellcheck: 'false' });
  const notation = element('select', {}, ...Object.keys(NOTATIONS).map((each) => element('option', {}, each)));
  const base64 = (): string => toBase64(NOTATIONS[notation.value]!(text.value));
  for (const each of Object.keys(NOTATIONS)) {
    notation.value = each;
    text.value = (each === 'hex' ? asHex : asText)(fromBase64(initial)) ?? '';
    if (base64() === initial) break;
  }
  return { fields: [labelled(title, text), labelled('Written as', notation)], base64 };
}

function fromHex(text: string): Uint8Array {
  const digits = text.replace(/\s/g, '');
  if (digits.length % 2 !== 0 || /[^\da-f]/i.test(digits)) throw new Error('Hex needs pairs of the digits 0-9 and a-f');
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => parseInt(pair, 16));
}
