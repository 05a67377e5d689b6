/** The command `server check message`, which checks the age and content of the last message of a subject. */
import { UsageError } from '../../failure.ts';
import { duration, flag, nameArgument, nonEmpty, optional, text, withDefault } from '../../parameters/index.ts';
import type { MessageGetAnswer } from '../../streams/stored-message.ts';
import { formatAge } from '../../units.ts';
import { checkCommand } from './check-command.ts';
import { chosenName } from './chosen-name.ts';

export const MESSAGE = checkCommand({
  check: 'message',
  summary: 'Check the age and the content of the last message of a subject',
  parameters: {
    name: optional(nameArgument('STREAM', 'Stream of the message')),
    stream: text('The same', { placeholder: 'STREAM' }),
    subject: withDefault(text('Subject of the message', { placeholder: 'SUBJECT' }), '>'),
    ageWarn: duration('Warning if it is older than this'),
    ageCritical: duration('Critical if it is older than this'),
    content: nonEmpty(text('Critical unless this regular expression matches its content', { placeholder: 'PATTERN' })),
    bodyTimestamp: flag('Read its time from the content, as seconds since 1970'),
  },
  examples: ['server check message ORDERS --subject orders.heartbeat --age-critical 5m'],
  item: (input) => chosenName(input.name, input.stream, 'STREAM'),
  look: async (input, findings, context) => {
    const pattern = readPattern(input.content);
    const api = await context.api();
    const body = { last_by_subj: input.subject };
    const { message } = await api.request<MessageGetAnswer>(`STREAM.MSG.GET.${findings.item}`, body);
    const content = Buffer.from(message.data ?? '', 'base64').toString();
    const storedMs = input.bodyTimestamp ? Number(content) * 1000 : Date.parse(message.time);
    if (Number.isNaN(storedMs)) findings.criticals.push('its content is not a time');
    else {
      const ageMs = Math.max(0, Date.now() - storedMs);
      const seconds = (bound: number | undefined): number | undefined =>
        bound === undefined ? undefined : bound / 1000;
      const bounds = { warning: seconds(input.ageWarn), critical: seconds(input.ageCritical) };
      findings.atMost(
        { name: 'age', help: 'Age of the message in seconds', value: ageMs / 1000, unit: 's', ...bounds },
        () => `${message.subject} is ${formatAge(ageMs)} old`,
      );
    }
    findings.measures.push({ name: 'size', help: 'Size of its content', value: content.length, unit: 'B' });
    if (pattern === undefined) return;
    (pattern.test(content) ? findings.oks : findings.criticals).push(
      pattern.test(content) ? 'its content matches' : 'its content does not match',
    );
  },
});

function readPattern(source: string | undefined): RegExp | undefined {
  if (source === undefined) return undefined;
  try {
    return new RegExp(source);
  } catch (error) {
    throw new UsageError(`--content: "${source}" is not a regular expression`, { cause: error });
  }
}
