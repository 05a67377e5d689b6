/** The console's page that shows a stream's messages, with a search by subject, sequence and time. */
import type { ShownMessage } from '../shapes.ts';
import { streamAddress, type StreamName } from '../parts/addresses.ts';
import { button, element, heading, input, labelled, link, searchForm, update, type Page } from '../parts/elements.ts';
import { LoginGate } from '../parts/login-gate.ts';
import { MessageList, PAGE_SIZE } from '../parts/message-list.ts';
import { messageItem } from '../parts/message-view.ts';
import { api } from '../parts/rights.ts';
import { askAndAct, change, CHANGED, mayChange, request, view } from '../parts/server.ts';
import { Standing } from '../parts/standing.ts';
import { publishButton } from './publishing.ts';

/** `wantedSeq`: the message that the list begins with and shows opened; empty for the newest. */
export function messagesPage(name: StreamName, wantedSeq: string): Page {
  const subject = input({ placeholder: 'all; wildcards * and >' });
  const sequence = input({ type: 'number', min: 1, placeholder: 'newest', value: wantedSeq });
  const moment = input({ type: 'datetime-local', step: 1 });
  const readSearch = () => ({
    subject: subject.value.trim(),
    upTo: sequence.valueAsNumber || undefined,
    // The field names a whole second, which is included.
    before: moment.value === '' ? undefined : new Date(Date.parse(moment.value) + 1000).toISOString(),
  });
  let search = readSearch();
  const list = new MessageList({
    load: (upTo) => request('latestMessages', { ...name, ...search, upTo: upTo ?? search.upTo, count: PAGE_SIZE }),
    render: (message) => {
      const mayDelete = mayChange(name.account, api(`STREAM.MSG.DELETE.${name.stream}`));
      const remove = mayDelete && button('Delete …', () => deleteMessage(name, message), 'danger');
      const item = messageItem(name, message, { buttons: [remove] });
      item.open = message.seq === search.upTo;
      return item;
    },
    none: 'No messages found.',
  });
  const searched = (): void => {
    search = readSearch();
    list.reset();
    dispatchEvent(new Event(CHANGED));
  };
  const form = searchForm(
    searched,
    labelled('Subject', subject),
    labelled('Up to sequence', sequence),
    labelled('Up to time', moment),
  );
  const gate = new LoginGate({ ...name, subject: 'messages' }, form, list.element);
  const [standing, buttons] = [new Standing(), element('div', { class: 'tools' })];
  const breadcrumbs = [link(streamAddress(name), name.stream), ` in ${name.account}`];
  return {
    title: `Messages of ${name.stream}`,
    element: element(
      'div',
      {},
      heading('Messages', breadcrumbs, standing.chips, buttons),
      standing.advice,
      gate.element,
    ),
    async refresh() {
      const [stream, details] = await Promise.all([standing.followStream(name), view('stream', name)]);
      gate.element.hidden = stream === undefined;
      update(buttons, publishButton(name, details.rows[0]?.info));
      await gate.refresh(() => list.follow(stream));
    },
  };
}

function deleteMessage(name: StreamName, { seq, subject, time }: ShownMessage): Promise<void> {
  return askAndAct({
    title: 'Delete this message?',
    text: `Message ${seq} of ${name.stream} in ${name.account}, on ${subject}, is gone for all consumers.`,
    needs: { account: name.account, operation: `STREAM.MSG.DELETE.${name.stream}` },
    confirm: 'Delete',
    isDangerous: true,
    submit: async () => {
      await change('deleteMessage', { ...name, seq, time });
      return `Message ${seq} is deleted`;
    },
  });
}
