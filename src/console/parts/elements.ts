/** Creates DOM elements. Names and content from users are always inserted as text, never as markup. */
import type { Condition } from '../shapes.ts';
import { keepingFocus } from './focus.ts';

export interface Page {
  readonly element: HTMLElement;
  /** Title of the browser's tab, if it is not that of the section. */
  readonly title?: string;
  /** Loads the page's data again. Calls don't overlap. */
  refresh(): Promise<void>;
  close?(): void;
}

export type Child = Node | string | undefined | false;
export type Attributes = Readonly<Record<string, string | number | boolean | undefined | ((event: Event) => unknown)>>;
/** A title and its value. A fact without a value is left out. */
export type ShownFact = readonly [title: string, value: Child];

/** Creates an element. A function in `attributes` listens to the event of that name; false and undefined are left out. */
export function element<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  attributes: Attributes = {},
  ...children: readonly Child[]
): HTMLElementTagNameMap[Tag] {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') made.addEventListener(name, value);
    else if (value !== undefined && value !== false) made.setAttribute(name, value === true ? '' : String(value));
  }
  made.append(...present(children));
  return made;
}

/**
 * Gives `parent` these children. Those that equal the former ones keep their nodes, so that a refresh takes away neither
 * the focus nor a selection. The listeners of equal children must therefore be equivalent.
 */
export function update(parent: Element, ...children: readonly Child[]): void {
  const wanted = present(children).map((child) => (typeof child === 'string' ? document.createTextNode(child) : child));
  keepingFocus(parent, () => {
    for (const [at, node] of wanted.entries()) {
      const former = parent.childNodes[at];
      if (former === undefined) parent.append(node);
      else if (!former.isEqualNode(node)) former.replaceWith(node);
    }
    while (parent.childNodes.length > wanted.length) parent.lastChild?.remove();
  });
}

function present(children: readonly Child[]): (Node | string)[] {
  return children.filter((child) => child !== undefined && child !== false);
}

/** Returns the children of a `dl`. */
export function factItems(facts: readonly ShownFact[]): HTMLElement[] {
  return facts
    .filter(([, value]) => value !== undefined && value !== false)
    .map(([title, value]) => element('div', {}, element('dt', {}, title), element('dd', {}, value)));
}

export function chip(text: string, kind = 'faint'): HTMLElement {
  return element('span', { class: `chip ${kind}` }, text);
}

export function conditionChips(conditions: readonly Condition[], whenNone = 'healthy'): HTMLElement {
  if (conditions.length === 0) return element('span', {}, chip(whenNone, 'good'));
  return element('span', {}, ...conditions.map((condition) => chip(condition.label, colourOf(condition))));
}

/** Returns a box for each condition that comes with advice. */
export function adviceBoxes(conditions: readonly Condition[]): HTMLElement[] {
  return conditions
    .filter(({ advice }) => advice !== '')
    .map((condition) => element('p', { class: `advice ${colourOf(condition)}` }, condition.advice));
}

function colourOf({ severity }: Condition): string {
  return severity === 'note' ? 'faint' : severity;
}

export function link(href: string, text: string): HTMLElement {
  return element('a', { href }, text);
}

export function button(text: string, click: () => unknown, kind?: 'primary' | 'danger'): HTMLButtonElement {
  return element('button', { type: 'button', class: kind, click }, text);
}

export function labelled(title: string, control: HTMLElement): HTMLElement {
  return element('label', {}, element('span', {}, title), control);
}

export function input(attributes: Attributes = {}): HTMLInputElement {
  return element('input', { autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false', ...attributes });
}

/** Creates a row of fields that `submitted` reads. */
export function searchForm(submitted: () => unknown, ...fields: readonly Child[]): HTMLElement {
  const submit = (event: Event): void => {
    event.preventDefault();
    submitted();
  };
  return element('form', { class: 'tools', submit }, ...fields, element('button', {}, 'Search'));
}

/** Creates a part of a page, which screen readers can find by its title. */
export function section(title: string, ...children: readonly Child[]): HTMLElement {
  return element('section', { 'aria-label': title }, element('h3', {}, title), ...children);
}

/** Creates the head of a page. `breadcrumbs`: the account and the pages above this one. */
export function heading(title: string, breadcrumbs: readonly Child[], ...beside: readonly Child[]): HTMLElement {
  const above = breadcrumbs.length > 0 && element('p', { class: 'place' }, ...breadcrumbs);
  return element('div', { class: 'heading' }, above, element('h2', {}, title), ...beside);
}

export function byId(id: string): HTMLElement {
  return document.getElementById(id)!;
}

/** Shows a notice, which screen readers announce too. An empty text clears it. */
export function notify(text: string, kind: 'good' | 'bad' = 'good'): void {
  const notice = byId('notice');
  notice.className = kind;
  const dismiss = (): void => {
    notice.replaceChildren();
  };
  if (text === '') dismiss();
  else notice.replaceChildren(element('span', {}, text), button('Close', dismiss));
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
