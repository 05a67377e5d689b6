/** Owns reading the streams that this node leads from its JetStream service. */
import type { LocalStream } from '../jetstream/local-streams.ts';
import { summaryOf } from '../jetstream/stream-summary.ts';
import { consumerDocument, streamDocument } from './info-documents.ts';
import type { LedStream, LedStreams } from './led-streams.ts';
import type { RunningJetStream } from './node-parts.ts';

export function createLedStreams(jetStream: () => RunningJetStream | undefined): LedStreams {
  return {
    *all() {
      const running = jetStream();
      if (running === undefined) return;
      for (const local of running.service.streams.all()) yield ledStream(running, local);
    },
    find: (account, name) => {
      const running = jetStream();
      const local = running?.service.streams.find(account, name);
      return running && local && ledStream(running, local);
    },
  };
}

function ledStream(running: RunningJetStream, local: LocalStream): LedStream | undefined {
  const { instance, consumers } = local;
  if (instance.status.role !== 'leader') return undefined;
  const { account, name, lastSeq, messages, activeUs } = summaryOf(local);
  return {
    account,
    name,
    lastSeq,
    messages,
    activeUs,
    info: () => streamDocument(running, local),
    progress: (consumer) => consumers.progress(consumer),
    inspect: (consumer, limit) => {
      const info = consumers.info(consumer);
      const inspection = consumers.inspect(consumer, limit);
      if (info === undefined || inspection === undefined) return undefined;
      const termination = info.config.jobs?.deadLetter?.onTerm === true ? 'deadLetter' : instance.config.retention;
      return { ...inspection, termination, info: consumerDocument(running, local, info) };
    },
  };
}
