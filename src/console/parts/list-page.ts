/** Builds a page that is one long list, with search, a filter by state, sorting and paging. */
import type { RowState, ViewRows } from '../shapes.ts';
import { button, element, heading, input, labelled, update, type Child, type Page } from './elements.ts';
import { exact, listCaption, type Rates } from './format.ts';
import { CHANGED, view, type QueryParameters } from './server.ts';
import { Table, type TableSettings } from './table.ts';

const ROWS = 50;
/** The server returns no page that begins later. */
const MAX_OFFSET = 10_000;
const STATES: Readonly<Record<RowState, string>> = { stopped: 'Stopped', trouble: 'In trouble', healthy: 'Healthy' };

type Listed = 'streams' | 'consumers' | 'connections';

export interface ListSettings<Name extends Listed> extends TableSettings<ViewRows[Name]> {
  readonly view: Name;
  readonly title: string;
  /** The rates that the columns show. */
  readonly rates?: Rates;
  /** Parameters that are sent with every request. */
  readonly fixed?: QueryParameters;
  /** Returns the buttons beside the title. */
  readonly buttons?: () => readonly Child[];
}

export function listPage<Name extends Listed>(settings: ListSettings<Name>): Page {
  let [sort, offset, total] = ['', 0, 0];
  const showFrom = (first: number): void => {
    offset = first;
    dispatchEvent(new Event(CHANGED));
  };
  const restart = (): void => {
    showFrom(0);
  };
  const search = input({ type: 'search', input: restart });
  const states = (['stopped', 'trouble', 'healthy'] as const).filter(
    (each) => each !== 'stopped' || settings.view === 'streams',
  );
  const options = new Map(states.map((each) => [each, element('option', { value: each }, STATES[each])]));
  const state = element('select', { change: restart }, element('option', { value: '' }, 'All'), ...options.values());
  const table = new Table({
    ...settings,
    sorted: (key) => {
      sort = sort === key ? '' : key;
      restart();
    },
  });
  const hasNext = (): boolean => offset + ROWS < total && offset + ROWS <= MAX_OFFSET;
  const previous = button('Previous', () => {
    showFrom(Math.max(0, offset - ROWS));
  });
  const next = button('Next', () => {
    if (hasNext()) showFrom(offset + ROWS);
  });
  const pager = element('nav', { class: 'tools', 'aria-label': 'Pages', hidden: true }, previous, next);
  const buttons = element('div', { class: 'tools' });
  return {
    element: element(
      'div',
      {},
      heading(settings.title, [], buttons),
      element('div', { class: 'tools' }, labelled('Search', search), labelled('State', state)),
      table.element,
      pager,
    ),
    async refresh() {
      const asked = { ...settings.fixed, search: search.value, state: state.value, sort, offset, limit: ROWS };
      const shown = await view(settings.view, asked);
      const { rows, counts } = shown;
      ({ total } = shown);
      if (rows.length === 0 && asked.offset > 0) showFrom(Math.max(0, asked.offset - ROWS));
      const column = settings.columns.find((each) => each.sort === asked.sort);
      const order = column === undefined ? 'trouble first, then the busiest' : `by ${column.title.toLowerCase()}`;
      const range = total > ROWS ? `${exact(asked.offset + 1)} to ${exact(asked.offset + rows.length)}` : rows.length;
      const end = !hasNext() && offset + ROWS < total ? '. The list ends here, so search for the rest' : '';
      settings.rates?.begin();
      table.show(rows, listCaption(shown, `${range} of ${exact(total)}, ${order}${end}`, 'None found'), asked.sort);
      for (const [each, option] of options) update(option, `${STATES[each]} (${exact(counts[each])})`);
      pager.hidden = total <= ROWS;
      // Unlike `disabled`, this leaves the focus on the button when the first or last page is reached.
      previous.ariaDisabled = String(offset === 0);
      next.ariaDisabled = String(!hasNext());
      update(buttons, ...(settings.buttons?.() ?? []));
    },
  };
}
