/** Hides the content of messages until the user has logged in to the stream's account. */
import { button, element, messageOf, update, type Child } from './elements.ts';
import { logIn, loginAccount, may } from './server.ts';

export class LoginGate {
  readonly element: HTMLElement;
  readonly #account: string | undefined;
  readonly #subject: string;
  readonly #hint = element('p', { class: 'hint' }, 'Loading …');
  readonly #content: HTMLElement;

  /** `subject`: what the content shows, for example "messages". Without `account`, any login opens the gate. */
  constructor(
    { account, subject }: { readonly account?: string; readonly subject: string },
    ...content: readonly Child[]
  ) {
    this.#account = account;
    this.#subject = subject;
    this.#content = element('div', { hidden: true }, ...content);
    this.element = element('div', {}, this.#hint, this.#content);
  }

  /** Runs `load` if the user may see the content. Otherwise, or if it fails, the reason is shown. */
  async refresh(load: () => Promise<void>): Promise<void> {
    const account = loginAccount();
    const isOpen = may().messages && account !== undefined && account === (this.#account ?? account);
    this.#content.hidden = !isOpen;
    if (isOpen) {
      // Only an error stays during the load. The content says by itself that it is loading.
      if (this.#hint.querySelector('.bad') === null) update(this.#hint);
      const problem = await load().then(() => undefined, messageOf);
      update(this.#hint, problem !== undefined && element('span', { class: 'bad' }, problem));
    } else if (may().messages) {
      const where = this.#account === undefined ? '' : ` to ${this.#account}`;
      update(this.#hint, button(`Show ${this.#subject}: log in${where}`, logIn));
    } else {
      update(this.#hint, `To see ${this.#subject}, set "console: messages" in the server's configuration.`);
    }
  }
}
