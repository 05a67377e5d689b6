/** The console's page for one stream: its figures, charts, consumers, subjects and configuration. */
import type { Config, StreamInfo, StreamRow, SubjectsPage } from '../shapes.ts';
import { messagesAddress, type StreamName } from '../parts/addresses.ts';
import { Charts } from '../parts/charts.ts';
import { configItems, editConfig, savedText } from '../parts/configuration.ts';
import {
  element,
  factItems,
  heading,
  input,
  labelled,
  link,
  searchForm,
  section,
  update,
  type Child,
  type ShownFact,
  type Page,
} from '../parts/elements.ts';
import { bytes, countOf, exact, listCaption, time } from '../parts/format.ts';
import { LoginGate } from '../parts/login-gate.ts';
import { api, savingConsumer } from '../parts/rights.ts';
import {
  act,
  askAndAct,
  change,
  changeCount,
  CHANGED,
  loginHint,
  may,
  mayChange,
  offer,
  request,
  view,
} from '../parts/server.ts';
import { CONSUMER_SETTINGS, editsBetween, STREAM_SETTINGS } from '../parts/settings.ts';
import { Standing } from '../parts/standing.ts';
import { Table } from '../parts/table.ts';
import { SUBJECTS_REFRESH_MS } from '../time-limits.ts';
import { ConsumerTable } from './consumers.ts';
import { publishButton } from './publishing.ts';

/** So many subjects are counted again whenever the stream has changed. */
const FEW_SUBJECTS = 1000;

export function streamPage(name: StreamName): Page {
  const [standing, buttons] = [new Standing(), element('div', { class: 'tools' })];
  const facts = element('dl', { class: 'tiles' });
  const config = element('dl', { class: 'card pairs' });
  const charts = new Charts(name, [
    { title: 'Messages per second', labels: ['Stored'] },
    { title: 'Messages in the stream', labels: ['Messages'] },
  ]);
  const consumers = new ConsumerTable({ isOfOneStream: true });
  const subjects = subjectsPart(name);
  const content = element(
    'div',
    { hidden: true },
    facts,
    charts.element,
    section('Consumers', consumers.element),
    element('div', { class: 'columns' }, section('Subjects', subjects.element), section('Configuration', config)),
  );
  let info: StreamInfo | undefined;
  return {
    title: name.stream,
    element: element(
      'div',
      {},
      heading(name.stream, [link('#/streams', 'Streams'), ` in ${name.account}`], standing.chips, buttons),
      standing.advice,
      content,
    ),
    async refresh() {
      const [row, details, listed] = await Promise.all([
        standing.followStream(name),
        view('stream', name),
        view('consumers', { ...name, limit: 200 }),
        charts.refresh(),
      ]);
      info = details.rows[0]?.info;
      content.hidden = buttons.hidden = row === undefined;
      if (row === undefined) return;
      update(buttons, ...buttonsOf(name, row, () => info));
      update(facts, ...factItems(factsOf(row, info)));
      update(config, ...(info === undefined ? ['The leader does not report it.'] : configItems(info.config)));
      consumers.show({ ...listed, doubt: doubtOfLeader(info) });
      await subjects.refresh(row, info);
    },
    close: () => {
      charts.close();
    },
  };
}

/** Only the leader knows all consumers and subjects of a stream, and only it reports `info`. */
function doubtOfLeader(info: StreamInfo | undefined): string | undefined {
  return info === undefined ? 'no leader answers for the stream' : undefined;
}

function factsOf(row: StreamRow, info: StreamInfo | undefined): ShownFact[] {
  const { firstSeq = 0, lastSeq = 0, maxBytes = 0, maxMessages = 0, replicas, origins } = row;
  return [
    ['Messages', exact(row.messages) + (maxMessages > 0 ? ` of ${exact(maxMessages)}` : '')],
    ['Size', bytes(row.bytes) + (maxBytes > 0 ? ` of ${bytes(maxBytes)}` : '')],
    ['Subjects', info && exact(info.state.num_subjects ?? 0)],
    ['Sequences', lastSeq >= firstSeq && lastSeq > 0 && `${firstSeq} to ${lastSeq}`],
    ['Last message', lastSeq > 0 && info && time(info.state.last_ts)],
    ['Replicas', replicas.map(({ name, state }) => (state === 'current' ? name : `${name} (${state})`)).join(', ')],
    ...origins.map(({ kind, name, api = '', lag }): ShownFact => [
      `Lag of ${kind} ${name}${api && ` at ${api}`}`,
      exact(lag),
    ]),
  ];
}

function buttonsOf(name: StreamName, { replicas }: StreamRow, info: () => StreamInfo | undefined): Child[] {
  const { account, stream } = name;
  const mayAsk =
    (...operations: readonly string[]) =>
    (): boolean =>
      mayChange(account, ...operations.map((operation) => api(`STREAM.${operation}.${stream}`)));
  const edit = (): unknown => info() && editStream(name, info()!.config);
  return [
    may().messages && element('a', { class: 'button primary', href: messagesAddress(name) }, 'Look into messages'),
    publishButton(name, info()),
    offer(
      () => mayChange(account, savingConsumer(name)),
      'New consumer …',
      () => createConsumer(name),
    ),
    info() && offer(mayAsk('INFO', 'UPDATE'), 'Edit …', edit),
    replicas.length > 1 && offer(mayAsk('LEADER.STEPDOWN'), 'Move leader', () => moveLeader(name)),
    offer(mayAsk('PURGE'), 'Purge …', () => purge(name), 'danger'),
    offer(mayAsk('DELETE'), 'Delete …', () => deleteStream(name), 'danger'),
    loginHint(account),
  ];
}

