/** Rules that streams and consumers have in common: valid names, and metadata. */

/** Longest name in UTF-8 bytes. */
export const MAX_NAME_BYTES = 255;
/** Longest description in UTF-8 bytes. */
export const MAX_DESCRIPTION_BYTES = 4096;
/** Total size of the keys and values in an asset's metadata, in UTF-8 bytes. */
export const MAX_METADATA_BYTES = 128 * 1024;

// Metadata that the server sets: the API level that an asset needs, and the server that answered.
const REQUIRED_LEVEL_KEY = '_nats.req.level';
export const SERVER_VERSION_KEY = '_nats.ver';
export const SERVER_LEVEL_KEY = '_nats.level';
const SERVER_METADATA_KEYS: ReadonlySet<string> = new Set([REQUIRED_LEVEL_KEY, SERVER_VERSION_KEY, SERVER_LEVEL_KEY]);

/**
 * A name becomes a subject token, and a file name in some servers. So it can't be empty, or contain separators or white
 * space.
 */
export function isAssetName(name: string): boolean {
  return name !== '' && !/[ \t\r\n\f.*>\\/]/.test(name);
}

export function metadataBytes(metadata: Readonly<Record<string, string>>): number {
  let bytes = 0;
  for (const [key, value] of Object.entries(metadata)) bytes += Buffer.byteLength(key) + Buffer.byteLength(value);
  return bytes;
}

/** Metadata without the parts that servers add, for comparing two configurations. */
export function ownMetadata(metadata: Readonly<Record<string, string>>): [key: string, value: string][] {
  return Object.entries(metadata)
    .filter(([key]) => !SERVER_METADATA_KEYS.has(key))
    .sort(([a], [b]) => (a < b ? -1 : 1));
}

/** Metadata to store: the client's own, and the API level that the configuration needs. */
export function storedMetadata(metadata: Readonly<Record<string, string>>, level: number): Record<string, string> {
  return Object.fromEntries([...ownMetadata(metadata), [REQUIRED_LEVEL_KEY, String(level)]]);
}

interface AssetConfig {
  readonly metadata: Readonly<Record<string, string>>;
}

/** Compares what users configure. The order of fields, and metadata added by servers, don't count. */
export function sameConfig<C extends AssetConfig>(a: C, b: C): boolean {
  return canonicalForm(a) === canonicalForm(b);
}

function canonicalForm(config: AssetConfig): string {
  const fields = Object.entries<unknown>({ ...config, metadata: ownMetadata(config.metadata) });
  return JSON.stringify(fields.filter(([, value]) => value !== undefined).sort(([a], [b]) => (a < b ? -1 : 1)));
}
