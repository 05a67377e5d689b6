/** Owns pages that are one long list: search, order, and as many rows as fit. */
import type { ViewRows } from '../../shapes.ts';
import { button, element, heading, input, labelled, update, type Child, type Page } from './elements.ts';
import { exact, type Rates } from './format.ts';
import { CHANGED, view, type QueryParameters } from './server.ts';
import { Table, type TableTerms } from './table.ts';

const ROWS = 50;
const MOST_ROWS = 200;

type Listed = 'streams' | 'consumers' | 'connections';

export interface ListTerms<Name extends Listed> extends TableTerms<ViewRows[Name]> {
  readonly view: Name;
  readonly title: string;
  /** The rates that the columns show. */
  readonly rates?: Rates;
  /** Parameters that are sent with every request. */
  readonly fixed?: QueryParameters;
  /** Returns the buttons beside the title. */
  readonly buttons?: () => readonly Child[];
}

export function listPage<Name extends Listed>(terms: ListTerms<Name>): Page {
  let sort = '';
  let limit = ROWS;
  const reload = (): boolean => dispatchEvent(new Event(CHANGED));
  const search = input({ type: 'search', input: reload });
  const table = new Table({
    ...terms,
    sorted: (key) => {
      sort = sort === key ? '' : key;
      reload();
    },
  });
  const more = button('Show more', () => {
    limit = MOST_ROWS;
    reload();
  });
  more.hidden = true;
  const buttons = element('div', { class: 'tools' });
  const silent = element('p', { class: 'warn' });
  return {
    element: element(
      'div',
      {},
      heading(terms.title, [], buttons),
      element('div', { class: 'tools' }, labelled('Search', search)),
      silent,
      table.element,
      element('div', { class: 'tools' }, more),
    ),
    async refresh() {
      const asked = { ...terms.fixed, search: search.value, sort, limit };
      const { rows, total, silent: servers } = await view(terms.view, asked);
      const column = terms.columns.find((each) => each.sort === asked.sort);
      const order = column === undefined ? 'trouble first, then the busiest' : `by ${column.title.toLowerCase()}`;
      terms.rates?.begin();
      table.show(rows, total === 0 ? 'None found' : `${rows.length} of ${exact(total)}, ${order}`, asked.sort);
      more.hidden = rows.length >= total || limit > ROWS;
      update(buttons, ...(terms.buttons?.() ?? []));
      update(silent, servers.length > 0 && `The list may be incomplete: no answer from ${servers.join(', ')}.`);
    },
  };
}
