import crypto from 'node:crypto';
import { type Identity } from '../file-header';
import { DIGEST_BYTES, SECTOR_BYTES } from './snapshot-file';
import { type CapturedState, snapshotSections } from './snapshot-sections';

export interface SnapshotDownload {
  /** Total size of all chunks. */
  readonly bytes: number;
  /** A snapshot file, zero padding to a multiple of 512 bytes, and the SHA-256 digest of both. */
  readonly chunks: Iterable<Buffer>;
  /** Must always be called: compaction is paused until then. */
  close(): void;
}

/** @param release called when the captured state is no longer needed */
export async function downloadSnapshot(
  identity: Identity,
  captured: CapturedState,
  release: () => void,
): Promise<SnapshotDownload> {
  let bytes = 0;
  try {
    for (const section of snapshotSections(identity, captured)) {
      bytes += section.length;
      await new Promise((resolve) => setImmediate(resolve));
    }
  } catch (error) {
    release();
    throw error;
  }
  const padding = (SECTOR_BYTES - (bytes % SECTOR_BYTES)) % SECTOR_BYTES;
  const digest = crypto.createHash('sha256');
  function* chunks(): Generator<Buffer> {
    for (const section of snapshotSections(identity, captured)) {
      digest.update(section);
      yield Buffer.from(section);
    }
    const zeros = Buffer.alloc(padding);
    digest.update(zeros);
    if (padding > 0) yield zeros;
    yield digest.digest();
  }
  let isOpen = true;
  const close = (): void => {
    if (isOpen) release();
    isOpen = false;
  };
  return { bytes: bytes + padding + DIGEST_BYTES, chunks: chunks(), close };
}
