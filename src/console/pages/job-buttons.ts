/** Owns the buttons with which an operator retries or terminates an unacknowledged message. */
import type { ConsumerInfoJson, OutstandingMessage } from '../shapes.ts';
import type { ConsumerName } from '../parts/addresses.ts';
import { button, element, input, labelled, type Child } from '../parts/elements.ts';
import { askAndAct, may, request } from '../parts/server.ts';

type Job = ConsumerName & Pick<OutstandingMessage, 'seq' | 'deliveries'>;

export function jobButtons(
  job: Job,
  { ack_policy: policy, max_deliver: most = -1 }: ConsumerInfoJson['config'],
): Child {
  if (!may().actions || policy !== 'explicit') return undefined;
  // The attribute makes a refresh replace the buttons when the attempt changes.
  return element(
    'span',
    { 'data-attempt': job.deliveries },
    (most <= 0 || job.deliveries < most) && button('Retry …', () => retry(job)),
    ' ',
    button('Terminate …', () => terminate(job), 'danger'),
  );
}

function retry(job: Job): Promise<void> {
  return askAndAct({
    title: `Retry message ${job.seq} of ${job.stream} now`,
    text: 'The next free worker gets it, which uses up an attempt. A worker that has it now is not stopped.',
    confirm: 'Retry',
    submit: async () => {
      await request('retryJob', job);
      return `Message ${job.seq} is delivered again`;
    },
  });
}

function terminate(job: Job): Promise<void> {
  const reason = input({ placeholder: 'terminated in the console' });
  return askAndAct({
    title: `Terminate message ${job.seq} of ${job.stream}`,
    text: `${job.consumer} never delivers it again. If the consumer has dead letters, it becomes one.`,
    fields: [labelled('Reason', reason)],
    confirm: 'Terminate',
    isDangerous: true,
    submit: async () => {
      await request('terminateJob', { ...job, reason: reason.value });
      return `Message ${job.seq} is terminated`;
    },
  });
}
