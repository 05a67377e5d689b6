/** Sends the console's requests to the server: for views, for the login, and on behalf of the logged-in user. */
import type { Answers, Rights, View, ViewName, ViewRows } from '../shapes.ts';
import { CHANGE_TIMEOUT_MS, RIGHTS_REFRESH_MS, VIEW_TIMEOUT_MS } from '../time-limits.ts';
import { ask, Warning, type DialogQuestion } from './dialog.ts';
import { button, byId, element, input, labelled, messageOf, notify, update, type Child } from './elements.ts';
import { toBase64 } from './payload.ts';
import { api, fulfils, type Need } from './rights.ts';

/** Events of the window: the user has logged in or changed something, and has logged out. */
export const CHANGED = 'millrace-changed';
export const LOGGED_OUT = 'millrace-logged-out';

const NO_ANSWER = 'The server does not answer';
const UNAUTHORIZED = 401;

export type QueryParameters = Readonly<Record<string, string | number>>;

interface Login {
  readonly authorization: string;
  readonly user: string;
  readonly account: string;
  readonly isSystemAccount: boolean;
  readonly rights: Rights;
}

/** The requirements of an action: a login to this account, with the permission for this request to the JetStream API. */
export interface Needs {
  readonly account: string;
  readonly operation?: string;
}

/** The credentials stay in the storage of this tab, so they outlast a reload, but neither the tab nor a logout. */
const LOGIN_KEY = 'millrace-login';
let login = storedLogin();
let changes = 0;
let rightsAskedMs = -Infinity;
let allowed = { messages: false, actions: false };

/** Returns the features that the configuration allows, according to the latest view. */
export function may(): View<unknown>['may'] {
  return allowed;
}

/** Whether to offer a change of streams in `account`. Without a login it is offered, and begins with one. */
export function mayChange(account: string, ...needs: readonly Need[]): boolean {
  if (!allowed.actions || login === undefined) return allowed.actions;
  const { rights } = login;
  return login.account === account && rights.hasJetStream && fulfils(rights, needs);
}

export function mayChangeCluster(): boolean {
  if (!allowed.actions || login === undefined) return allowed.actions;
  return login.isSystemAccount && fulfils(login.rights, [api('META.LEADER.STEPDOWN')]);
}

/** Returns a button, if `isAllowed`. That is asked again after the login with which a click may begin. */
export function offer(
  isAllowed: () => boolean,
  text: string,
  click: () => unknown,
  kind?: 'primary' | 'danger',
): HTMLButtonElement | false {
  const clicked = async (): Promise<void> => {
    if (login === undefined && !(await logIn())) return;
    if (isAllowed()) await click();
    else notify(`${login?.user ?? ''} in ${login?.account ?? ''} may not do that`, 'bad');
  };
  return isAllowed() && button(text, clicked, kind);
}

/** Stands in place of the buttons that `mayChange` rules out because of the account. */
export function loginHint(account: string): Child {
  const isElsewhere = login !== undefined && login.account !== account;
  return allowed.actions && isElsewhere && button(`To make changes, log in to ${account}`, logIn);
}

/** Reads the rights of the login again from time to time. Never rejects. */
export async function refreshRights(): Promise<void> {
  const former = login;
  if (former === undefined || performance.now() - rightsAskedMs < RIGHTS_REFRESH_MS) return;
  rightsAskedMs = performance.now();
  const identity = await request('login', {}).catch(() => undefined);
  if (identity !== undefined && login === former) setLogin({ ...former, ...identity });
}

/** Grows with each change that the user has tried. A part that seldom reloads must then do so at once. */
export function changeCount(): number {
  return changes;
}

/** Undefined: no user is logged in. */
export function loginAccount(): string | undefined {
  return login?.account;
}

export interface Shown<Row> extends View<Row> {
  /** Why rows may be missing. Undefined: the view is complete. */
  readonly doubt: string | undefined;
}

/** Fetches a view. Rejects with a message for the user. */
export async function view<Name extends ViewName>(
  name: Name,
  parameters: QueryParameters = {},
): Promise<Shown<ViewRows[Name]>> {
  const query = new URLSearchParams(Object.entries(parameters).map(([key, value]) => [key, String(value)]));
  const signal = AbortSignal.timeout(VIEW_TIMEOUT_MS);
  const response = await fetch(`console/data/${name}?${query.toString()}`, { signal }).catch(() => undefined);
  if (response?.ok !== true) throw new Error(NO_ANSWER);
  const shown = (await response.json()) as View<ViewRows[Name]>;
  allowed = shown.may;
  update(byId('cluster-name'), shown.clusterName);
  byId('doubt').hidden = !shown.isListInDoubt;
  showUser();
  if (shown.isListInDoubt) return { ...shown, doubt: 'this server is not up to date with the cluster' };
  // The server that gathers the view lists the streams of silent servers too.
  const isComplete = shown.silent.length === 0 || name === 'streams';
  return { ...shown, doubt: isComplete ? undefined : `there is no answer from ${shown.silent.join(', ')}` };
}

/** The request may or may not have been carried out. */
class InDoubt extends Error {}

