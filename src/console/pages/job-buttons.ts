/** The buttons with which an operator retries or terminates an unacknowledged message. */
import type { ConsumerDetails, OutstandingMessage, Termination } from '../shapes.ts';
import type { ConsumerName } from '../parts/addresses.ts';
import { element, input, labelled, type Child } from '../parts/elements.ts';
import { api } from '../parts/rights.ts';
import { askAndAct, change, mayChange, offer } from '../parts/server.ts';

type Job = ConsumerName & Pick<OutstandingMessage, 'seq' | 'deliveries'>;

const OUTCOMES: Readonly<Record<Termination, string>> = {
  deadLetter: 'It becomes a dead letter, which you can send back.',
  workqueue: "It is deleted from the stream, and no dead letter is made. You can't undo that.",
  interest: 'No dead letter is made, and the stream deletes it unless another consumer still needs it.',
  limits: 'No dead letter is made. It stays in the stream, within its limits.',
};

export function jobButtons(job: Job, { info, termination }: ConsumerDetails): Child {
  const { ack_policy: policy, max_deliver: maxDeliver = -1 } = info.config;
  const path = `${job.stream}.${job.consumer}`;
  const isAllowed = (): boolean => mayChange(job.account, api(`CONSUMER.INFO.${path}`), `$JS.ACK.${path}.>`);
  if (!isAllowed() || policy !== 'explicit') return undefined;
  // The attribute makes a refresh replace the buttons when the attempt, or the effect of terminating it, changes.
  return element(
    'span',
    { 'data-attempt': `${job.deliveries} ${termination}` },
    (maxDeliver <= 0 || job.deliveries < maxDeliver) && offer(isAllowed, 'Retry …', () => retry(job)),
    ' ',
    offer(isAllowed, 'Terminate …', () => terminate(job, termination), 'danger'),
  );
}

function retry(job: Job): Promise<void> {
  return askAndAct({
    title: `Retry message ${job.seq} of ${job.stream} now`,
    text: 'The next free worker gets it, which uses up an attempt. A worker that has it now is not stopped.',
    needs: { account: job.account },
    confirm: 'Retry',
    submit: async () => {
      const { isPaused, hasWorker } = await change('retryJob', job);
      if (isPaused) return `Message ${job.seq} is due, but the consumer is paused`;
      return `Message ${job.seq} is due, ${hasWorker ? 'and a worker asks for messages' : 'but no worker asks for messages now'}`;
    },
  });
}

function terminate(job: Job, termination: Termination): Promise<void> {
  const reason = input({ placeholder: 'terminated in the console' });
  return askAndAct({
    title: `Terminate message ${job.seq} of ${job.stream}`,
    text: `${job.consumer} never delivers it again. ${OUTCOMES[termination]}`,
    fields: [labelled('Reason', reason)],
    needs: { account: job.account },
    confirm: 'Terminate',
    isDangerous: true,
    submit: async () => {
      await change('terminateJob', { ...job, termination, reason: reason.value });
      return `Message ${job.seq} is terminated`;
    },
  });
}
