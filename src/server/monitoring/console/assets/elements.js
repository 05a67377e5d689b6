/** Owns creating DOM elements. Names and content from users are always inserted as text, never as markup. */

/**
 * Creates an element. A function in `attributes` listens to the event of that name; false and undefined are left out.
 * Children that are not elements become text.
 */
export function element(tag, attributes = {}, ...children) {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') made.addEventListener(name, value);
    else if (value !== undefined && value !== false) made.setAttribute(name, value === true ? '' : String(value));
  }
  made.append(...children.flat().filter((child) => child !== undefined && child !== false));
  return made;
}

/** Creates a list from `facts`, pairs of a title and a value. Pairs without a value are left out. */
export function factList(facts) {
  const shown = facts.filter(([, value]) => value !== undefined);
  return element('dl', {}, ...shown.flatMap(([title, value]) => [element('dt', {}, title), element('dd', {}, value)]));
}

export function chip(text, kind = 'faint', title) {
  return element('span', { class: `chip ${kind}`, title }, text);
}

/** A field with its label. */
export function field(title, attributes) {
  return element('label', {}, title, element('input', attributes));
}

export function byId(id) {
  return document.getElementById(id);
}

/** Shows a notice, which screen readers announce too. An empty text clears it. */
export function notify(text) {
  byId('notice').textContent = text;
}

/** Opens a dialog. Resolves with its fields by name, or with undefined if the user cancels. */
export function ask({ title, text, fields = [], button = 'OK', isDangerous = false }) {
  const dialog = byId('dialog');
  const form = element(
    'form',
    { method: 'dialog' },
    element('h3', {}, title),
    text && element('p', {}, text),
    ...fields,
    element(
      'div',
      { class: 'tools' },
      element('button', { value: 'ok', class: isDangerous && 'danger' }, button),
      element('button', { value: 'cancel', formnovalidate: true }, 'Cancel'),
    ),
  );
  dialog.replaceChildren(form);
  dialog.returnValue = 'cancel';
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener(
      'close',
      () => resolve(dialog.returnValue === 'ok' ? Object.fromEntries(new FormData(form)) : undefined),
      { once: true },
    );
  });
}
