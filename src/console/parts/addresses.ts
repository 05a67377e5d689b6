/**
 * Builds the addresses of the console's pages. Names are unique only within an account, so an address includes the
 * account.
 */

/**
 * The creation times that tell streams or consumers of the same name apart. They go with each request, once the page
 * knows them (identity.ts).
 */
export type Identity = Partial<Record<'created' | 'consumerCreated', string>>;
export type StreamName = Readonly<Record<'account' | 'stream', string>> & Identity;
export type ConsumerName = Readonly<Record<'account' | 'stream' | 'consumer', string>> & Identity;
export type BucketName = Readonly<Record<'account' | 'bucket', string>> & Identity;

export function address(section: string, ...parts: readonly (string | number)[]): string {
  return `#/${[section, ...parts.map((part) => encodeURIComponent(part))].join('/')}`;
}

export function streamAddress({ account, stream }: StreamName): string {
  return address('streams', account, stream);
}

export function consumerAddress({ account, stream, consumer }: ConsumerName): string {
  return address('consumers', account, stream, consumer);
}

/** With `seq` the list begins at that message, and shows it opened. */
export function messagesAddress({ account, stream }: StreamName, ...seq: [number] | []): string {
  return address('messages', account, stream, ...seq);
}
