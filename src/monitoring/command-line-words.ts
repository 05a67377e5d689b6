/** Removes the secrets from the server's command line, so that monitoring can show it. */
import { WITHHELD, withoutLogins } from '../base/text/withheld.ts';

const SECRET_FLAG = /^(--?(?:pass|auth))(=|$)/;
const FLAG_WITH_URLS = /^(--?(?:cluster|cluster_listen|routes))(=|$)/;

export function withoutSecrets(words: readonly string[]): string[] {
  return words.map((word, at) => {
    const before = words[at - 1] ?? '';
    const isValueOf = (flag: RegExp): boolean => flag.exec(before)?.[2] === '';
    if (isValueOf(SECRET_FLAG)) return WITHHELD;
    if (isValueOf(FLAG_WITH_URLS)) return withoutLogins(word);
    const [, secretFlag, equals] = SECRET_FLAG.exec(word) ?? [];
    if (equals === '=') return `${secretFlag!}=${WITHHELD}`;
    const [urlFlag] = FLAG_WITH_URLS.exec(word) ?? [];
    return urlFlag === undefined ? word : urlFlag + withoutLogins(word.slice(urlFlag.length));
  });
}
