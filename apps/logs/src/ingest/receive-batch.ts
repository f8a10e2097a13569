import { promisify } from 'node:util';
import { inflateRaw } from 'node:zlib';
import { type LogBatch, type LogSource, maximumBatchBytes } from '#bus/log-batches';
import { type ReceivedBatch } from './log-writer';

const decompress = promisify(inflateRaw);
const longestName = 512;

/** Checks and decompresses what a node has sent. Undefined if it is invalid. */
export async function receiveBatch(node: string, value: unknown): Promise<ReceivedBatch | undefined> {
  const { source, from, data } = (value ?? {}) as Partial<LogBatch>;
  if (!isSource(source) || !Number.isSafeInteger(from) || typeof data !== 'string') return undefined;
  try {
    const bytes = Buffer.from(data, 'base64');
    const entries = bytes.length === 0 ? bytes : await decompress(bytes, { maxOutputLength: maximumBatchBytes });
    return { node, source, from: from!, entries };
  } catch {
    return undefined;
  }
}

function isSource(value: unknown): value is LogSource {
  const { id, namespace, pod, podUid, container, workload, labels } = (value ?? {}) as Partial<LogSource>;
  const names = [id, namespace, pod, podUid, container, workload?.kind, workload?.name];
  return (
    names.every(isName) && typeof labels === 'object' && Object.values(labels).every((one) => typeof one === 'string')
  );
}

function isName(value: unknown): boolean {
  return typeof value === 'string' && value.length <= longestName && !value.includes('\0');
}
