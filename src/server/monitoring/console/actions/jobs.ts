/** Owns the actions on one unacknowledged job. They send the answer that its worker could have sent. */
import { ConsoleError } from '../console-error.ts';
import type { ConsumerInfoJson } from '../../../../console/shapes.ts';
import type { UserSession } from '../user-session.ts';
import { name, sequence, text, type ActionInput } from './input.ts';

/** The shortest delay, which overrides the consumer's own. */
const RETRY = '-NAK {"delay":1}';

export function retryJob(session: UserSession, input: ActionInput): Promise<object> {
  return answerJob(session, input, RETRY);
}

export function terminateJob(session: UserSession, input: ActionInput): Promise<object> {
  return answerJob(session, input, `+TERM ${text(input, 'reason') || 'terminated in the console'}`);
}

async function answerJob(session: UserSession, input: ActionInput, answer: string): Promise<object> {
  const place = `${name(input, 'stream')}.${name(input, 'consumer')}`;
  const [seq, deliveries] = [sequence(input, 'seq'), sequence(input, 'deliveries')];
  const { config, delivered } = await session.ask<ConsumerInfoJson>(`CONSUMER.INFO.${place}`);
  const { ack_policy: policy, max_deliver: most = -1 } = config;
  if (policy !== 'explicit') throw new ConsoleError(409, 'Single messages need the ack policy explicit');
  if (answer === RETRY && most > 0 && deliveries >= most)
    throw new ConsoleError(409, `Message ${seq} has no attempt left`);
  session.publish({
    subject: `$JS.ACK.${place}.${deliveries}.${seq}.${delivered.consumer_seq}.0.0`,
    payload: Buffer.from(answer),
  });
  // The leader answers this call after it has handled the ack, so the page's next refresh shows the effect.
  await session.ask(`CONSUMER.INFO.${place}`);
  return {};
}
