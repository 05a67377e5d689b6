/** Answers `--help` for the scripts of package.json. The opening comment of each explains its options. */
import { readFileSync } from 'node:fs';

export function asksForHelp(words: readonly string[] = process.argv.slice(2)): boolean {
  return words.includes('--help') || words.includes('-h');
}

/** Returns the opening comment of a source file, as plain text. */
export function usageOf(file: string): string {
  const [, comment = ''] = /^\/\*\*([^]*?)\*\//.exec(readFileSync(file, 'utf8')) ?? [];
  return comment.replaceAll(/^ \* ?/gm, '').trim();
}

/** If the command line asks for help, prints the script's opening comment and ends the process. */
export function exitWithUsageIfAsked(script: string): void {
  if (!asksForHelp()) return;
  console.log(usageOf(script));
  process.exit(0);
}
