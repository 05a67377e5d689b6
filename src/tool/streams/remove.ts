/** The commands that empty and delete streams. */
import { command } from '../command.ts';
import { UsageError } from '../failure.ts';
import { count, flag, integer, nonEmpty, text } from '../parameters/index.ts';
import { formatCountOf } from '../units.ts';
import { FORCE, NAME } from './configure.ts';

export const RM = command({
  summary: 'Delete a stream with all its messages and consumers',
  parameters: {
    stream: NAME,
    abandonReplicas: flag('Also if most of its nodes can not be reached; what they accept meanwhile is lost'),
    force: FORCE,
  },
  examples: ['stream rm ORDERS --force'],
  run: async ({ stream, abandonReplicas, force }, context) => {
    const api = await context.api();
    await context.confirm(`Delete ${stream} with all its messages?`, force);
    const body = abandonReplicas ? { abandon_replicas: true } : undefined;
    const answer = await api.request<object>(`STREAM.DELETE.${stream}`, body);
    await context.output.document(answer, () => `Deleted ${stream}.\n`);
  },
});

export const PURGE = command({
  summary: 'Remove all messages of a stream, or some of them',
  parameters: {
    stream: NAME,
    subject: nonEmpty(text('Only messages of these subjects', { placeholder: 'SUBJECT' })),
    before: count('Only messages before this sequence', { placeholder: 'SEQ', also: ['seq'] }),
    keep: integer('Keep this number of the newest messages'),
    force: FORCE,
  },
  examples: ['stream purge ORDERS --subject "orders.old.>" --force', 'stream purge ORDERS --keep 1000 --force'],
  run: async ({ stream, subject, before, keep, force }, context) => {
    if (before !== undefined && keep !== undefined) throw new UsageError('--before and --keep exclude each other');
    const api = await context.api();
    await context.confirm(`Remove messages of ${stream}?`, force);
    const answer = await api.request<{ readonly purged: number }>(`STREAM.PURGE.${stream}`, {
      ...(subject !== undefined && { filter: subject }),
      ...(before !== undefined && { seq: before }),
      ...(keep !== undefined && { keep }),
    });
    await context.output.document(answer, () => `Removed ${formatCountOf(answer.purged, 'message')} of ${stream}.\n`);
  },
});
