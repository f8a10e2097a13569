import { Controller, Inject } from '@nestjs/common';
import { resources, strictLeaseAnnotation } from '#api';
import { asAdministrator } from '#cluster';
import { ignoring, unlessAborted } from '#machinery';
import { operations } from '#servers-api/operations';
import { type Logger } from '#telemetry';
import { CallerSignal, Operation } from '../../machine/api/operation';
import { Lifetime } from '../../machine/lifetime';
import { LocalServer, LOGGER } from '../../machine/local-server';
import { RESTART_DELAY_MS, runInstalled } from '../../machine/restart';

const RELAX_MS = 5_000;

/** The server's half of `nestor upgrade`. Later versions send these requests, so their names and responses must not change. */
@Controller()
export class UpgradeController {
  constructor(
    private readonly local: LocalServer,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  /** Runs the installed program, which shows that it starts and accepts this server's `cluster.yaml`. */
  @Operation(operations.upgrade.installed)
  installed(@CallerSignal() signal: AbortSignal): Promise<string> {
    return runInstalled(['server', 'installed', '--data-dir', this.local.directory.root], signal);
  }

  @Operation(operations.upgrade.restart)
  async restart(): Promise<void> {
    // The restart may be the undo of a setting that has stopped the API.
    await unlessAborted(AbortSignal.timeout(RELAX_MS), () => relaxLease(this.local, this.local.self.name)).catch(
      (err: unknown) =>
        this.logger.warn({ err }, 'cannot relax the Lease, so the node may be NotReady during the restart'),
    );
    setTimeout(() => this.lifetime.end('restart'), RESTART_DELAY_MS);
  }
}

/** The node then has the usual grace period until its agent is back, which may take longer than its short Lease on a busy machine. */
export async function relaxLease({ directory }: LocalServer, node: string): Promise<void> {
  const key = { namespace: 'kube-node-lease', name: node };
  const patch = { metadata: { annotations: { [strictLeaseAnnotation]: null } } };
  await asAdministrator({ dataDir: directory.root }, (client) =>
    ignoring(client.patch(resources.leases, key, 'merge', patch), 'NotFound'),
  );
}
