/** Turns a report into a command of `server report`, which prints it once, or of `server watch`, which repeats it. */
import { command, type Command } from '../../command.ts';
import type { Context } from '../../context.ts';
import { ToolError } from '../../failure.ts';
import { nonEmpty, text, type Input, type Parameters } from '../../parameters/index.ts';
import { watch, WATCHING } from '../../watching.ts';
import type { AnsweringServer } from '../all-servers.ts';

const SYSTEM_ACCOUNT = 'Needs a user of the system account.';

export const FILTERS = {
  host: nonEmpty(text('Only the server of this name', { placeholder: 'NAME', also: ['server-name'] })),
  cluster: nonEmpty(text('Only servers of this cluster', { placeholder: 'NAME' })),
} as const;

export type Filters = Input<typeof FILTERS>;

export function isMeant({ host, cluster }: Filters): (answer: { readonly server: AnsweringServer }) => boolean {
  return ({ server }) =>
    (host === undefined || server.name === host) && (cluster === undefined || server.cluster === cluster);
}

interface Shown {
  readonly document: unknown;
  readonly text: string;
  /** Makes `server report` fail with this text, after it has printed the report. */
  readonly failure?: string | undefined;
}

/** A report. `prepare` returns a function that makes one page, and can keep state between pages. */
export interface Report<P extends Parameters> {
  readonly name: string;
  readonly summary: string;
  readonly parameters: P;
  readonly prepare: (input: Input<P>, context: Context) => () => Promise<Shown>;
}

export function once<P extends Parameters>({ name, summary, parameters, prepare }: Report<P>): Command {
  return command({
    summary,
    details: SYSTEM_ACCOUNT,
    parameters,
    examples: [`server report ${name} --user admin --password secret`],
    run: async (input, context) => {
      const shown = await prepare(input, context)();
      await context.output.document(shown.document, () => shown.text);
      if (shown.failure !== undefined) throw new ToolError(shown.failure);
    },
  });
}

export function repeatedly<P extends Parameters>({ name, summary, parameters, prepare }: Report<P>): Command {
  return command({
    summary: `${summary}, live`,
    details: `Runs until Ctrl-C unless --count is given. ${SYSTEM_ACCOUNT}`,
    parameters: { ...parameters, ...WATCHING },
    examples: [`server watch ${name} --user admin --password secret`],
    run: async (values, context) => {
      const input = values as Input<P> & Input<typeof WATCHING>;
      const look = prepare(input, context);
      await watch(input, context, async () => {
        const { document, text } = await look();
        return context.output.json ? `${JSON.stringify(document)}\n` : text;
      });
    },
  });
}
