/** Owns looking into the messages of a stream. */
import { ask, element, field, notify } from './elements.js';
import { bytes, readable, time } from './format.js';
import { act, may, view } from './server.js';
import { streamsPage } from './streams.js';

const PAGE = 20;

export function messagesPage(account, stream) {
  if (stream === undefined) return streamsPage();
  const list = element('div', { class: 'card' }, 'Choose where to begin.');
  let next;

  const load = async (input) => {
    const answer = await act('messages', { account, stream, count: PAGE, ...input });
    if (answer === undefined) return;
    next = answer.next && { ...input, from: answer.next };
    const shown = answer.messages.map((message) => messageDetails({ account, stream }, message));
    list.replaceChildren(...(shown.length > 0 ? shown : ['There are no more messages.']));
    more.hidden = next === undefined;
  };
  const more = element('button', { hidden: true, click: () => load(next) }, 'Next messages');
  const submitted = (event) => {
    event.preventDefault();
    const { from, subject } = Object.fromEntries(new FormData(event.target));
    void load({ from: Number(from) || 1, subject });
  };
  return {
    element: element(
      'div',
      {},
      element('h2', {}, `Messages of ${stream} in ${account}`),
      element(
        'form',
        { class: 'tools', submit: submitted },
        field('From sequence', { name: 'from', type: 'number', min: 1, value: 1 }),
        field('On subject', { name: 'subject', placeholder: 'all', autocomplete: 'off' }),
        element('button', {}, 'Show'),
      ),
      list,
      element('div', { class: 'tools' }, more),
    ),
    refresh: () => view('servers'),
  };
}

/** Renders a message's headers and payload, or the value of a key. */
export function messageBody({ headers, data, bytes: size }) {
  const isCut = size > (data.length / 4) * 3;
  const text = readable(data, isCut);
  return [
    headers !== '' && element('pre', { 'aria-label': 'Headers' }, readable(headers).trim()),
    element('pre', { 'aria-label': 'Data' }, text === '' ? '(empty)' : text),
    isCut && element('p', { class: 'faint' }, `The beginning of ${bytes(size)}`),
  ];
}

function messageDetails({ account, stream }, message) {
  const { seq, subject, bytes: size } = message;
  const remove = async () => {
    const text = `Message ${seq} of ${stream} in ${account}, on ${subject}, is gone for all consumers.`;
    const confirmed = await ask({ title: 'Delete this message?', text, button: 'Delete', isDangerous: true });
    if (confirmed === undefined || (await act('deleteMessage', { account, stream, seq })) === undefined) return;
    shown.remove();
    notify(`Message ${seq} is deleted`);
  };
  const shown = element(
    'details',
    {},
    element('summary', {}, `${seq} `, element('strong', {}, subject), ` ${time(message.time)}, ${bytes(size)}`),
    ...messageBody(message),
    may().actions && element('button', { class: 'danger', click: remove }, 'Delete …'),
  );
  return shown;
}
