/** Runs a command line: finds the command, parses its options, executes it, and returns the exit code. */
import type { Command, CommandGroup } from './command.ts';
import { ALIASES, COMMANDS } from './commands.ts';
import { COMMON_OPTIONS, type CommonOptions } from './connection/index.ts';
import { Context, type ProcessIo } from './context.ts';
import { AdvisedError, describe, UsageError } from './failure.ts';
import { commandHelp, groupHelp, overview, PROGRAM } from './help.ts';
import { forTerminal, OutputClosed, styleFor } from './output/index.ts';
import { flag, toggle } from './parameters/index.ts';
import { countOptionWords, isHelp, parse } from './parse.ts';
import { didYouMean } from './suggestion.ts';
import { CLEANING_UP_MS } from './time-limits.ts';

const SUCCESS = 0;
const FAILURE = 1;
const USAGE = 2;
/** Exit code that shells use for a command ended by Ctrl-C. */
const INTERRUPTED = 130;

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

/** `words` are the arguments without the program's name. Never throws: errors are printed to stderr. */
export async function runTool(words: readonly string[], io: ProcessIo): Promise<number> {
  const path: string[] = [];
  try {
    return await dispatch(words, path, io);
  } catch (error) {
    const isUsage = error instanceof UsageError;
    io.stderr.write(forTerminal(`${PROGRAM}: ${describe(error)}\n`));
    if (error instanceof AdvisedError) io.stderr.write(forTerminal(`${error.advice}\n`));
    if (isUsage) io.stderr.write(`Try: ${['millrace help', ...path].join(' ')}\n`);
    return isUsage ? USAGE : FAILURE;
  }
}

/** Appends the names of the commands found to `path`, for the hint after an error. */
async function dispatch(words: readonly string[], path: string[], io: ProcessIo): Promise<number> {
  const { stdout, env } = io;
  const style = styleFor(stdout.isTTY, env);
  const print = (text: string): boolean => stdout.write(forTerminal(text));
  // Users may put options of every command before the command.
  const early = words.slice(0, countOptionWords(COMMON_OPTIONS, words));
  const wantsHelp = words[early.length] === 'help';
  const rest = words.slice(early.length + (wantsHelp ? 1 : 0));
  if (rest.length === 0) {
    print(
      overview(
        Object.entries(COMMANDS).map(([name, { summary }]) => ({ name, summary })),
        style,
      ),
    );
    return SUCCESS;
  }
  let found = await find(rest, path);
  const next = rest[path.length];
  if (found.kind === 'group' && found.alone !== undefined && !wantsHelp && !asksForHelp(next ?? '')) {
    // An unknown command name must still be an error.
    if (next === undefined || next.startsWith('-')) found = found.alone;
  }
  if (found.kind === 'group') {
    if (next !== undefined && !asksForHelp(next)) {
      const hint = next.startsWith('-')
        ? '; options come after the command'
        : didYouMean(next, Object.keys(found.commands));
      throw new UsageError(`unknown command "${[...path, next].join(' ')}"${hint}`);
    }
    print(groupHelp(found, path, style));
    return next !== undefined || wantsHelp ? SUCCESS : USAGE;
  }
  const parsed = wantsHelp
    ? HELP
    : parse({ ...NATS_TOOL_OPTIONS, ...found.parameters, ...COMMON_OPTIONS }, [...early, ...rest.slice(path.length)]);
  if (parsed.kind === 'help') {
    print(commandHelp(found, path, style));
    return SUCCESS;
  }
  return execute(found, parsed.values, io);
}

const HELP = { kind: 'help' } as const;

/** Options that users of the `nats` tool have in their scripts. Commands that have no use for them ignore them. */
const NATS_TOOL_OPTIONS = {
  force: flag('Skip the confirmation', { short: 'f' }),
  select: toggle('Choose from a list what is not given'),
} as const;

function asksForHelp(word: string): boolean {
  return isHelp(word) || word === 'help';
}

/** Follows the words through the groups to a command, or to the last group found. */
async function find(words: readonly string[], path: string[]): Promise<Command | CommandGroup> {
  const first = words[0]!;
  const name = ALIASES[first] ?? first;
  const entry = Object.hasOwn(COMMANDS, name) ? COMMANDS[name] : undefined;
  if (entry === undefined)
    throw new UsageError(`unknown command "${first}"${didYouMean(first, Object.keys(COMMANDS))}`);
  path.push(name);
  let found = await entry.load();
  while (found.kind === 'group') {
    const word = words[path.length] ?? '';
    const next = found.aliases[word] ?? word;
    if (!Object.hasOwn(found.commands, next)) break;
    path.push(next);
    found = found.commands[next]!;
  }
  return found;
}

async function execute(command: Command, values: Readonly<Record<string, unknown>>, io: ProcessIo): Promise<number> {
  // `values` also has the common options: both were parsed together.
  const context = new Context(values as CommonOptions, io);
  const signals = new Signals(context);
  try {
    await Promise.race([command.execute(values, context), signals.brokenOff]);
  } catch (error) {
    if (context.brokenOff) return INTERRUPTED;
    if (error instanceof OutputClosed && !error.isFailure) return context.complained ? FAILURE : SUCCESS;
    const { withAdvice } = await import('./advice/index.ts');
    throw await withAdvice(error, values, context);
  } finally {
    signals.close();
    if (!context.brokenOff) await context.close();
  }
  if (context.brokenOff) return INTERRUPTED;
  return context.exitCode ?? (context.complained ? FAILURE : SUCCESS);
}

/** Handles the first Ctrl-C while a command runs. The second one ends the process at once. */
class Signals {
  /** Resolves a short time after an interruption, which the command can use to clean up. */
  readonly brokenOff: Promise<void>;
  readonly #interrupt: () => void;

  constructor(context: Context) {
    const { promise, resolve }: PromiseWithResolvers<void> = Promise.withResolvers();
    this.brokenOff = promise;
    this.#interrupt = (): void => {
      this.close();
      context.interrupt();
      if (context.brokenOff) setTimeout(resolve, CLEANING_UP_MS);
    };
    for (const signal of SIGNALS) process.on(signal, this.#interrupt);
  }

  close(): void {
    for (const signal of SIGNALS) process.off(signal, this.#interrupt);
  }
}
