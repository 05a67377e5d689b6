/** Names of files in a store's directory, shared by the server and by the launcher that starts servers for tests. */

/** The server keeps its data in this folder of `store_dir`. */
export const STORE_FOLDER = 'jetstream';
/**
 * Exists without the identity file while a new store is being created. Its other files then contain no promises yet.
 * The server refuses any other folder that has files but no identity.
 */
export const UNFINISHED_FILE = 'identity.json.new';
/** Takes up space that the server frees when the disk is full. */
export const RESERVE_FILE = 'reserve';
export const MAX_RESERVE_BYTES = 64 * 1024 * 1024;
