/** Owns converting names and binary data to the form that the API's JSON uses. */
import { shortHash } from '../base/short-hash.ts';

/** Returns undefined for empty data, so that the JSON leaves the member out. */
export function base64(data: Buffer): string | undefined {
  return data.length === 0 ? undefined : data.toString('base64');
}

/** The short name of a server in `cluster.replicas[].peer`: eight characters from the hash of its name. */
export function peerId(serverName: string): string {
  return shortHash(serverName);
}
