/** The commands that pause, resume, unpin and reset a consumer, and move its leader. */
import type { ConsumerInfo } from '@nats-io/jetstream';
import { command, group } from '../command.ts';
import { withConsent } from '../edit-consent.ts';
import { argument, numberArgument, optional } from '../parameters/index.ts';
import { PREFERENCE, STEP_DOWN_ALIASES, stepDownBody } from '../streams/leader-preference.ts';
import { formatTime, parseFutureTime } from '../units.ts';
import { FORCE, NAME, STREAM, consumerFacts } from './configure.ts';
import { consumerText } from './info-text.ts';

export const PAUSE = command({
  summary: 'Pause the deliveries of a consumer',
  parameters: { stream: STREAM, consumer: NAME, until: argument('UNTIL', 'Time, or duration from now') },
  examples: ['consumer pause ORDERS worker 1h', 'consumer pause ORDERS worker 2031-01-01T00:00:00Z'],
  run: async ({ stream, consumer, until }, context) => {
    const api = await context.api();
    const answer = await api.request<{ readonly pause_until: string }>(`CONSUMER.PAUSE.${stream}.${consumer}`, {
      pause_until: parseFutureTime(until),
    });
    await context.output.document(answer, () => `${consumer} is paused until ${formatTime(answer.pause_until)}.\n`);
  },
});

export const RESUME = command({
  summary: 'Resume a paused consumer',
  parameters: { stream: STREAM, consumer: NAME },
  examples: ['consumer resume ORDERS worker'],
  run: async ({ stream, consumer }, context) => {
    const answer = await (await context.api()).request<object>(`CONSUMER.PAUSE.${stream}.${consumer}`);
    await context.output.document(answer, () => `${consumer} is resumed.\n`);
  },
});

export const UNPIN = command({
  summary: 'Unpin the client of a priority group, so that another one is pinned',
  parameters: { stream: STREAM, consumer: NAME, group: argument('GROUP', 'Priority group') },
  examples: ['consumer unpin ORDERS worker blue'],
  run: async ({ stream, consumer, group: name }, context) => {
    const api = await context.api();
    const answer = await api.request<object>(`CONSUMER.UNPIN.${stream}.${consumer}`, { group: name });
    await context.output.document(answer, () => `No client is pinned in ${name} of ${consumer}.\n`);
  },
});

export const RESET = command({
  summary: 'Reset a consumer to its last acknowledged message, or to a sequence',
  details: 'Asks for confirmation if the stream may remove the messages that the consumer skips.',
  parameters: {
    stream: STREAM,
    consumer: NAME,
    seq: optional(numberArgument('SEQ', 'Sequence of the next message')),
    force: FORCE,
  },
  examples: ['consumer reset ORDERS worker 1'],
  run: async ({ stream, consumer, seq, force }, context) => {
    const body = seq === undefined ? undefined : { seq };
    const present = await consumerFacts(context, stream, consumer);
    const edit = { kind: 'reset', consumer: present, seq: seq ?? 0 } as const;
    await withConsent(context, { stream, edit, force }, async () => {
      const info = await (await context.api()).request<ConsumerInfo>(`CONSUMER.RESET.${stream}.${consumer}`, body);
      await context.output.document(info, () => consumerText(info, context.output));
    });
  },
});

const STEP_DOWN = command({
  summary: 'Move the leader of a consumer to another server',
  parameters: { stream: STREAM, consumer: NAME, ...PREFERENCE },
  examples: ['consumer cluster step-down ORDERS worker'],
  run: async ({ stream, consumer, preferred, placementTags }, context) => {
    const body = stepDownBody(preferred, placementTags);
    const answer = await (await context.api()).request<object>(`CONSUMER.LEADER.STEPDOWN.${stream}.${consumer}`, body);
    await context.output.document(answer, () => `The leader of ${consumer} stepped down.\n`);
  },
});

export const CLUSTER = group({
  summary: 'Manage the leader of a consumer',
  commands: { 'step-down': STEP_DOWN },
  aliases: STEP_DOWN_ALIASES,
  examples: ['consumer cluster step-down ORDERS worker'],
});
