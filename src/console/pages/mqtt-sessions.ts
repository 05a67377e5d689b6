/**
 * The console's pages for the MQTT sessions in the logged-in user's account: their list, and the page of one session.
 */
import type { MqttSessionInfo, MqttSessionSummary } from '../../base/api/mqtt-session-api.ts';
import { address } from '../parts/addresses.ts';
import {
  button,
  chip,
  element,
  factItems,
  heading,
  input,
  labelled,
  link,
  section,
  update,
  type Page,
  type ShownFact,
} from '../parts/elements.ts';
import { countOf, exact, time } from '../parts/format.ts';
import { LoginGate } from '../parts/login-gate.ts';
import { askAndAct, change, CHANGED, loginAccount, mayChange, request, view } from '../parts/server.ts';
import { Table } from '../parts/table.ts';

const ROWS = 50;
const TITLE = 'MQTT sessions';
const NO_BROKER = 'This server runs no MQTT broker. To start one, add an "mqtt" block to its configuration.';

export function mqttSessionsPage(): Page {
  let [offset, total] = [0, 0];
  const showFrom = (first: number): void => {
    offset = Math.max(0, first);
    dispatchEvent(new Event(CHANGED));
  };
  const prefix = input({
    type: 'search',
    input: () => {
      showFrom(0);
    },
  });
  const previous = button('Previous', () => {
    showFrom(offset - ROWS);
  });
  const next = button('Next', () => {
    if (offset + ROWS < total) showFrom(offset + ROWS);
  });
  const pager = element('nav', { class: 'tools', 'aria-label': 'Pages', hidden: true }, previous, next);
  const table: Table<MqttSessionSummary> = new Table({
    keyOf: (session) => session.client_id,
    columns: [
      {
        title: 'Client',
        kind: 'name',
        cell: ({ client_id: id }) => link(address('mqtt', loginAccount() ?? '', id), id),
      },
      { title: 'State', kind: 'state', cell: (session) => stateChip(session, gate.silent) },
      { title: 'Since', cell: ({ since }) => time(since) },
      { title: 'Server', cell: ({ server }) => server },
      { title: 'User', isMinor: true, cell: ({ user }) => user },
      { title: 'Version', isMinor: true, cell: ({ version }) => version },
      { title: 'Filters', kind: 'number', cell: ({ subscriptions }) => exact(subscriptions) },
      { title: 'Expires', isMinor: true, cell: ({ expires }) => expires && time(expires) },
    ],
  });
  const search = element('div', { class: 'tools' }, labelled('Client id begins with', prefix));
  const gate = brokerGate(new LoginGate({ subject: 'sessions' }, search, table.element, pager));
  return {
    element: element('div', {}, heading(TITLE, []), gate.element),
    async refresh() {
      await gate.refresh(async () => {
        const asked = { account: loginAccount(), prefix: prefix.value.trim(), offset, limit: ROWS };
        const page = await request('mqttSessions', asked).catch((error: unknown) => {
          table.show([], 'Unknown for now');
          throw error;
        });
        const { sessions } = page;
        ({ total } = page);
        if (sessions.length === 0 && offset > 0) showFrom(offset - ROWS);
        const range = total > ROWS ? `${exact(page.offset + 1)} to ${exact(page.offset + sessions.length)}` : total;
        table.show(sessions, total === 0 ? 'None found' : `${range} of ${exact(total)}, by client id`);
        pager.hidden = total <= ROWS;
        previous.ariaDisabled = String(offset === 0);
        next.ariaDisabled = String(offset + ROWS >= total);
      });
    },
  };
}

export function mqttSessionPage(name: Readonly<Record<'account' | 'client', string>>): Page {
  const [head, facts] = [element('div'), element('dl', { class: 'tiles' })];
  const table = new Table<MqttSessionInfo['filters'][number]>({
    keyOf: ({ filter }) => filter,
    columns: [
      { title: 'Filter', kind: 'name', cell: ({ filter }) => filter },
      { title: 'QoS', kind: 'number', cell: ({ qos }) => String(qos) },
    ],
  });
  const content = element('div', { hidden: true }, facts, section('Subscriptions', table.element));
  const gate = brokerGate(new LoginGate({ account: name.account, subject: 'the session' }, content));
  const show = (session: MqttSessionInfo | undefined): void => {
    const removal =
      session !== undefined &&
      mayChange(name.account, '$MQTT.API.SESSION.DELETE') &&
      button('Remove …', () => remove(name), 'danger');
    const breadcrumbs = [link('#/mqtt', TITLE), ` in ${name.account}`];
    update(
      head,
      heading(
        name.client,
        breadcrumbs,
        session && stateChip(session, gate.silent),
        element('div', { class: 'tools' }, removal),
      ),
    );
    content.hidden = session === undefined;
    if (session === undefined) return;
    update(facts, ...factItems(factsOf(session)));
    table.show(session.filters, countOf(session.filters.length, 'filter'));
  };
  show(undefined);
  return {
    title: name.client,
    element: element('div', {}, head, gate.element),
    async refresh() {
      await gate.refresh(() =>
        request('mqttSession', name).then(show, (error: unknown) => {
          show(undefined);
          throw error;
        }),
      );
    },
  };
}

/** Shows a hint in place of the gate if this server has no MQTT broker. `silent`: the servers that don't answer. */
function brokerGate(gate: LoginGate): Pick<LoginGate, 'element' | 'refresh'> & { silent: readonly string[] } {
  const hint = element('p', { class: 'hint', hidden: true }, NO_BROKER);
  return {
    element: element('div', {}, hint, gate.element),
    silent: [],
    async refresh(load) {
      // Every view tells what the configuration has and allows, and this one is short.
      const { hasMqtt, silent } = await view('servers');
      this.silent = silent;
      hint.hidden = hasMqtt;
      gate.element.hidden = !hasMqtt;
      if (hasMqtt) await gate.refresh(load);
    },
  };
}

function remove(name: Readonly<Record<'account' | 'client', string>>): Promise<void> {
  return askAndAct({
    title: `Remove the session ${name.client}`,
    text: 'Its subscriptions and the messages that wait for it are deleted, and its client is disconnected.',
    confirm: 'Remove',
    isDangerous: true,
    submit: async () => {
      await change('deleteMqttSession', name);
      return `The session ${name.client} is removed`;
    },
  });
}

function factsOf(session: MqttSessionInfo): ShownFact[] {
  const { will, expires } = session;
  return [
    ['Queued', exact(session.queued)],
    ['In flight', exact(session.in_flight)],
    [session.connected ? 'Connected' : 'Disconnected', time(session.since)],
    ['Expires', expires && time(expires)],
    ['Server', session.server],
    ['User', session.user],
    ['Version', session.version],
    ['Will', will && `${will.topic}, QoS ${will.qos}${will.retain ? ', retained' : ''}`],
  ];
}

/** A session's record says that it is connected until another server has noticed the failure, and can change it. */
function stateChip({ connected, server = '' }: MqttSessionSummary, silent: readonly string[]): HTMLElement {
  if (!connected) return chip('absent');
  return silent.includes(server) ? chip(`unknown: ${server} does not answer`, 'warn') : chip('connected', 'good');
}
