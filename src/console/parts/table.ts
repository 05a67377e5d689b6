/** A table that updates in place. Rows keep their elements, so that the keyboard focus is not lost. */
import { button, element, update, type Child } from './elements.ts';
import { keepingFocus } from './focus.ts';

export interface SortableColumn<Row> {
  readonly title: string;
  readonly cell: (row: Row) => Child;
  /** On a phone, `name` and `state` form a row's first line, and the other cells follow with their titles. */
  readonly kind?: 'name' | 'state' | 'number' | 'action';
  /** Whether a phone leaves the column out. */
  readonly isMinor?: boolean;
  /** The key by which the server sorts. */
  readonly sort?: string;
}

export interface TableSettings<Row> {
  readonly columns: readonly SortableColumn<Row>[];
  readonly keyOf: (row: Row) => string | number;
  /** Called with a column's `sort` when the user clicks its title. */
  readonly sorted?: (key: string) => void;
}

export class Table<Row> {
  readonly element: HTMLElement;
  readonly #settings: TableSettings<Row>;
  readonly #body = element('tbody');
  readonly #caption = element('caption', {}, 'Loading …');
  readonly #head: HTMLElement;
  readonly #titles: readonly HTMLElement[];
  #lines = new Map<string | number, HTMLTableRowElement>();

  constructor(settings: TableSettings<Row>) {
    const { columns, sorted } = settings;
    this.#settings = settings;
    this.#titles = columns.map((column) => {
      const { title, sort } = column;
      const content =
        sort === undefined || sorted === undefined
          ? title
          : button(title, () => {
              sorted(sort);
            });
      return element('th', { scope: 'col', class: classesOf(column) }, content);
    });
    this.#head = element('thead', { hidden: true }, element('tr', {}, ...this.#titles));
    this.element = element('div', { class: 'scroll' }, element('table', {}, this.#caption, this.#head, this.#body));
  }

  show(rows: readonly Row[], caption: string, sort = ''): void {
    const { columns } = this.#settings;
    update(this.#caption, caption);
    this.#head.hidden = rows.length === 0;
    for (const [i, column] of columns.entries()) {
      const order = column.kind === 'number' ? 'descending' : 'ascending';
      this.#titles[i]!.ariaSort = column.sort === sort ? order : null;
    }
    keepingFocus(this.element, () => {
      this.#showLines(rows);
    });
  }

  #showLines(rows: readonly Row[]): void {
    const { columns, keyOf } = this.#settings;
    const before = this.#lines;
    this.#lines = new Map(rows.map((row) => [keyOf(row), before.get(keyOf(row)) ?? this.#newLine()]));
    for (const [key, line] of before) if (!this.#lines.has(key)) line.remove();
    for (const [position, row] of rows.entries()) {
      const line = this.#lines.get(keyOf(row))!;
      for (const [i, { cell }] of columns.entries()) update(line.cells[i]!, cell(row));
      if (this.#body.rows[position] !== line) this.#body.insertBefore(line, this.#body.rows[position] ?? null);
    }
  }

  #newLine(): HTMLTableRowElement {
    const cells = this.#settings.columns.map((column) =>
      element('td', { class: classesOf(column), 'data-title': column.title }),
    );
    return element('tr', {}, ...cells);
  }
}

function classesOf({ kind, isMinor }: Pick<SortableColumn<never>, 'kind' | 'isMinor'>): string {
  return `${kind ?? 'text'}${isMinor === true ? ' minor' : ''}`;
}
