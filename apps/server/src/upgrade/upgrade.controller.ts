import { Controller } from '@nestjs/common';
import { resources, strictLeaseAnnotation } from '#api';
import { asAdministrator, nestorProgram } from '#cluster';
import { errorMessage, ignoring } from '#machinery';
import { tryProgram } from '#process/host';
import { UserError } from '#terminal';
import { CallerSignal, Operation } from '../api/operation';
import { Lifetime } from '../machine/lifetime';
import { LocalServer } from '../machine/local-server';

/** Time for the response to leave before the supervisor closes its connections. */
const RESTART_DELAY_MS = 100;

/** The server's half of `nestor upgrade`. Later versions send these requests, so their names and responses must not change. */
@Controller('upgrade')
export class UpgradeController {
  constructor(
    private readonly local: LocalServer,
    private readonly lifetime: Lifetime,
  ) {}

  /** Runs the installed program, which shows that it starts and accepts this server's `cluster.yaml`. */
  @Operation('installed')
  async installed(@CallerSignal() signal: AbortSignal): Promise<string> {
    const argv = [nestorProgram, 'server', 'installed', '--data-dir', this.local.directory.root];
    const fail = (reason: unknown): never => {
      throw new UserError(`the installed version cannot start: ${errorMessage(reason)}`);
    };
    const { code, stdout, stderr } = await tryProgram(process.execPath, argv, { signal }).catch(fail);
    return code === 0 ? stdout.trim() : fail(stderr.trim().slice(0, 1000) || `exit code ${code}`);
  }

  @Operation('restart')
  async restart(): Promise<void> {
    await relaxLease(this.local);
    setTimeout(() => this.lifetime.end('restart'), RESTART_DELAY_MS);
  }
}

/** The node then has the usual grace period until its agent is back, which may take longer than its short Lease on a busy machine. */
async function relaxLease({ directory, self }: LocalServer): Promise<void> {
  const key = { namespace: 'kube-node-lease', name: self.name };
  const patch = { metadata: { annotations: { [strictLeaseAnnotation]: null } } };
  await asAdministrator({ dataDir: directory.root }, (client) =>
    ignoring(client.patch(resources.leases, key, 'merge', patch), 'NotFound'),
  );
}
