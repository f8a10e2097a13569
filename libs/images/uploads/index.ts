/** Stores and transfers the blobs of uploaded images (ADR 57). */
export { machinePlatform, type Platform, rankPlatform } from '../src/registry/platform';
export { BlobFolder, readCopiesReport } from './src/blob-folder';
export { openImage } from './src/open-image';
export { type SendOptions, sendArchive, sendRootFilesystem, type SentImage } from './src/send-images';
export { type UploadRequest, type UploadResponse, UploadsClient } from './src/uploads-client';
