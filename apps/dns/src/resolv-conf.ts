import fs from 'node:fs/promises';
import { isIP } from 'node:net';
import { type Clock } from '#machinery';
import { type Logger } from '#telemetry';
import { type UpstreamAddress } from './upstream';

/** As the C library, which ignores additional servers (resolv.conf(5)). */
const MAX_SERVERS = 3;
/** Minimum time between two reads of the file. */
const FRESH_MS = 5000;

/** The name servers in the text of a resolv.conf. */
export function parseResolvConf(text: string): UpstreamAddress[] {
  return text
    .split('\n')
    .flatMap((line) => /^\s*nameserver\s+(\S+)/.exec(line)?.[1] ?? [])
    .filter((address) => isIP(address.replace(/%.*/, '')) !== 0)
    .slice(0, MAX_SERVERS)
    .map((address) => ({ address, port: 53 }));
}

/** Returns the current servers of a file that may change at any time. While the file cannot be read, the last known servers are used. */
export function watchedResolvConf(
  path: string,
  clock: Clock,
  logger: Logger,
): () => Promise<readonly UpstreamAddress[]> {
  let known: readonly UpstreamAddress[] = [];
  let readAt = -Infinity;
  return async () => {
    if (clock.monotonic() - readAt < FRESH_MS) return known;
    readAt = clock.monotonic();
    try {
      known = parseResolvConf(await fs.readFile(path, 'utf8'));
    } catch (error) {
      logger.warn({ err: error, path }, 'resolv.conf cannot be read; the last known name servers are used');
    }
    return known;
  };
}
