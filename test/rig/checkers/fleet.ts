/** Checks what the sites of a fleet hold after its load has finished. */
import { createHash } from 'node:crypto';
import type { JetStreamManager, JsMsg } from '@nats-io/jetstream';
import { BUCKET, EVENTS, type FleetLoad, JOBS, OWN_JOBS } from '../loads/fleet-load.ts';
import type { Findings } from '../trial.ts';

export async function fleetServed({ load }: { readonly load: FleetLoad }): Promise<Findings> {
  const { hub, edges, events, jobs } = load;
  const { lost, doubled } = events.audit([await read(hub, EVENTS, ({ subject }) => subject)]);
  const values = (await read(hub, BUCKET, revisionOf)).join();
  const [differing, touched] = [[] as string[], [] as string[]];
  for (const [{ domain, isPeer }, site] of edges) {
    if ((await read(site, BUCKET, revisionOf)).join() !== values) differing.push(domain);
    // The reference server applies its workers' acks for the hub to its own queue as well.
    if (!isPeer && (await countOf(site, JOBS)) !== OWN_JOBS) touched.push(domain);
  }
  const open = await countOf(hub, JOBS);
  return {
    figures: {
      events: events.acks.size,
      revisions: (await hub.streams.info(BUCKET)).state.last_seq,
      jobs: jobs.acks.size,
      'repeated deliveries of jobs': load.repeatedJobs,
      'catching up after the last cut, s': load.catchUpMs / 1000,
    },
    promises: {
      'the hub has every event': lost,
      'no event is stored twice': doubled,
      "each mirror equals the hub's bucket": differing,
      'every job reaches a worker': jobs.undelivered(),
      'every job is finished': open === 0 ? [] : [`${open} are left`],
      "no ack for the hub counts in an edge's own queue": touched,
    },
  };
}

function revisionOf({ seq, subject, data }: JsMsg): string {
  return `${seq} ${subject} ${createHash('sha256').update(data).digest('hex')}`;
}

async function countOf({ streams }: JetStreamManager, stream: string): Promise<number> {
  return (await streams.info(stream)).state.messages;
}

async function read(site: JetStreamManager, stream: string, describe: (message: JsMsg) => string): Promise<string[]> {
  const found: string[] = [];
  if ((await countOf(site, stream)) === 0) return found;
  for await (const message of await (await site.jetstream().consumers.get(stream)).consume()) {
    found.push(describe(message));
    if (message.info.pending === 0) break;
  }
  return found;
}
