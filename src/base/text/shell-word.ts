/** Quotes a word of a command that a message shows, so that the operator can paste it into a shell. */
export function shellWord(word: string): string {
  return /^[\w./:+=-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
