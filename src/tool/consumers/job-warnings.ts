/** Warns about a job queue whose settings are valid, but are unlikely to do what its creator expects. */
import type { ConsumerInfo, StreamInfo } from '@nats-io/jetstream';
import type { ApiClient } from '../connection/index.ts';
import type { Context } from '../context.ts';
import { visibleStream } from '../edit-consent.ts';
import { settingInForce } from '../streams/settings.ts';
import type { StreamDocument } from '../streams/stream-config.ts';
import { activeIn } from '../../base/api/setting-keys.ts';
import { subjectsCollide } from '../../base/matching/subjects.ts';
import { expiryWarning } from './dropped.ts';

export async function warnAboutJobs(context: Context, { config, stream_name: name }: ConsumerInfo): Promise<void> {
  const { metadata, max_deliver: maxDeliver = -1 } = config;
  const warn = (text: string): void => {
    context.note(`Warning: ${text}`);
  };
  const stream = config.durable_name === undefined ? undefined : await visibleStream(context, name);
  const expiry = stream && expiryWarning(stream.config, config);
  if (expiry !== undefined) warn(expiry);
  if (activeIn(metadata).length === 0) return;
  if (config.deliver_subject === undefined && settingInForce(metadata, 'max_per_worker') === undefined) {
    warn(
      'clients prefetch many jobs, and --ack-wait runs in their buffers. Set --max-per-worker to what a worker runs at once.',
    );
  }
  const results = settingInForce(metadata, 'results')?.split(',') ?? [];
  const unstored = stream && results.find((subject) => !mayStore(stream.config, subject.trim()));
  if (unstored !== undefined)
    warn(`${name} does not take ${unstored.trim()}, and results must go to the stream of their jobs.`);
  const prefix = settingInForce(metadata, 'dead_letter');
  if (prefix === undefined) return;
  if (maxDeliver <= 0 && (metadata?.['millrace.dead_letter_on'] ?? 'max_deliver').includes('max_deliver')) {
    warn('attempts are unlimited, so a job that keeps failing never becomes a dead letter. Set --max-deliver.');
  }
  if (await lacksStream(await context.api(), prefix)) {
    warn(`no stream takes the dead letters. Add one with --subjects "${prefix}.>" --accept-dead-letters.`);
  }
}

function mayStore({ subjects = [], subject_transform: transform }: StreamDocument, subject: string): boolean {
  return transform !== undefined || subjects.some((each) => subjectsCollide(each, subject));
}

async function lacksStream(api: ApiClient, prefix: string): Promise<boolean> {
  // A user who may not list streams has still changed the consumer, and gets no warning.
  const streams = await api
    .list<StreamInfo>('STREAM.LIST', 'streams', { subject: `${prefix}.>` })
    .catch(() => undefined);
  return streams?.every(({ config }) => settingInForce(config.metadata, 'accept_dead_letters') !== 'true') === true;
}
