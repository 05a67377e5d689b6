/**
 * The interface through which the server uses files. A node reaches its store only through a `FileSystem`, so that the
 * simulator can give it a disk that is slow, runs full or loses power. Failures are errors with the `code` of the
 * operating system.
 */

/**
 * - `read`: an existing file, for reading.
 * - `write`: an existing file, for writing.
 * - `writeSynced`: like `write`, and each write is durable when it ends. Only if `FileSystem.writesCanSync`.
 * - `create`: a new file that only its owner may use, for reading and writing. Fails if the name is taken.
 * - `replace`: a new or emptied file, for writing.
 */
export type OpenMode = 'read' | 'write' | 'writeSynced' | 'create' | 'replace';

export interface OpenFile {
  /** Resolves with the number of bytes written, which is too small if the disk has run full. */
  write(buffers: readonly Buffer[], offset: number): Promise<number>;
  /** Like `write`, but synchronous. */
  writeNow(buffers: readonly Buffer[], offset: number): number;
  /** Reads into `buffer`, and resolves with the number of bytes read: 0 at the end of the file. */
  read(buffer: Buffer, offset: number): Promise<number>;
  /** Makes the content and the length durable. */
  syncData(): Promise<void>;
  /** Like `syncData`, and includes all other facts about the file. */
  sync(): Promise<void>;
  /** @throws if the file system was shut down. It needs no access to a local disk. */
  checkMounted(): void;
  truncate(bytes: number): Promise<void>;
  close(): Promise<void>;
}

/** Size of a volume, and its free space. */
export interface VolumeSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

export interface FileSystem {
  readonly writesCanSync: boolean;
  /** Waits while the process has too many open files. */
  open(path: string, mode: OpenMode): Promise<OpenFile>;
  readFile(path: string): Promise<Buffer>;
  /** Reads from the disk itself, past the system's cache if possible. The result is shorter at the end of the file. */
  readUncached(path: string, offset: number, bytes: number): Promise<Buffer>;
  /** Creates an empty file synchronously, for a process that is about to exit. */
  touchNow(path: string): void;
  /** The names in a directory. */
  list(directory: string): Promise<string[]>;
  stat(path: string): Promise<{ readonly size: number; isFile(): boolean }>;
  /** Also creates missing parents. The directory may exist. */
  makeDirectory(path: string): Promise<void>;
  /** Removes a file, or a directory with its content. The path need not exist. */
  remove(path: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** Gives a file a second name. */
  link(from: string, to: string): Promise<void>;
  /** Makes created, renamed and removed names in this directory durable. */
  syncDirectory(path: string): Promise<void>;
  /** Undefined if the system doesn't report it. */
  spaceOf(directory: string): Promise<VolumeSpace | undefined>;
}
