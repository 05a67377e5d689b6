/**
 * The console's dialogs. A dialog stays open until its request has succeeded, so that the user loses no input to a
 * refusal.
 */
import { button, element, messageOf, notify, type Child } from './elements.ts';

/** The server has done nothing, but will if the request is repeated with `consent`. */
export class Warning extends Error {
  readonly consent: string;

  constructor(message: string, { consent }: { readonly consent: string }) {
    super(message);
    this.consent = consent;
  }
}

export interface DialogQuestion {
  readonly title: string;
  readonly text?: string | undefined;
  readonly fields?: readonly Child[];
  /** Text of the button that submits. */
  readonly confirm: string;
  readonly isDangerous?: boolean;
  readonly isWide?: boolean;
  /** Does what the user has confirmed. The dialog shows the error of a rejection.
   * `consent`: that of the `Warning` which the user has accepted, or empty. */
  readonly submit: (consent: string) => Promise<unknown>;
}

/** Opens a dialog. Resolves with true when `submit` has succeeded, and with false if the user cancels. */
export function ask({
  title,
  text,
  fields = [],
  confirm,
  isDangerous,
  isWide,
  submit,
}: DialogQuestion): Promise<boolean> {
  const problem = element('p', { class: 'bad', role: 'alert' });
  const confirming = element('button', { value: 'ok', class: isDangerous === true ? 'danger' : 'primary' }, confirm);
  // A second click on the button must not accept a warning that has only just appeared, so that takes a check box.
  const agreement = element('div');
  let consent = '';
  const askForConsent = (warning: Warning | undefined): void => {
    consent = warning?.consent ?? '';
    const box = element('input', { type: 'checkbox', required: true });
    agreement.replaceChildren(warning === undefined ? '' : element('label', { class: 'consent' }, box, 'Do it anyway'));
  };
  const edited = ({ target }: Event): void => {
    if (consent === '' || agreement.contains(target as Node)) return;
    askForConsent(undefined);
    problem.textContent = '';
  };
  const submitted = async (event: Event): Promise<void> => {
    event.preventDefault();
    // A request can't be taken back.
    confirming.disabled = cancel.disabled = true;
    try {
      await submit(consent);
      dialog.close('done');
    } catch (error) {
      if (error instanceof Warning) askForConsent(error);
      // The browser closes a dialog at the second Escape, whatever the page says.
      if (dialog.open) problem.textContent = messageOf(error);
      else notify(messageOf(error), 'bad');
    }
    confirming.disabled = cancel.disabled = false;
    // A button loses the focus when it is disabled.
    if (dialog.open && !dialog.contains(document.activeElement)) confirming.focus();
  };
  const cancel = button('Cancel', () => {
    dialog.close();
  });
  const form = element(
    'form',
    { submit: submitted, input: edited },
    element('h3', {}, title),
    text !== undefined && element('p', {}, text),
    ...fields,
    problem,
    agreement,
    element('div', { class: 'tools' }, confirming, cancel),
  );
  const dialog: HTMLDialogElement = element('dialog', { 'aria-label': title, class: isWide === true && 'wide' }, form);
  dialog.addEventListener('cancel', (event) => {
    if (cancel.disabled) event.preventDefault();
  });
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener('close', () => {
      dialog.remove();
      resolve(dialog.returnValue === 'done');
    });
  });
}
