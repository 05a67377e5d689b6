/** Defines how many of a group's voters are a majority. */

export function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

export function isMajority<T>(voters: readonly T[], counts: (voter: T) => boolean): boolean {
  return voters.filter(counts).length >= majorityOf(voters.length);
}

/** True if at least half of the voters count, so that every majority includes one of them. */
export function overlapsEveryMajority<T>(voters: readonly T[], counts: (voter: T) => boolean): boolean {
  return 2 * voters.filter(counts).length >= Math.max(1, voters.length);
}
