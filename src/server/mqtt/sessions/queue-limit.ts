/** Owns dropping the oldest messages that wait for an absent session, or for a shared subscription without members. */
import { waitAtMost } from '../../../base/runtime.ts';
import { parseDelivery } from '../../../mqtt/index.ts';
import type { BrokerContext } from '../context.ts';
import type { ConsumerInfo, Consumers } from '../store/consumers.ts';
import type { StreamLink } from '../store/stream-link.ts';

/** The next round of the janitor continues after this time. */
const MAX_TRIM_MS = 10_000;

/** Takes the consumer's messages in its client's place, and acknowledges those beyond the limit. @throws {StoreError} */
export async function trimQueue(
  context: BrokerContext,
  { link, consumers }: { readonly link: StreamLink; readonly consumers: Consumers },
  { name, config, num_ack_pending: inFlight }: ConsumerInfo,
): Promise<void> {
  const { maxQueuedMessages } = context.options();
  if (inFlight > 0) await consumers.restart(name);
  let trimmed = (): void => undefined;
  const done = new Promise<void>((resolve) => (trimmed = resolve));
  const unsubscribe = context.router.subscribe(
    link.account.name,
    config.deliver_subject,
    ({ reply }) => {
      const delivery = parseDelivery(reply);
      // A repeated delivery doesn't tell how many messages follow it.
      if (delivery?.attempts !== 1 || delivery.waiting < maxQueuedMessages) {
        trimmed();
        return;
      }
      context.counters.dropped.queue_limit++;
      link.tell(reply);
    },
    config.deliver_group,
  );
  await waitAtMost(context.runtime, MAX_TRIM_MS, done);
  unsubscribe();
}
