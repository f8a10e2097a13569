import { appendFile, stat, statfs, truncate, writeFile } from 'node:fs/promises';
import { Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { runProgram } from '#host';
import { type Logger } from '#telemetry';
import { Lifetime } from '../lifetime';
import { LocalServer, LOGGER } from '../local-server';

/** The kubelet's score, just below the -997 of Guaranteed pods. */
const OOM_SCORE_ADJ = -999;
const REFILL_MS = 60_000;
/** The reserve grows only while this much of the disk stays free, which is more than any default threshold of eviction. */
const FREE_SHARE = 0.2;
const MAX_SHARE = 0.05;

/** Protects the server's processes from a machine without memory, and its store from a full disk. The node agent limits the pods. */
@Injectable()
export class ServerReserves implements OnApplicationBootstrap {
  constructor(
    private readonly local: LocalServer,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  async onApplicationBootstrap(): Promise<void> {
    // The processes inherit the score, and containers set their own. A server in a container may lack the capability.
    await writeFile('/proc/self/oom_score_adj', String(OOM_SCORE_ADJ)).catch((error: unknown) =>
      this.logger.info({ err: error }, 'cannot lower the OOM score of the server'),
    );
    this.lifetime.repeat({ name: 'disk-reserve', pauseMs: REFILL_MS, run: () => this.fillDiskReserve() });
  }

  /** Sets the size of the file of the store's `DiskReserve`, which shrinks it in small steps when a write finds the disk full. */
  private async fillDiskReserve(): Promise<void> {
    const { root, reserveFile } = this.local.directory;
    await appendFile(reserveFile, '', { mode: 0o600 });
    const [{ size }, { blocks, bavail, bsize }] = await Promise.all([stat(reserveFile), statfs(root)]);
    const spare = Math.floor(bavail - blocks * FREE_SHARE) * bsize;
    const wanted = Math.min(this.local.config.options.storeReserve * 2 ** 20, Math.floor(blocks * MAX_SHARE) * bsize);
    if (size > wanted) await truncate(reserveFile, wanted);
    if (size >= wanted || wanted - size > spare) return;
    await runProgram('fallocate', ['--length', String(wanted), reserveFile], { limitMs: 30_000 });
  }
}
