/**
 * Public interface of archive/: the format in which streams are backed up and restored, version 2 of the reference
 * server's archives.
 */
export { ArchiveError } from './archive-error.ts';
export { ArchiveReader, type ArchivedMessage } from './archive-reader.ts';
export { ArchiveWriter, type WrittenMessage } from './archive-writer.ts';
export { CONTENT_HEADER, type CutDocument } from './cut.ts';
export { loadCompress, S2Decoder, S2Encoder, s2Identifier } from './s2-frames.ts';
export { FileStoreWriter } from './file-store-writer.ts';