interface Failure {
  readonly error?: string;
  readonly consent?: string;
  readonly isInDoubt?: boolean;
}

/** Sends an action that changes nothing, as the user who is logged in. Rejects with a message for the user. */
export async function request<Name extends keyof Answers>(
  name: Name,
  body: object,
  {
    authorization = login?.authorization,
    signal = null,
  }: { authorization?: string | undefined; signal?: AbortSignal | null } = {},
): Promise<Answers[Name]> {
  if (authorization === undefined) throw new Error('Log in first');
  const headers = { 'Content-Type': 'application/json', Authorization: authorization };
  const sent = { method: 'POST', headers, body: JSON.stringify(body), signal };
  const response = await fetch(`console/do/${name}`, sent).catch(() => undefined);
  if (response === undefined) throw new InDoubt(NO_ANSWER);
  const answer = (await response.json().catch(() => undefined)) as Failure | undefined;
  if (response.ok && answer !== undefined) return answer as Answers[Name];
  if (response.status === UNAUTHORIZED && authorization === login?.authorization) logOut();
  // The answer is cut off, or is that of a proxy.
  if (answer?.error === undefined)
    throw new InDoubt(response.ok ? NO_ANSWER : `The answer has status ${response.status}`);
  if (answer.consent !== undefined) throw new Warning(answer.error, { consent: answer.consent });
  throw answer.isInDoubt === true ? new InDoubt(answer.error) : new Error(answer.error);
}

/** Like `request`, for an action that changes something. `advice`: what the user can do if the answer is lost. */
export async function change<Name extends keyof Answers>(
  name: Name,
  body: object,
  advice = 'Look at the page before you repeat it.',
): Promise<Answers[Name]> {
  try {
    return await request(name, body, { signal: AbortSignal.timeout(CHANGE_TIMEOUT_MS) });
  } catch (error) {
    if (!(error instanceof InDoubt)) throw error;
    throw new Error(`${error.message}. This may or may not have been done. ${advice}`, { cause: error });
  } finally {
    changes++;
  }
}

/** Does something for the user, after a login if needed. `work` resolves with the notice to show. */
export async function act(work: () => Promise<string>): Promise<void> {
  if (login === undefined && !(await logIn())) return;
  try {
    notify(await work());
  } catch (error) {
    notify(messageOf(error), 'bad');
  }
  dispatchEvent(new Event(CHANGED));
}

/** Like `act`, after a dialog. `submit` resolves with the notice to show. */
export async function askAndAct(
  question: Omit<DialogQuestion, 'submit'> & {
    readonly needs?: Needs;
    readonly submit: (consent: string) => Promise<string>;
  },
): Promise<void> {
  if (login === undefined && !(await logIn())) return;
  const { hash } = location;
  const refusal = question.needs && (await request('permitted', question.needs).then(() => undefined, messageOf));
  if (refusal !== undefined) {
    notify(refusal, 'bad');
    return;
  }
  // While the server was asked, the user may have left the page, or clicked again.
  if (location.hash !== hash || document.querySelector('dialog[open]') !== null) return;
  const submit = async (consent: string): Promise<void> => {
    notify(await question.submit(consent));
  };
  await ask({ ...question, submit });
  dispatchEvent(new Event(CHANGED));
}

/** Resolves with false if the user cancels. */
export function logIn(): Promise<boolean> {
  const user = input({ name: 'user', autocomplete: 'username' });
  const password = input({ name: 'password', type: 'password', autocomplete: 'current-password' });
  const token = input({ type: 'password' });
  const encode = (text: string): string => toBase64(new TextEncoder().encode(text));
  return ask({
    title: 'Log in',
    text: 'Log in as a client would. The account and the permissions of that user apply here too.',
    fields: [labelled('User', user), labelled('Password', password), labelled('or a token', token)],
    confirm: 'Log in',
    submit: async () => {
      const authorization =
        token.value === '' ? `Basic ${encode(`${user.value}:${password.value}`)}` : `Bearer ${encode(token.value)}`;
      const identity = await request('login', {}, { authorization });
      setLogin({ authorization, user: user.value || 'token', ...identity });
      dispatchEvent(new Event(CHANGED));
    },
  });
}

function logOut(): void {
  setLogin(undefined);
  dispatchEvent(new Event(LOGGED_OUT));
}

function setLogin(next: Login | undefined): void {
  login = next;
  rightsAskedMs = performance.now();
  showUser();
  try {
    if (next === undefined) sessionStorage.removeItem(LOGIN_KEY);
    else sessionStorage.setItem(LOGIN_KEY, JSON.stringify(next));
  } catch {
    // The browser forbids storage, so the login lasts as long as the page.
  }
}

function storedLogin(): Login | undefined {
  try {
    return (JSON.parse(sessionStorage.getItem(LOGIN_KEY) ?? 'null') as Login | null) ?? undefined;
  } catch {
    // The browser forbids storage.
    return undefined;
  }
}

function showUser(): void {
  if (login === undefined) update(byId('user'), allowed.messages && button('Log in', logIn));
  else update(byId('user'), element('span', {}, `${login.user} in ${login.account}`), button('Log out', logOut));
}
