/** Owns the key-value buckets: which there are, and their keys with the latest values. */
import { element, field } from './elements.js';
import { bytes, count, pageLink, time } from './format.js';
import { listPage } from './list-page.js';
import { messageBody } from './messages.js';
import { act, may, view } from './server.js';

const PREFIX = 'KV_';

export function bucketsPage(account, bucket) {
  if (bucket !== undefined) return keysPage(account, bucket);
  return listPage({
    view: 'streams',
    title: 'Key-value buckets',
    fixed: { prefix: PREFIX },
    keyOf: ({ account, name }) => `${account} ${name}`,
    columns: [
      {
        title: 'Bucket',
        sort: 'name',
        text: ({ name }) => name.slice(PREFIX.length),
        link: ({ account, name }) => pageLink('buckets', { account, name: name.slice(PREFIX.length) }),
        isName: true,
      },
      { title: 'Account', sort: 'account', text: ({ account }) => account },
      { title: 'Values', sort: 'messages', isNumber: true, text: ({ messages }) => count(messages) },
      { title: 'Size', sort: 'bytes', isNumber: true, text: (row) => bytes(row.bytes) },
    ],
  });
}

function keysPage(account, bucket) {
  const list = element('div', { class: 'card' });
  let next;
  const load = async (input) => {
    const answer = await act('keys', { account, bucket, ...input });
    if (answer === undefined) return;
    next = answer.next && { ...input, from: answer.next };
    list.replaceChildren(...(answer.keys.length > 0 ? answer.keys.map(keyDetails) : ['There are no more keys.']));
    more.hidden = next === undefined;
  };
  const more = element('button', { hidden: true, click: () => load(next) }, 'Next keys');
  const submitted = (event) => {
    event.preventDefault();
    void load({ key: new FormData(event.target).get('key') });
  };
  const hint = element('p', {}, 'Values are shown to users who log in.');
  list.append(hint);
  return {
    element: element(
      'div',
      {},
      element('h2', {}, `Bucket ${bucket} in ${account}`),
      element(
        'form',
        { class: 'tools', submit: submitted },
        field('Key', { name: 'key', placeholder: 'all; wildcards * and >', autocomplete: 'off' }),
        element('button', {}, 'Show'),
      ),
      list,
      element('div', { class: 'tools' }, more),
    ),
    async refresh() {
      const shown = await view('servers');
      if (!may().messages) hint.textContent = 'Values are not shown: "console" in the configuration allows it.';
      return shown;
    },
  };
}

function keyDetails(entry) {
  const { key, seq, headers } = entry;
  const isDeleted = /KV-Operation: *(DEL|PURGE)/i.test(atob(headers));
  return element(
    'details',
    {},
    element(
      'summary',
      {},
      element('strong', {}, key),
      ` revision ${seq}, ${time(entry.time)}`,
      isDeleted && ' (deleted)',
    ),
    ...messageBody(entry),
  );
}
