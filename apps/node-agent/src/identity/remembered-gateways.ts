import { join } from 'node:path';
import { type KnownServers } from '#client';
import { readOptional, writeFileAtomically } from '#host';
import { Semaphore } from '#machinery';
import { type Logger } from '#telemetry';

const fileIn = (directory: string): string => join(directory, 'gateways');

/** The URLs of the gateways that the cluster last reported to this node. The configured ones may have left the cluster since. */
export async function readRememberedGateways(directory: string): Promise<string[]> {
  const text = (await readOptional(fileIn(directory))) ?? '';
  return text.split('\n').filter((line) => URL.canParse(line));
}

/** Saves the gateways now and after each change. */
export function rememberGateways(directory: string, servers: KnownServers, logger: Logger): void {
  const writes = new Semaphore(1);
  const save = (): void => {
    if (servers.gateways.length === 0) return;
    writes
      .run(() => writeFileAtomically(fileIn(directory), `${servers.gateways.join('\n')}\n`))
      .catch((error: unknown) => logger.warn({ err: error }, 'cannot save the list of gateways'));
  };
  servers.onChange(save);
  save();
}
