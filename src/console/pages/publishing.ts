/** The console's dialogs for publishing a message to a stream, and for setting the value of a key. */
import type { StreamInfo } from '../shapes.ts';
import type { BucketName, StreamName } from '../parts/addresses.ts';
import { element, input, labelled, type Child } from '../parts/elements.ts';
import { toBase64 } from '../parts/payload.ts';
import { api } from '../parts/rights.ts';
import { askAndAct, change, mayChange, offer } from '../parts/server.ts';

const REPEATABLE = "If you send it again unchanged within the stream's duplicate window, it is stored only once.";

export function publishButton(name: StreamName, info: StreamInfo | undefined): Child {
  const subjects = info?.config.subjects ?? [];
  const isAllowed = (): boolean => mayChange(name.account, api(`STREAM.INFO.${name.stream}`), subjects);
  return subjects.length > 0 && offer(isAllowed, 'Publish …', () => publish(name));
}

function publish(name: StreamName): Promise<void> {
  const withId = messageIds();
  const subject = input({ required: true });
  const headers = element('textarea', { rows: 2, placeholder: 'Name: value', spellcheck: 'false' });
  const payload = payloadFields('Payload', '');
  return askAndAct({
    title: `Publish to ${name.stream} in ${name.account}`,
    fields: [labelled('Subject', subject), labelled('Headers, one on each line', headers), ...payload.fields],
    needs: { account: name.account },
    confirm: 'Publish',
    isWide: true,
    submit: async () => {
      const message = { subject: subject.value.trim(), headers: headers.value, data: payload.base64() };
      const { seq, isDuplicate, interest } = await change('publish', { ...name, ...withId(message) }, REPEATABLE);
      if (seq === undefined) return 'Published. The stream sends no acknowledgements.';
      if (isDuplicate === true) return `Not stored: message ${seq} has the same Nats-Msg-Id`;
      if (interest === 'none') return 'Not kept: the stream has interest retention, and no consumer';
      if (interest === 'possible') return `Accepted as message ${seq}. It is kept only while a consumer needs it`;
      return `Stored as message ${seq}`;
    },
  });
}

/** `entry`: the key, its value and its revision that the dialog begins with. */
export function putKey(name: BucketName, entry = { key: '', value: '', revision: 0 }): Promise<void> {
  const withId = messageIds();
  const key = input({ required: true, value: entry.key });
  const value = payloadFields('Value', entry.value);
  return askAndAct({
    title: `Put a key into ${name.bucket} in ${name.account}`,
    fields: [labelled('Key', key), ...value.fields],
    needs: { account: name.account },
    confirm: 'Put',
    isWide: true,
    submit: async (consent) => {
      // A consent makes it another message, because a repeat would not overwrite the newer value.
      const put = { key: key.value.trim(), data: value.base64(), consent };
      const revision = put.key === entry.key ? entry.revision : 0;
      const { seq } = await change('putKey', { ...name, ...withId(put), revision }, REPEATABLE);
      return `${key.value} has revision ${seq}`;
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

function payloadFields(title: string, initial: string): { readonly fields: readonly HTMLElement[]; base64(): string } {
  const text = element('textarea', { rows: 8, spellcheck: 'false' });
  const form = element('select', {}, element('option', {}, 'text'), element('option', {}, 'hex'));
  text.value = initial;
  return {
    fields: [labelled(title, text), labelled('Written as', form)],
    base64: () => toBase64(form.value === 'hex' ? fromHex(text.value) : new TextEncoder().encode(text.value)),
  };
}

function fromHex(text: string): Uint8Array {
  const digits = text.replace(/\s/g, '');
  if (digits.length % 2 !== 0 || /[^\da-f]/i.test(digits)) throw new Error('Hex needs pairs of the digits 0-9 and a-f');
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => parseInt(pair, 16));
}
