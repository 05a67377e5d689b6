/** The version of the reference server that this one is compatible with, and a comparison of such versions. */

/** Clients enable features depending on this version. */
export const COMPATIBLE_VERSION = '2.15.1';

/** True if `version` is older than `least`, or missing. */
export function isOlderVersion(version: string, least: string): boolean {
  const [own, other] = [version, least].map((text) => /^v?(\d+)\.(\d+)\.(\d+)/.exec(text)?.slice(1).map(Number));
  if (own === undefined || other === undefined) return own === undefined;
  const at = own.findIndex((part, i) => part !== other[i]);
  return at >= 0 && own[at]! < other[at]!;
}
