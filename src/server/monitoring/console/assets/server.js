/** Owns talking to the server: views, and requests for a user who has logged in. */
import { ask, byId, element, field, notify } from './elements.js';

/** The user's credentials, kept only in the memory of the open page. */
let authorization;
let account;
/** Console features that the configuration allows for logged-in users. */
let allowed = { messages: false, actions: false };

export function may() {
  return allowed;
}

/** Fetches a view from the server. @throws {Error} with a message for the user */
export async function view(name, parameters = {}) {
  const query = new URLSearchParams(
    Object.entries(parameters).filter(([, value]) => value !== '' && value !== undefined),
  );
  const response = await fetch(`console/data/${name}?${query}`).catch(() => undefined);
  if (response?.ok !== true) throw new Error('The server does not answer');
  const shown = await response.json();
  allowed = shown.may;
  return shown;
}

/** Resolves with the action's answer; undefined if the user cancels or is refused. A refusal's reason is shown. */
export async function act(name, input = {}) {
  if (authorization === undefined && !(await logIn())) return undefined;
  const { isDone, answer } = await send(name, input);
  notify(isDone ? '' : answer.error);
  return isDone ? answer : undefined;
}

async function send(name, input) {
  const headers = { 'Content-Type': 'application/json', Authorization: authorization };
  const request = { method: 'POST', headers, body: JSON.stringify(input) };
  const response = await fetch(`console/do/${name}`, request).catch(() => undefined);
  if (response === undefined) return { isDone: false, answer: { error: 'The server does not answer' } };
  const answer = await response.json().catch(() => ({ error: `The server answered ${response.status}` }));
  if (response.status === 401) logOut();
  return { isDone: response.ok, answer };
}

async function logIn() {
  const given = await ask({
    title: 'Log in',
    text: 'As a user of this server. What the user may not do as a client is not possible here either.',
    fields: [
      field('User', { name: 'user', autocomplete: 'username' }),
      field('Password', { name: 'password', type: 'password', autocomplete: 'current-password' }),
      field('or a token', { name: 'token', type: 'password', autocomplete: 'off' }),
    ],
    button: 'Log in',
  });
  if (given === undefined) return false;
  const { user, password, token } = given;
  authorization = token === '' ? `Basic ${encode(`${user}:${password}`)}` : `Bearer ${encode(token)}`;
  const { isDone, answer } = await send('login', {});
  notify(isDone ? '' : answer.error);
  if (!isDone) logOut();
  account = answer.account;
  showUser(user);
  return isDone;
}

function logOut() {
  authorization = undefined;
  account = undefined;
  showUser('');
}

function showUser(user) {
  const button = element('button', { click: logOut }, 'Log out');
  byId('user').replaceChildren(...(authorization === undefined ? [] : [`${user || 'token'} in ${account} `, button]));
}

function encode(text) {
  return btoa(String.fromCharCode(...new TextEncoder().encode(text)));
}
