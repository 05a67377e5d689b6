/** Hides secrets and users' data in monitoring documents and logs, by showing a placeholder instead. */

export const WITHHELD = '[REDACTED]';

/** Returns a URL, or several with commas between them, without user names and passwords. The URLs need not be valid. */
export function withoutLogins(urls: string): string {
  // A password may hold commas and slashes, so a URL ends only where the next scheme begins.
  return urls
    .split(/(?<=,\s*)(?=[a-z-]+:\/\/)/)
    .map((url) => url.replace(/^([^/@]*\/\/)?.*@/s, `$1${WITHHELD}@`))
    .join('');
}

/** Returns the text without the seeds of nkeys, which users sometimes give where a public key belongs. */
export function withoutSeeds(text: string): string {
  return text.replace(/S[A-Z2-7]{57}/g, WITHHELD);
}
