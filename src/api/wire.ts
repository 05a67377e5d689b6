/** Formats two kinds of values for the API's JSON: binary data as base64, and a node's name as its short peer id. */
import { Cache } from '../base/collections/cache.ts';
import { shortHash } from '../base/text/short-hash.ts';

const MAX_PEER_IDS = 256;
/** Every answer about a stream or consumer names its replicas, so their hashes are cached. */
const peerIds = new Cache<string, string>(MAX_PEER_IDS);

/** Returns undefined for empty data, so that the JSON leaves the field out. */
export function base64(data: Buffer): string | undefined {
  return data.length === 0 ? undefined : data.toString('base64');
}

/** The short name of a server in `cluster.replicas[].peer`: eight characters from the hash of its name. */
export function peerId(serverName: string): string {
  return peerIds.get(serverName) ?? peerIds.set(serverName, shortHash(serverName));
}
