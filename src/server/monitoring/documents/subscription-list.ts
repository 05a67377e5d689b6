/** Owns formatting subscriptions for `/connz` and `/subsz`. */
import { unlessEmpty } from '../format.ts';
import type { SubscriptionFacts } from '../connection-facts.ts';

/** A single subscription, for `subs=detail`. */
export function subscriptionDetail(subscription: SubscriptionFacts) {
  return {
    account: subscription.account,
    account_tag: subscription.account,
    subject: subscription.subject,
    ...unlessEmpty('qgroup', subscription.queue),
    sid: subscription.sid,
    msgs: subscription.msgs,
    ...unlessEmpty('max', subscription.max),
    cid: subscription.cid,
  };
}
