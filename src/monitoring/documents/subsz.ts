/**
 * Builds the monitoring document `/subsz`: statistics of the subject router, and on request a list of subscriptions.
 */
import { SliceClock } from '../../base/concurrency/slices.ts';
import { subjectMatches } from '../../protocol/index.ts';
import { LazyList } from '../document-text.ts';
import { formatTime } from '../format.ts';
import { BadParameter, type Query } from '../query.ts';
import type { SubscriptionFacts } from '../connection-facts.ts';
import type { MonitoringSources } from '../sources.ts';
import { subscriptionDetail } from './subscription-list.ts';

/** @throws {BadParameter} */
export async function subsz(sources: MonitoringSources, query: Query) {
  const page = query.page();
  const totals = sources.subscriptions(query.text('acc') || undefined);
  const test = readTestSubject(query);
  const listed =
    query.boolean('subs') || test !== ''
      ? await select(sources, { account: query.text('acc'), test, ...page })
      : undefined;
  return {
    server_id: sources.identity.serverId,
    now: formatTime(sources.nowUs()),
    num_subscriptions: totals.count,
    num_cache: totals.cacheEntries,
    num_inserts: totals.inserts,
    num_removes: totals.removes,
    num_matches: totals.matches,
    cache_hit_rate: totals.matches === 0 ? 0 : totals.cacheHits / totals.matches,
    max_fanout: totals.maxFanOut,
    avg_fanout: totals.cacheEntries === 0 ? 0 : totals.fanOut / totals.cacheEntries,
    total: listed?.total ?? 0,
    offset: page.offset,
    limit: page.limit,
    ...(listed === undefined ? {} : { subscriptions_list: LazyList.of(listed.shown, subscriptionDetail) }),
  };
}

/** Counts the matching subscriptions, and keeps those of one page. */
async function select(
  sources: MonitoringSources,
  {
    account,
    test,
    offset,
    limit,
  }: { readonly account: string; readonly test: string; readonly offset: number; readonly limit: number },
): Promise<{ readonly total: number; readonly shown: readonly SubscriptionFacts[] }> {
  const slice = new SliceClock(sources.runtime);
  const shown: SubscriptionFacts[] = [];
  let total = 0;
  for (const subscription of sources.listSubscriptions()) {
    if (slice.isOver()) await slice.next();
    if (account !== '' && subscription.account !== account) continue;
    if (test !== '' && !subjectMatches(subscription.subject, test)) continue;
    if (total++ >= offset && shown.length < limit) shown.push(subscription);
  }
  return { total, shown };
}

function readTestSubject(query: Query): string {
  const subject = query.text('test');
  const literal = subject.split('.').every((token) => token !== '' && token !== '*' && token !== '>');
  if (subject !== '' && !literal) {
    throw new BadParameter(`invalid test subject, must be valid publish subject: ${subject}`);
  }
  return subject;
}