function subjectsPart(name: StreamName) {
  let loadedMs = -Infinity;
  let loadedVersion = '';
  const filter = input({ placeholder: 'all; wildcards * and >' });
  const table = new Table<SubjectsPage['subjects'][number]>({
    keyOf: ({ subject }) => subject,
    columns: [
      { title: 'Subject', kind: 'name', cell: ({ subject }) => subject },
      { title: 'Messages', kind: 'number', cell: ({ messages }) => exact(messages) },
    ],
  });
  const search = (): void => {
    loadedMs = -Infinity;
    dispatchEvent(new Event(CHANGED));
  };
  const gate = new LoginGate(
    { ...name, subject: 'subjects' },
    searchForm(search, labelled('Filter', filter)),
    table.element,
  );
  const load = async ({ lastSeq = 0, messages = 0 }: StreamRow, info: StreamInfo | undefined): Promise<void> => {
    const isCheap = (info?.state.num_subjects ?? 0) <= FEW_SUBJECTS;
    const version = `${changeCount()} ${info === undefined} ${isCheap ? `${lastSeq} ${messages}` : ''}`;
    if (version === loadedVersion && performance.now() - loadedMs < SUBJECTS_REFRESH_MS) return;
    const subject = filter.value.trim();
    const { subjects, total, isRanked } = await request('subjects', { ...name, subject });
    if (subject === filter.value.trim()) loadedMs = performance.now();
    loadedVersion = version;
    const order = isRanked ? 'most messages first' : 'too many to rank: narrow the filter';
    table.show(
      subjects,
      listCaption(
        { total, doubt: doubtOfLeader(info) },
        `${subjects.length} of ${countOf(total, 'subject')}, ${order}`,
        'No subjects',
      ),
    );
  };
  return {
    element: gate.element,
    refresh: (row: StreamRow, info: StreamInfo | undefined) => gate.refresh(() => load(row, info)),
  };
}

function editStream(name: StreamName, config: Config): Promise<void> {
  return editConfig({
    title: `Edit ${name.stream} in ${name.account}`,
    config,
    isNew: false,
    needs: { account: name.account, operation: `STREAM.UPDATE.${name.stream}` },
    settings: STREAM_SETTINGS,
    save: async (edited, consent) => {
      const saved = await change('saveStream', {
        ...name,
        consent,
        edits: editsBetween(config, edited),
      });
      return savedText(name.stream, saved, 'changed');
    },
  });
}

function createConsumer(name: StreamName): Promise<void> {
  return editConfig({
    title: `New consumer of ${name.stream} in ${name.account}`,
    config: { durable_name: '', deliver_policy: 'all', ack_policy: 'explicit' },
    isNew: true,
    needs: { account: name.account },
    settings: CONSUMER_SETTINGS,
    save: async (config) => {
      const consumer = String(config['durable_name']);
      const saved = await change('saveConsumer', { ...name, consumer, config, isNew: true });
      return savedText(consumer, saved, 'created');
    },
  });
}

function moveLeader(name: StreamName): Promise<void> {
  return act(async () => {
    await change('stepDownStream', name);
    return `Another server is about to lead ${name.stream}`;
  });
}

function purge(name: StreamName): Promise<void> {
  const subject = input({ placeholder: 'all subjects' });
  const confirmed = input({ name: 'confirmed', required: true });
  return askAndAct({
    title: `Delete messages of ${name.stream} in ${name.account}`,
    text: 'They are gone for all consumers. Write the name of the stream to confirm.',
    fields: [labelled('Only on this subject', subject), labelled('Name of the stream', confirmed)],
    needs: { account: name.account, operation: `STREAM.PURGE.${name.stream}` },
    confirm: 'Delete messages',
    isDangerous: true,
    submit: async () => {
      if (confirmed.value !== name.stream) throw new Error(`The name of the stream is ${name.stream}`);
      const { purged } = await change('purgeStream', { ...name, subject: subject.value.trim() });
      return purged === 0 ? 'No message matched, so nothing is deleted' : `Deleted ${countOf(purged, 'message')}`;
    },
  });
}

function deleteStream(name: StreamName): Promise<void> {
  const confirmed = input({ name: 'confirmed', required: true });
  return askAndAct({
    title: `Delete ${name.stream} in ${name.account}`,
    text: 'Its messages and consumers are deleted with it. Write the name of the stream to confirm.',
    fields: [labelled('Name of the stream', confirmed)],
    needs: { account: name.account, operation: `STREAM.DELETE.${name.stream}` },
    confirm: 'Delete stream',
    isDangerous: true,
    submit: async () => {
      if (confirmed.value !== name.stream) throw new Error(`The name of the stream is ${name.stream}`);
      await change('deleteStream', name);
      return `${name.stream} is deleted`;
    },
  });
}
