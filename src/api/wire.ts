/** Owns converting names and binary data to the form that the API's JSON uses. */
import { shortHash } from '../base/short-hash.ts';

/** Every answer about a stream or consumer names its replicas, so their hashes are cached. */
const peerIds = new Map<string, string>();
const MAX_PEER_IDS = 256;

/** Returns undefined for empty data, so that the JSON leaves the member out. */
export function base64(data: Buffer): string | undefined {
  return data.length === 0 ? undefined : data.toString('base64');
}

/** The short name of a server in `cluster.replicas[].peer`: eight characters from the hash of its name. */
export function peerId(serverName: string): string {
  const known = peerIds.get(serverName);
  if (known !== undefined) return known;
  const id = shortHash(serverName);
  if (peerIds.size >= MAX_PEER_IDS) peerIds.clear();
  peerIds.set(serverName, id);
  return id;
}
