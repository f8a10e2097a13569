import { type Logger } from '#telemetry';
import { type RunCommand } from '../../host/command';

interface Host {
  readonly cluster: string;
  readonly run: RunCommand;
  readonly logger: Logger;
}

/** Loads the module on first use, not when the cluster starts. */
export async function ownAddresses({ cluster, run, logger }: Host, addresses: readonly string[]): Promise<void> {
  const { AnnouncedAddresses } = await import('./index.js');
  await new AnnouncedAddresses(cluster, run, logger).own(addresses);
}
