/** Owns the list of streams, and the page of one of them. */
import { ask, chip, element, factList, field, notify } from './elements.js';
import { bytes, count, pageLink, perSecond, Rates, streamLink } from './format.js';
import { consumerTable } from './consumers.js';
import { listPage } from './list-page.js';
import { act, may, view } from './server.js';

export function streamsPage(account, name) {
  return name === undefined ? listOfStreams() : oneStream(account, name);
}

function listOfStreams() {
  const rates = new Rates();
  return listPage({
    view: 'streams',
    title: 'Streams',
    rates,
    keyOf: ({ account, name }) => `${account} ${name}`,
    columns: [
      { title: 'Stream', sort: 'name', text: ({ name }) => name, link: streamLink, isName: true },
      { title: 'Account', sort: 'account', text: ({ account }) => account, isMinor: true },
      {
        title: 'Stored',
        isNumber: true,
        text: ({ account, name, lastSeq, atMs }) => perSecond(rates.of(`${account} ${name}`, lastSeq ?? 0, atMs)),
      },
      { title: 'Messages', sort: 'messages', isNumber: true, text: ({ messages }) => count(messages) },
      { title: 'Size', sort: 'bytes', isNumber: true, text: (row) => bytes(row.bytes) },
      {
        title: 'Consumers',
        sort: 'consumers',
        isNumber: true,
        isMinor: true,
        text: ({ consumers }) => count(consumers),
      },
      { title: 'State', chips: stateOf },
    ],
  });
}

function stateOf({ leader, replicas, origins, refusesWhenFull, bytes: used, maxBytes, messages, maxMessages }) {
  if (leader === undefined) return [['no leader', 'bad']];
  const troubled = replicas.filter(({ state }) => state === 'offline' || state === 'behind');
  const chips = troubled.map(({ name, state, lag }) => [
    `${name} ${state}: ${count(lag)}`,
    state === 'offline' ? 'bad' : 'warn',
  ]);
  for (const { name, lag, error } of origins) {
    if (error !== undefined) chips.push([`${name}: ${error}`, 'bad']);
    else if (lag > 0) chips.push([`${name}: ${count(lag)} behind`, 'warn']);
  }
  const fullness = Math.max(maxBytes > 0 ? used / maxBytes : 0, maxMessages > 0 ? messages / maxMessages : 0);
  if (refusesWhenFull && fullness > 0.9) chips.push([`${Math.round(fullness * 100)}% full`, 'bad']);
  return chips.length > 0 ? chips : [[`led by ${leader}`, 'good']];
}

function oneStream(account, name) {
  const rates = new Rates();
  const facts = element('div', { class: 'card' });
  const buttons = element('div', { class: 'tools' });
  const table = consumerTable();
  let offered;
  const done = async (text, action, input) => {
    if ((await act(action, { account, stream: name, ...input })) !== undefined) notify(text);
  };
  const offer = ({ messages, actions }) =>
    [
      messages && element('a', { href: pageLink('messages', { account, name }) }, 'Look into messages'),
      actions &&
        element('button', { click: () => done('Another server is about to lead it', 'stepDownStream') }, 'Move leader'),
      actions && element('button', { class: 'danger', click: () => purge({ account, name }, done) }, 'Purge …'),
    ].filter(Boolean);
  return {
    element: element('div', {}, element('h2', {}, name), facts, buttons, element('h2', {}, 'Consumers'), table.element),
    async refresh() {
      const [streams, consumers] = await Promise.all([
        view('streams', { account, stream: name, search: name, limit: 200 }),
        view('consumers', { account, stream: name, limit: 200 }),
      ]);
      const stream = streams.rows.find((row) => row.name === name);
      if (stream === undefined) {
        facts.replaceChildren('There is no such stream.');
        return streams;
      }
      rates.begin();
      facts.replaceChildren(factList(factsOf(stream, rates)));
      if (offered !== JSON.stringify(may())) {
        offered = JSON.stringify(may());
        buttons.replaceChildren(...offer(may()));
      }
      table.show(consumers.rows, { caption: `${consumers.rows.length} of ${consumers.total} consumers` });
      return streams;
    },
  };
}

function factsOf(stream, rates) {
  const { account, storage, lastSeq = 0, firstSeq, maxBytes, maxMessages, atMs } = stream;
  return [
    ['Account', account],
    ['State', element('span', {}, ...stateOf(stream).map((each) => chip(...each)))],
    ['Stored', perSecond(rates.of('stored', lastSeq, atMs))],
    ['Messages', count(stream.messages) + (maxMessages > 0 ? ` of ${count(maxMessages)}` : '')],
    ['Size', bytes(stream.bytes) + (maxBytes > 0 ? ` of ${bytes(maxBytes)}` : '')],
    ['Sequences', firstSeq === undefined ? undefined : `${firstSeq} to ${lastSeq}`],
    ['Storage', storage],
    ['Replicas', stream.replicas.map(({ name, state }) => `${name} (${state})`).join(', ')],
  ];
}

async function purge({ account, name }, done) {
  const given = await ask({
    title: `Delete messages of ${name} in ${account}`,
    text: 'They are gone for all consumers. Write the name of the stream to confirm.',
    fields: [
      field('Only on this subject', { name: 'subject', placeholder: 'all subjects', autocomplete: 'off' }),
      field('Name of the stream', { name: 'confirmed', required: true, autocomplete: 'off' }),
    ],
    button: 'Delete messages',
    isDangerous: true,
  });
  if (given === undefined) return;
  if (given.confirmed === name) await done('Messages are deleted', 'purgeStream', { subject: given.subject });
  else notify('Nothing was deleted: the name is another one');
}
