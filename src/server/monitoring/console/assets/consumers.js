/** Owns lists of consumers: whether clients keep up, and pausing them. */
import { ask, field, notify } from './elements.js';
import { count, duration, perSecond, Rates, streamLink } from './format.js';
import { listPage } from './list-page.js';
import { act, may } from './server.js';
import { Table } from './table.js';

const keyOf = ({ account, stream, name }) => `${account} ${stream} ${name}`;

function columns(rates) {
  return [
    { title: 'Consumer', sort: 'name', text: ({ name }) => name, isName: true },
    {
      title: 'Stream',
      sort: 'stream',
      text: ({ stream }) => stream,
      link: ({ account, stream }) => streamLink({ account, name: stream }),
      isName: true,
    },
    { title: 'Account', sort: 'account', text: ({ account }) => account, isMinor: true },
    {
      title: 'Delivered',
      isNumber: true,
      text: (row) => perSecond(rates.of(keyOf(row), row.deliveredSeq, row.atMs)),
    },
    { title: 'Pending', sort: 'pending', isNumber: true, text: ({ pending }) => count(pending) },
    { title: 'To acknowledge', sort: 'ackPending', isNumber: true, text: ({ ackPending }) => count(ackPending) },
    {
      title: 'Redelivered',
      sort: 'redelivered',
      isNumber: true,
      isMinor: true,
      text: ({ redelivered }) => count(redelivered),
    },
    { title: 'Waiting', sort: 'waiting', isNumber: true, isMinor: true, text: ({ waiting }) => count(waiting) },
    { title: 'State', chips: stateOf },
    {
      title: 'Actions',
      button: ({ isPaused }) => may().actions && (isPaused ? 'Resume' : 'Pause …'),
      click: pauseOrResume,
    },
  ];
}

async function pauseOrResume({ account, stream, name, isPaused }) {
  let minutes = 0;
  if (!isPaused) {
    const given = await ask({
      title: `Pause ${name} of ${stream} in ${account}`,
      text: 'Nothing is delivered meanwhile; messages stay in the stream.',
      fields: [field('Minutes', { name: 'minutes', type: 'number', min: 1, max: 10_080, value: 10, required: true })],
      button: 'Pause',
    });
    if (given === undefined) return;
    minutes = Number(given.minutes);
  }
  if ((await act('pauseConsumer', { account, stream, consumer: name, minutes })) === undefined) return;
  notify(isPaused ? `${name} delivers again` : `${name} is paused`);
}

function stateOf({ isPaused, isPush, stuckSeconds, pending, ackPending, maxAckPending, waiting }) {
  if (isPaused) return [['paused', 'warn']];
  if (maxAckPending > 0 && ackPending >= maxAckPending) return [['waits for acknowledgements', 'bad']];
  if (stuckSeconds >= 10) return [[`no progress for ${duration(stuckSeconds)}`, stuckSeconds >= 60 ? 'bad' : 'warn']];
  if (pending > 0 && !isPush && waiting + ackPending === 0) return [['nobody fetches', 'warn']];
  return pending > 0 ? [['at work', 'good']] : [['up to date', 'good']];
}

/** Creates the table of one stream's consumers. */
export function consumerTable() {
  const rates = new Rates();
  const table = new Table({ columns: columns(rates), keyOf });
  return {
    element: table.element,
    show(rows, options) {
      rates.begin();
      table.show(rows, options);
    },
  };
}

export function consumersPage() {
  const rates = new Rates();
  return listPage({ view: 'consumers', title: 'Consumers', rates, keyOf, columns: columns(rates) });
}
