/** Rules that recognise intended differences from the reference server in publishing, reading and purging. */
import type { Mismatch } from '../comparison.ts';
import { errorCodeOf, type Json } from '../program.ts';
import type { State } from '../state.ts';
import { answersToMessage, consumerAt, done, isAboutContents, isRollup, storedMessages } from './facts.ts';
import type { Evidence, KnownDifference } from './rule.ts';

const NO_MESSAGE_FOUND = 10037;
const WRONG_LAST_SEQUENCE = 10071;
const RESTORE_FAILED = 10062;
const STORE_FAILED = 10077;

export const STREAM_RULES: readonly KnownDifference[] = [
  {
    row: 'STREAM.INFO of a new stream lists no deleted sequences.',
    diverges: false,
    explains: ({ path }, { after }) => /state.(num_)?deleted$/.test(path) && after.stream?.state.last_seq === 0,
  },
  {
    row: 'A stream that has never had a message has `first_seq` 0',
    diverges: false,
    explains: ({ path, ours, theirs }) => path.endsWith('state.first_seq') && ours === 0 && theirs === 1,
  },
  {
    row: 'A repeated `Nats-Msg-Id` is acknowledged as a duplicate before',
    diverges: false,
    explains: (mismatch, evidence) => {
      const [ours, theirs] = answersToMessage(mismatch, evidence);
      return isDuplicate(ours) && errorCodeOf(theirs) === WRONG_LAST_SEQUENCE;
    },
  },
  {
    row: 'A purge forgets the `Nats-Msg-Id` of the messages that it removes',
    diverges: true,
    explains: (mismatch, evidence) =>
      answersUpTo(mismatch, evidence).some(([ours, theirs]) => isDuplicate(theirs) && !isDuplicate(ours)) &&
      done(evidence, 'purge').length > 0,
  },
  {
    row: 'A `Nats-Msg-Id` outlasts a restart, also if its message is gone, and a restore.',
    diverges: true,
    explains: (mismatch, evidence) => {
      const wasGone = (seq: unknown): boolean =>
        done(evidence, 'restart').some(
          ({ before }) => !storedMessages(evidence, before).some((each) => each.seq === seq),
        );
      return answersUpTo(mismatch, evidence).some(
        ([ours, theirs]) =>
          isDuplicate(ours) && !isDuplicate(theirs) && (wasGone(ours?.['seq']) || done(evidence, 'restore').length > 0),
      );
    },
  },
  {
    row: 'A full stream, account or server accepts a message',
    diverges: true,
    explains: (mismatch, evidence) =>
      answersUpTo(mismatch, evidence).some(([ours, theirs], at) => {
        const { step } = evidence;
        const rollsUp = step.kind === 'publish' && step.messages[at]?.headers?.['Nats-Rollup'] !== undefined;
        return rollsUp && errorCodeOf(ours) === undefined && errorCodeOf(theirs) === STORE_FAILED;
      }),
  },
  {
    row: 'A rollup removes its messages before the limits of the stream are applied.',
    diverges: true,
    explains: ({ path }, { of, step, after }) => {
      const isLimited = ['max_msgs', 'max_bytes'].some((limit) => Number(after.stream?.config[limit]) > 0);
      if (step.kind !== 'publish' || !isRollup(step) || !isLimited) return false;
      if (of === 'state') return !/last_seq|config/.test(path);
      // A later message of the same step may ask for the sequence of a message that only one side has removed.
      const rollup = step.messages.findIndex(({ headers }) => headers?.['Nats-Rollup'] !== undefined);
      return step.messages
        .slice(rollup + 1, parseInt(path) + 1)
        .some(({ headers }) => headers?.['Nats-Expected-Last-Subject-Sequence'] !== undefined);
    },
  },
  {
    row: '`Nats-Expected-Last-Msg-Id` is compared with the last id also after',
    diverges: true,
    explains: (mismatch, evidence) =>
      answersUpTo(mismatch, evidence).some(([ours, theirs]) => knowsNoLastId(theirs) && !knowsNoLastId(ours)) &&
      done(evidence, 'restart', 'restore').some(
        ({ step, before }) => step.kind === 'restore' || lacksLast(evidence, before),
      ),
  },
  {
    row: 'An update that lowers several limits applies `max_msgs_per_subject` first.',
    diverges: true,
    explains: (mismatch, evidence) => {
      const { step, before, after } = evidence;
      if (step.kind !== 'stream' || before.stream === undefined || after.stream === undefined) return false;
      const [{ state }, { config }] = [before.stream, after.stream];
      const exceeds = (limit: string, amount: unknown): boolean =>
        Number(config[limit]) > 0 && Number(amount) > Number(config[limit]);
      const counts = Object.values((state['subjects'] ?? {}) as Json);
      return (
        counts.some((count) => exceeds('max_msgs_per_subject', count)) &&
        (exceeds('max_msgs', state.messages) || exceeds('max_bytes', state['bytes'])) &&
        (isAboutContents(mismatch, evidence) || consumerAt(mismatch, evidence, /^(?!config)/) !== undefined)
      );
    },
  },
  {
    row: 'After a purge that leaves no message, `first_seq` is the next sequence.',
    diverges: true,
    explains: ({ path }, { step, after: { stream } }) =>
      step.kind === 'purge' &&
      'seq' in step.request &&
      /^stream\.state\.(first_seq|num_deleted|deleted)$/.test(path) &&
      stream?.state.messages === 0 &&
      stream.state.first_seq === stream.state.last_seq + 1,
  },
  {
    row: 'A get of the last message on `>` returns the last one that still exists.',
    diverges: false,
    explains: (_, evidence) => {
      const { step, answer, theirAnswer, before } = evidence;
      if (!('request' in step) || step.request['last_by_subj'] !== '>' || !lacksLast(evidence, before)) return false;
      const seq = storedMessages(evidence).at(-1)?.seq;
      if (step.kind === 'get') {
        const message = (answer as Json)['message'] as Json | undefined;
        return message?.['seq'] === seq && errorCodeOf(theirAnswer) === NO_MESSAGE_FOUND;
      }
      const [ours, theirs] = [answer, theirAnswer].map((replies) => String((replies as Json[])[0]?.['headers']));
      return ours!.includes(`Nats-Sequence: ${seq}\r\n`) && theirs!.startsWith('NATS/1.0 404');
    },
  },
  {
    row: 'A subject transform also applies to a published subject with a wildcard.',
    diverges: true,
    explains: (_, { step, after }) =>
      step.kind === 'publish' &&
      step.messages.some(({ subject }) => subject.endsWith('*')) &&
      after.stream?.config['subject_transform'] !== undefined,
  },
  {
    row: 'Mirrors with `mirror_direct` answer only',
    diverges: false,
    explains: (_, evidence) =>
      evidence.step.kind === 'directGet' &&
      done(evidence, 'copy').some(({ answer }) => (answer as Json)['mirror_direct'] === true),
  },
  {
    row: 'A backup is restored whole, also with messages that its limits no longer allow.',
    diverges: true,
    explains: (_, { of, step, answer, theirAnswer, before }) => {
      const isRefused =
        of === 'answer' && errorCodeOf(answer) === undefined && errorCodeOf(theirAnswer) === RESTORE_FAILED;
      return step.kind === 'restore' && isRefused && Number(before.stream?.config['max_msg_size']) > 0;
    },
  },
  {
    row: 'A filter with `>` before its end matches nothing',
    diverges: false,
    explains: (_, evidence) =>
      evidence.of === 'answer' && evidence.step.kind !== 'purge' && hasMisplacedWildcard(evidence),
  },
  {
    row: 'A filter with `>` before its end matches nothing',
    diverges: true,
    explains: (mismatch, evidence) =>
      hasMisplacedWildcard(evidence) && consumerAt(mismatch, evidence, /./) !== undefined,
  },
];

function hasMisplacedWildcard({ step }: Evidence): boolean {
  return 'request' in step && JSON.stringify(step.request).includes('.>.');
}

/** True if the message with the stream's last sequence is gone in `state`. */
function lacksLast(evidence: Evidence, state: State): boolean {
  return storedMessages(evidence, state).at(-1)?.seq !== state.stream?.state.last_seq;
}

function knowsNoLastId(answer: Json | undefined): boolean {
  return (answer?.['error'] as Json | undefined)?.['description'] === 'wrong last msg ID: ';
}

function isDuplicate(answer: Json | undefined): boolean {
  return answer?.['duplicate'] === true;
}

/** Both answers to each message of the step up to that of the mismatch: one that differs shifts all later sequences. */
function answersUpTo({ path }: Mismatch, evidence: Evidence): (Json | undefined)[][] {
  return Array.from({ length: parseInt(path) + 1 }, (_, at) => answersToMessage({ path: String(at) }, evidence));
}
