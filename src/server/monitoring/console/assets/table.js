/** Owns tables that update in place: rows keep their elements, so that the keyboard focus is not lost. */
import { chip, element } from './elements.js';

/**
 * A column has a `title`, and `text(row)`, `chips(row)` (lists of arguments of `chip`) or `button(row)` with
 * `click(row)`. Optional: `link(row)`, `kind(row)` (a colour), `sort` (the server's key), `isNumber`, `isMinor` (left
 * out on narrow screens).
 */
export class Table {
  #columns;
  #keyOf;
  #rows = new Map();
  #body = element('tbody');
  #caption = element('caption');
  #heads;
  element;

  constructor({ columns, keyOf, sorted }) {
    this.#columns = columns;
    this.#keyOf = keyOf;
    this.#heads = columns.map(({ title, sort, isNumber, isMinor }) => {
      const content =
        sort === undefined || sorted === undefined ? title : element('button', { click: () => sorted(sort) }, title);
      return element('th', { scope: 'col', class: classes({ isNumber, isMinor }) }, content);
    });
    const head = element('thead', {}, element('tr', {}, this.#heads));
    this.element = element('div', { class: 'scroll' }, element('table', {}, this.#caption, head, this.#body));
  }

  show(rows, { caption, sort = '' }) {
    this.#caption.textContent = caption;
    this.#columns.forEach((column, i) => {
      const order = column.isNumber ? 'descending' : 'ascending';
      if (column.sort === sort) this.#heads[i].setAttribute('aria-sort', order);
      else this.#heads[i].removeAttribute('aria-sort');
    });
    const before = this.#rows;
    this.#rows = new Map();
    rows.forEach((row, place) => {
      const key = this.#keyOf(row);
      const line =
        before.get(key) ??
        element(
          'tr',
          {},
          this.#columns.map(() => element('td')),
        );
      before.delete(key);
      this.#rows.set(key, line);
      this.#columns.forEach((column, i) => fill(line.cells[i], column, row));
      if (this.#body.rows[place] !== line) this.#body.insertBefore(line, this.#body.rows[place] ?? null);
    });
    for (const line of before.values()) line.remove();
  }
}

function fill(cell, column, row) {
  const { text, chips, button, link, kind, isNumber, isMinor, isName } = column;
  const look = classes({ isNumber, isMinor, isName, kind: kind?.(row) });
  if (cell.className !== look) cell.className = look;
  if (chips !== undefined) {
    const wanted = chips(row);
    const shown = JSON.stringify(wanted);
    if (cell.dataset.shown === shown) return;
    cell.dataset.shown = shown;
    cell.replaceChildren(...wanted.map((one) => chip(...one)));
    return;
  }
  if (button !== undefined) {
    fillButton(cell, column, row);
    return;
  }
  const wanted = text(row);
  if (cell.textContent === wanted && cell.firstChild !== null) return;
  cell.replaceChildren(link === undefined ? wanted : element('a', { href: link(row) }, wanted));
}

/** Fills a cell with a button. Updates reuse the button, and a click acts on the row's latest data. */
function fillButton(cell, { button, click }, row) {
  const wanted = button(row);
  cell.row = row;
  if (!wanted) cell.replaceChildren();
  else if (cell.firstChild === null) cell.append(element('button', { click: () => click(cell.row) }, wanted));
  else if (cell.textContent !== wanted) cell.firstChild.textContent = wanted;
}

function classes({ isNumber, isMinor, isName, kind }) {
  return [isNumber && 'number', isMinor && 'minor', isName && 'name', kind].filter(Boolean).join(' ');
}
