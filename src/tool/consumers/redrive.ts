/** Owns `consumer redrive`: chooses dead letters of a consumer, and has them sent back to its stream. */
import type { ConsumerInfo, JetStreamClient, StreamInfo } from '@nats-io/jetstream';
import { fromByteString } from '../../base/byte-string.ts';
import { DEAD_REASON, DEAD_SEQUENCE } from '../../base/dead-letter-headers.ts';
import { isSubjectSubset } from '../../base/subjects.ts';
import { RedriveError, Redriver, type StoredDeadLetter, type RedriveClient } from '../../redrive/index.ts';
import { command } from '../command.ts';
import type { ApiClient } from '../connection/index.ts';
import { describe, ToolError, UsageError } from '../failure.ts';
import { AT_ONCE, singleMessage } from '../import/single-messages.ts';
import { checkSubject, choice, count, flag, list, text, time, type Input } from '../parameters/index.ts';
import { streamInfo } from '../streams/configure.ts';
import { settingInForce } from '../streams/settings.ts';
import { formatCountOf } from '../units.ts';
import { NAME, STREAM } from './configure.ts';

const PARAMETERS = {
  stream: STREAM,
  consumer: NAME,
  subject: text('Only messages of this original subject, which may have wildcards', { placeholder: 'SUBJECT' }),
  sequence: list('Only the messages that had these sequences in STREAM', { placeholder: 'SEQ', also: ['seq'] }),
  reason: choice('Only messages that died for this reason', ['max_deliver', 'term']),
  since: time('Only messages that died since this time, or since this long ago'),
  count: count('At most this many, oldest first', { also: ['limit'] }),
  from: text("Stream with the dead letters (default: those of the consumer's --dead-letter)", {
    placeholder: 'STREAM',
  }),
  to: text('Publish on this subject of STREAM instead of the original one', { placeholder: 'SUBJECT' }),
  dryRun: flag('Only count the dead letters'),
} as const;

type RedriveInput = Input<typeof PARAMETERS>;

export const REDRIVE = command({
  summary: 'Send the dead letters of a consumer back to its stream',
  details:
    'Each one is published as a new message, which all consumers of its subject get, and is then deleted from the ' +
    'dead-letter stream. After an interruption, run the command again: it does not send a message twice.',
  parameters: PARAMETERS,
  examples: ['consumer redrive JOBS mailer', 'consumer redrive JOBS mailer --subject "jobs.eu.>" --count 100'],
  run: async (input, context) => {
    const isChosen = chooser(input);
    const api = await context.api();
    const source = await streamInfo(api, input.stream);
    const redriver = new Redriver(await redriveClient(api, await context.jetstream()), source, input.to);
    const progress = context.progress({ label: 'Redriving', total: undefined, unit: 'messages' });
    const { count: most = Infinity, dryRun } = input;
    let redriven = 0;
    for (const holder of await holders(api, input)) {
      const { config, state } = holder;
      for await (const letters of redriver.deadLetters(config.name, state.first_seq, state.last_seq)) {
        const chosen = letters.filter(isChosen).slice(0, most - redriven);
        if (!dryRun) await redriver.sendBack(holder, chosen).catch(explain);
        redriven += chosen.length;
        progress.add(chosen.length);
        if (redriven === most) break;
      }
    }
    await context.output.document(
      { stream: input.stream, consumer: input.consumer, redriven, dry_run: dryRun },
      () => `${dryRun ? 'Would send' : 'Sent'} ${formatCountOf(redriven, 'dead letter')} back to ${input.stream}.\n`,
    );
  },
});

/** Returns the test whether the options choose a dead letter. @throws {UsageError} */
function chooser(input: RedriveInput): (letter: StoredDeadLetter) => boolean {
  const { stream, consumer, subject = '>', sequence, reason, since } = input;
  checkSubject(subject);
  const malformed = sequence?.find((seq) => !/^[1-9]\d*$/.test(seq));
  if (malformed !== undefined) throw new UsageError(`--sequence: "${malformed}" is not a sequence`);
  const sinceUs = since === undefined ? 0 : Date.parse(since) * 1000;
  return (letter) =>
    letter.isFrom({ stream, consumer }) &&
    isSubjectSubset(letter.originalSubject, subject) &&
    (sequence?.includes(letter.header(DEAD_SEQUENCE)) ?? true) &&
    (reason === undefined || letter.header(DEAD_REASON) === reason) &&
    letter.message.timestampUs >= sinceUs;
}

async function redriveClient(api: ApiClient, jetstream: JetStreamClient): Promise<RedriveClient> {
  const library = await import('@nats-io/transport-node');
  return {
    atOnce: AT_ONCE,
    get: (stream, query) => singleMessage(api, stream, query),
    request: (operation, body) => api.request(operation, body),
    publish: (subject, pairs, payload) => {
      const headers = library.headers();
      for (const [name, value] of pairs) headers.append(name, fromByteString(value));
      return jetstream.publish(subject, payload, { headers });
    },
  };
}

/** Throws a failure of the redrive again, with what the user can do about it. */
function explain(error: unknown): never {
  if (!(error instanceof RedriveError)) throw error;
  const remedy = {
    unsafe: '',
    foreignSubject: '; see --to',
    interrupted: `: ${describe(error.cause)}; run the command again to continue`,
  }[error.kind];
  throw new ToolError(error.message + remedy, { cause: error });
}

/** Returns the streams that hold the consumer's dead letters. @throws {ToolError} */
async function holders(api: ApiClient, { stream, consumer, from }: RedriveInput): Promise<readonly StreamInfo[]> {
  if (from !== undefined) return [await streamInfo(api, from)];
  const { config } = await api.request<ConsumerInfo>(`CONSUMER.INFO.${stream}.${consumer}`);
  const prefix = settingInForce(config.metadata, 'dead_letter');
  if (prefix === undefined) throw new ToolError(`${consumer} has no --dead-letter: name the stream with --from`);
  const names = await api.list<string>('STREAM.NAMES', 'streams', { subject: `${prefix}.>` });
  if (names.length === 0) throw new ToolError(`no stream has the subjects ${prefix}.>`);
  return Promise.all(names.map((name) => streamInfo(api, name)));
}
