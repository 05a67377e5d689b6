/** The command `consumer redrive`, which has the server send dead letters back, and shows the progress. */
import { command } from '../command.ts';
import type { Context } from '../context.ts';
import { ToolError, UsageError } from '../failure.ts';
import { checkSubject, choice, count, flag, list, nonEmpty, text, time, type Input } from '../parameters/index.ts';
import { streamInfo } from '../streams/configure.ts';
import { formatCountOf } from '../units.ts';
import { NAME, STREAM } from './configure.ts';

const PARAMETERS = {
  stream: STREAM,
  consumer: NAME,
  subject: nonEmpty(
    text('Only messages of this original subject, which may have wildcards', { placeholder: 'SUBJECT' }),
  ),
  sequence: nonEmpty(
    list('Only the messages that had these sequences in STREAM', { placeholder: 'SEQ', also: ['seq'] }),
  ),
  reason: choice('Only messages that died for this reason', ['max_deliver', 'term', 'expired']),
  since: time('Only messages that died since this time, or since this long ago'),
  count: count('At most this many, oldest first', { also: ['limit'] }),
  from: nonEmpty(
    text("Stream with the dead letters (default: those of the consumer's --dead-letter)", {
      placeholder: 'STREAM',
    }),
  ),
  to: nonEmpty(text('Publish on this subject of STREAM instead of the original one', { placeholder: 'SUBJECT' })),
  dryRun: flag('Only count the dead letters'),
} as const;

const MAX_PROBLEMS_SHOWN = 20;

interface Problem {
  readonly stream: string;
  readonly seq: number;
  readonly error: string;
}

/** The answer to `CONSUMER.REDRIVE`. */
interface Answer {
  readonly redriven: number;
  readonly skipped: number;
  readonly problems: readonly Problem[];
  readonly resume?: object;
}

export const REDRIVE = command({
  summary: 'Send the dead letters of a consumer back to its stream',
  details:
    'Each one becomes a new message, which all consumers of its subject get, and is then deleted from the dead-letter ' +
    "stream. One that can't go back, or for which the stream has no room, is reported and stays. After an interruption, run the command again: it does not " +
    'send a message twice.',
  parameters: PARAMETERS,
  examples: ['consumer redrive JOBS mailer', 'consumer redrive JOBS mailer --subject "jobs.eu.>" --count 100'],
  run: async (input, context) => {
    const { stream, consumer, count: maxCount, dryRun } = input;
    const request = requestOf(input);
    const api = await context.api();
    const progress = context.progress({ label: 'Redriving', total: undefined, unit: 'messages' });
    const problems: Problem[] = [];
    let [redriven, skipped] = [0, 0];
    let resume: object | undefined;
    do {
      const body = { ...request, count: maxCount === undefined ? undefined : maxCount - redriven, resume };
      const answer = await api.request<Answer>(`CONSUMER.REDRIVE.${stream}.${consumer}`, body);
      redriven += answer.redriven;
      skipped += answer.skipped;
      problems.push(...answer.problems.slice(0, MAX_PROBLEMS_SHOWN - problems.length));
      progress.add(answer.redriven);
      ({ resume } = answer);
    } while (resume !== undefined);
    await context.output.document(
      { stream, consumer, redriven, skipped, problems, dry_run: dryRun },
      () => `${dryRun ? 'Would send' : 'Sent'} ${formatCountOf(redriven, 'dead letter')} back to ${stream}.\n`,
    );
    if (dryRun) await warnOfCapacity(context, stream, redriven);
    if (skipped === 0) return;
    const lines = problems.map((each) => `\n  message ${each.seq} of ${each.stream}: ${each.error}`);
    throw new ToolError(`${formatCountOf(skipped, 'dead letter')} can't go back:${lines.join('')}`);
  },
});

/** A dry run only counts, so it would not find that the stream is too small. */
async function warnOfCapacity(context: Context, stream: string, letters: number): Promise<void> {
  // A user who may not look at the stream gets no warning.
  context.ignoreComplaints();
  const info = await streamInfo(await context.api(), stream).catch(() => undefined);
  if (info === undefined || info.config.max_msgs <= 0) return;
  const room = Math.max(0, info.config.max_msgs - info.state.messages);
  if (room < letters)
    context.note(`${stream} now has room for ${formatCountOf(room, 'message')}; the others would stay.`);
}

/** @throws {UsageError} */
function requestOf({ subject, sequence, reason, since, from, to, dryRun }: Input<typeof PARAMETERS>): object {
  if (subject !== undefined) checkSubject(subject);
  const malformed = sequence?.find((seq) => !/^[1-9]\d*$/.test(seq));
  if (malformed !== undefined) throw new UsageError(`--sequence: "${malformed}" is not a sequence`);
  return { subject, sequences: sequence?.map(Number), reason, since, from, to, dry_run: dryRun };
}
