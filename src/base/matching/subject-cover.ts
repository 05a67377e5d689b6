/**
 * Owns the question whether several patterns together match everything that a subject with wildcards matches. No single
 * pattern has to: `a.*` and `a.*.>` together cover `a.>`.
 */

export class SubjectCover {
  readonly #patterns: readonly (readonly string[])[];

  constructor(patterns: readonly string[]) {
    this.#patterns = patterns.map((pattern) => pattern.split('.'));
  }

  covers(subject: string): boolean {
    const tokens = subject.split('.');
    const last = tokens.length - 1;
    let left = this.#patterns;
    for (const [position, token] of tokens.entries()) {
      if (left.some((pattern) => isRest(pattern, position))) return true;
      if (token === '>' && position === last) return coversRest(left, position);
      left = left.filter((pattern) => takes(pattern, position, token));
    }
    return left.some((pattern) => pattern.length === tokens.length);
  }
}

/** True if the patterns match every subject that continues with one or more tokens after position `from`. */
function coversRest(patterns: readonly (readonly string[])[], from: number): boolean {
  let left = patterns;
  for (let position = from; ; position++) {
    if (left.some((pattern) => isRest(pattern, position))) return true;
    left = left.filter((pattern) => takes(pattern, position, '*'));
    if (!left.some((pattern) => pattern.length === position + 1)) return false;
  }
}

function isRest(pattern: readonly string[], position: number): boolean {
  return pattern[position] === '>' && position === pattern.length - 1;
}

/**
 * True if the pattern's token covers `token`. A wildcard also stands for tokens that no pattern names, so only another
 * wildcard covers it.
 */
function takes(pattern: readonly string[], position: number, token: string): boolean {
  const own = pattern[position];
  return own === '*' || (own === token && token !== '*');
}
