/** Compares two subjects that may have wildcards. It needs nothing of Node.js, so the console's page can import it. */

/** True if some literal subject matches both. */
export function subjectsCollide(a: string, b: string): boolean {
  if (a === b) return true;
  let atA = 0;
  let atB = 0;
  while (atA <= a.length && atB <= b.length) {
    const endA = tokenEnd(a, atA);
    const endB = tokenEnd(b, atB);
    const one = endA - atA === 1 ? a[atA] : '';
    const other = endB - atB === 1 ? b[atB] : '';
    if (one === '>' || other === '>') return true;
    if (one !== '*' && other !== '*') {
      if (endA - atA !== endB - atB) return false;
      for (let i = endA - atA - 1; i >= 0; i--) if (a.charCodeAt(atA + i) !== b.charCodeAt(atB + i)) return false;
    }
    atA = endA + 1;
    atB = endB + 1;
  }
  return atA > a.length && atB > b.length;
}

function tokenEnd(subject: string, start: number): number {
  const dot = subject.indexOf('.', start);
  return dot < 0 ? subject.length : dot;
}

/** True if `filter` matches everything that `subject`, possibly with wildcards, matches. */
export function isSubjectSubset(subject: string, filter: string): boolean {
  const narrow = subject.split('.');
  const wide = filter.split('.');
  for (let index = 0; ; index++) {
    const token = narrow[index];
    const allowed = wide[index];
    if (token === undefined || allowed === undefined) return token === allowed;
    if (allowed === '>') return true;
    if (token === '>' || (allowed !== '*' && token !== allowed)) return false;
  }
}
