/**
 * Gives a code to a refusal of version 0.11.0 or 0.10.0, which sends only a text. No other code reads a peer's wording,
 * and this file goes when 0.11.0 is no longer a peer. Until then, our own refusals must keep these words too.
 */
import { LinkFailure } from '../link-failures.ts';
import { TOO_OLD } from './versions.ts';

const LEFT_BEHIND = /^the cluster (\S+) was founded anew without this node$/;
const CODES = [
  [/^this node belongs to another cluster$/, 'anotherCluster'],
  [/^this node belongs to another cluster, which grew/, 'invitation'],
  [/is too old for this cluster/, 'tooOld'],
  [/certificate (is|has|lacks) |cluster\.name|not its cluster port|advertise/, 'misconfigured'],
] as const;

export function uncodedFailure(text: string): LinkFailure {
  const clusterId = LEFT_BEHIND.exec(text)?.[1];
  if (clusterId !== undefined) return new LinkFailure(text, { code: 'leftBehind', clusterId });
  if (/protocol \d+ is not spoken here$/.test(text)) {
    return new LinkFailure(`it runs a version before 0.11.0, ${TOO_OLD}`, { code: 'tooOld' });
  }
  // See transport/link-login.ts.
  if (text.endsWith('password is wrong')) {
    const other = 'it runs 0.11.0 and has not called this node yet: if this lasts, add this node to its routes';
    return new LinkFailure(`${text}, or ${other}`, { code: 'misconfigured', awaitsCall: true });
  }
  return new LinkFailure(text, { code: CODES.find(([pattern]) => pattern.test(text))?.[1] });
}

export function isUncodedClaim(reason: string): boolean {
  return reason === 'another rescue is running';
}
