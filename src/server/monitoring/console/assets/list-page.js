/** Owns pages that are one long list: search, order, and as many rows as fit. */
import { element, field } from './elements.js';
import { view } from './server.js';
import { Table } from './table.js';

const ROWS = 50;
const MOST_ROWS = 200;

/** Creates a list page. `fixed`: parameters sent with every request. */
export function listPage({ view: name, title, rates, keyOf, columns, fixed = {} }) {
  let search = '';
  let sort = '';
  let limit = ROWS;
  let looks = 0;
  const refresh = async () => {
    const look = ++looks;
    const shown = await view(name, { ...fixed, search, sort, limit });
    // A newer request has started meanwhile, so this answer is stale.
    if (look !== looks) return shown;
    rates?.begin();
    const order = sort === '' ? 'those in trouble and the busiest first' : `by ${sort}`;
    table.show(shown.rows, { caption: `${shown.rows.length} of ${shown.total}, ${order}`, sort });
    more.hidden = shown.rows.length >= shown.total || limit > ROWS;
    silent.textContent = shown.silent.length > 0 ? `Without what ${shown.silent.join(', ')} would tell` : '';
    return shown;
  };
  const sorted = (key) => {
    sort = sort === key ? '' : key;
    void refresh();
  };
  const table = new Table({ columns, keyOf, sorted });
  const searched = ({ target }) => {
    search = target.value;
    void refresh();
  };
  const showMore = () => {
    limit = MOST_ROWS;
    void refresh();
  };
  const more = element('button', { hidden: true, click: showMore }, 'Show more');
  const silent = element('p', { class: 'warn' });
  return {
    element: element(
      'div',
      {},
      element('h2', {}, title),
      element('div', { class: 'tools' }, field('Search', { type: 'search', input: searched, autocomplete: 'off' })),
      silent,
      table.element,
      element('div', { class: 'tools' }, more),
    ),
    refresh,
  };
}
