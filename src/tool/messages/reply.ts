/** The command `reply`, which answers requests. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Msg } from '@nats-io/transport-node';
import { command } from '../command.ts';
import { onInterruption, type Context } from '../context.ts';
import { ExternalCommand } from '../external-command.ts';
import { UsageError } from '../failure.ts';
import { asText, harmlessLine, printMessage } from '../output/index.ts';
import {
  argument,
  duration,
  flag,
  count,
  optional,
  pairs,
  text,
  toggle,
  withDefault,
  subjectArgument,
} from '../parameters/index.ts';
import { fillBody, fillHeaders, templatesOf, type BodySource } from './body.ts';
import { stopAfter } from './stop-after.ts';
import { TEMPLATE_HELP } from './template.ts';

const QUEUE = 'millrace-reply';

export const REPLY = command({
  summary: 'Answer requests',
  details: `Without BODY and --command, each answer is the request itself. Runs until Ctrl-C unless --count is given.

The program of --command gets the request on stdin, its subject in $NATS_REQUEST_SUBJECT and, if it is a short text, its
content in $NATS_REQUEST_BODY. In the command, {{1}} is the second token of the subject and {{Request}} the content. What
the program prints is the answer. If it fails, the request stays unanswered.

${TEMPLATE_HELP}`,
  parameters: {
    subject: subjectArgument('SUBJECT', 'Subject to answer on'),
    body: optional(argument('BODY', 'Content of the answers')),
    echo: flag('Answer with the request itself'),
    command: text('Answer with what this program prints', { placeholder: 'COMMAND' }),
    header: pairs('Header of the answers', ':', { short: 'H' }),
    queue: withDefault(
      text('Share the requests with other subscribers of this queue group', { short: 'q', placeholder: 'GROUP' }),
      QUEUE,
    ),
    count: count('Stop after this many requests', { short: 'n' }),
    sleep: duration('How long to wait before each answer'),
    templates: toggle('Replace placeholders in double braces (default: on)'),
    quiet: flag('Do not print the requests'),
  },
  examples: [
    'reply help.me "I am, {{Time}}"',
    'reply "echo.>" --echo',
    'reply help.me "answer {{Count}} to {{Request}}" --count 3',
    'reply time.now --command "date --utc"',
  ],
  run: async (input, context) => {
    if ([input.echo, input.body !== undefined, input.command !== undefined].filter(Boolean).length > 1)
      throw new UsageError('BODY, --echo and --command exclude each other');
    const source = {
      subject: '',
      body: input.body ?? '',
      headers: input.header ?? [],
      templates: templatesOf(input.templates),
    };
    const contentOf = answerer(input, source, context);
    const { output } = context;
    if (input.count === undefined) output.whenClosed = 'end';
    const signal = context.untilInterrupted();
    const connection = await context.connect({ reconnects: true });
    const subscription = connection.subscribe(input.subject, { queue: input.queue });
    await connection.flush();
    context.note(`Answering on ${input.subject}`);
    const stop = (): void => {
      subscription.unsubscribe();
    };
    onInterruption(signal, stop);
    const quota = stopAfter(input.count, stop);
    for await (const request of subscription) {
      const count = quota.take();
      if (count === undefined) break;
      const { subject, reply, headers, data } = request;
      if (!input.quiet) await printMessage(output, { subject, reply, headers, data }, 'full', count);
      if (input.sleep !== undefined) await delay(input.sleep);
      const content = await contentOf(request, count);
      if (content === undefined) continue;
      const answerHeaders = await fillHeaders(source, { count, request: request.string() });
      request.respond(content, { ...(answerHeaders !== undefined && { headers: answerHeaders }) });
    }
    // After Ctrl-C the server may be gone.
    if (!signal.aborted) await connection.flush();
  },
});

interface AnswerInput {
  readonly body: string | undefined;
  readonly command: string | undefined;
}

/** Makes the content of answers. Undefined: the request stays unanswered. */
type Answerer = (request: Msg, count: number) => Promise<string | Uint8Array | undefined>;

/** @throws {UsageError} when --command can't be understood. */
function answerer({ body, command: line }: AnswerInput, source: BodySource, context: Context): Answerer {
  if (line !== undefined) {
    const program = new ExternalCommand(line, 'Request|\\d+');
    return (request) => programAnswer(program, request, context);
  }
  if (body === undefined) return ({ data }) => Promise.resolve(data);
  return (request, count) => Promise.resolve(fillBody(source, { count, request: request.string() }));
}

async function programAnswer(program: ExternalCommand, request: Msg, context: Context): Promise<Buffer | undefined> {
  const { subject, data } = request;
  const tokens = subject.split('.');
  const { output, failure } = await program.run({
    input: data,
    valueOf: (name) => (name === 'Request' ? request.string() : (tokens[Number(name)] ?? '')),
    environment: requestEnvironment(subject, data),
  });
  if (failure === undefined) return output;
  context.note(harmlessLine(`No answer to a request on ${subject}: ${failure}`));
  return undefined;
}

/** Systems allow no zero bytes in a variable, and at most 128 KiB. */
const LONGEST_VARIABLE = 100_000;

function requestEnvironment(subject: string, data: Uint8Array): Readonly<Record<string, string>> {
  const content = data.length <= LONGEST_VARIABLE ? asText(data) : undefined;
  return {
    NATS_REQUEST_SUBJECT: subject,
    ...(content !== undefined && !content.includes('\0') && { NATS_REQUEST_BODY: content }),
  };
}
