import { existsSync } from 'node:fs';
import { rename, rm, statfs, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { resources } from '#api';
import { pathsIn } from '#cluster';
import { asError, ignoring, parseKey, systemClock } from '#machinery';
import { measureDirectory, removeDirectory, runProgram } from '#host';
import { volumeAnnotations } from '#volumes';
import { replicated, type ReplicatedVolume } from '#volumes/replicated';
import { Lifetime } from '../../machine/lifetime';
import { LocalServer } from '../../machine/local-server';
import { LogsElsewhereError, LogServiceHost } from '../../machine/processes/log-service-host';
import { OptionalServices } from '../../machine/processes/optional-services';
import { failoverClass } from './install';
import { isMountPoint, VolumeMounter } from './mounter';
import { PoolService } from './pool.service';
import { poolPaths } from '../../machine/pool-paths';
import { VolumeApi } from './volume-api';

const MiB = 2 ** 20;
/** Log lines get a third of the volume. PostgreSQL's WAL, dead rows and the dashboard need the rest. */
const LOGS_SHARE = 3;
const RETRY_MS = 30_000;

/** Moves the database of the log service and the dashboard to a replicated volume, and runs all three on that volume's primary. */
@Injectable()
export class DatabaseVolume implements OnApplicationBootstrap {
  private readonly folder: string;
  /** The name of the volume on which the database runs here. */
  private attached: string | undefined;
  private isClaimed = false;

  constructor(
    private readonly local: LocalServer,
    private readonly api: VolumeApi,
    private readonly pool: PoolService,
    private readonly mounter: VolumeMounter,
    private readonly services: OptionalServices,
    private readonly logsHost: LogServiceHost,
    private readonly lifetime: Lifetime,
  ) {
    this.folder = poolPaths(local.directory).databaseMount;
  }

  onApplicationBootstrap(): void {
    const follow = (): Promise<void> =>
      this.follow().catch(async (error: unknown) => {
        if (this.lifetime.signal.aborted) return;
        this.attached = undefined;
        await this.services.placeDatabase(asError(error));
        await this.lifetime.pause(RETRY_MS);
      });
    this.lifetime.track(this.pool.passes.each(this.lifetime.signal, follow));
  }

  private async follow(): Promise<void> {
    if (this.api.list === undefined) return;
    const volume = this.api
      .list()
      .find(({ spec }) => spec.claim === replicated.databaseClaim && !spec.isDeleted && !spec.deletedAt);
    const isHere = volume?.spec.primary === this.local.self.name && volume.spec.move === undefined;
    if (volume === undefined || volume.spec.source !== undefined) {
      await this.services.placeDatabase({ directory: this.local.directory.postgres });
      await this.detach();
      if (volume === undefined && !this.isClaimed && this.services.storesLogs()) await this.createClaim();
    } else if (!isHere) {
      const server = volume.spec.move?.to ?? volume.spec.primary;
      const message = `it runs only on ${server}, which has its replicated volume; run this command there. If that server has just failed, try again in a minute, or see nestor volume list`;
      await this.services.placeDatabase(new LogsElsewhereError(server, message));
      await this.detach();
    } else if (this.attached === undefined) {
      await this.attach(volume);
    } else if (this.attached !== volume.metadata.name) {
      // `nestor volume adopt` has given the claim another volume.
      await this.services.placeDatabase(undefined);
      await this.detach();
    }
  }

  /** It asks for a tenth of the pool, and at least for what the existing data needs. */
  private async createClaim(): Promise<void> {
    const [{ client }, { open }] = [this.api, this.pool];
    if (client === undefined || open === undefined) return;
    const { blocks, bsize } = await statfs(open.disk.root);
    const used = (await measureDirectory(this.local.directory.postgres))?.usedBytes ?? 0;
    const configured = Number(this.local.config.environmentOf('logs')['LOGS_SPACE'] ?? 0);
    const size = Math.max(
      1024,
      LOGS_SHARE * Math.max(configured, used / MiB),
      Math.min(30 * 1024, (blocks * bsize) / MiB / 10),
    );
    const claim = {
      metadata: {
        ...parseKey(replicated.databaseClaim),
        annotations: { [volumeAnnotations.selectedNode]: this.local.self.name },
      },
      spec: {
        storageClassName: failoverClass,
        accessModes: ['ReadWriteOnce'],
        resources: { requests: { storage: `${Math.ceil(size)}Mi` } },
      },
    };
    await ignoring(client.create(resources.persistentVolumeClaims, claim), 'AlreadyExists');
    this.isClaimed = true;
  }

  private async attach({ metadata, spec }: ReplicatedVolume): Promise<void> {
    const { folder } = this;
    await this.mounter.mount(metadata.name, folder);
    if (!existsSync(join(folder, 'data'))) await this.moveLocalData();
    await this.logsHost.takeOver();
    // `dashboard` is a setting of one server, and the next one must know it.
    const marker = join(folder, `dashboard-of-${this.local.self.name}`);
    await (this.local.config.options.dashboard ? writeFile(marker, '') : rm(marker, { force: true }));
    await this.services.placeDatabase({ directory: folder, logsSpace: Math.floor(spec.bytes / MiB / LOGS_SHARE) });
    this.services.request('logs');
    if (pathsIn(folder).some((path) => basename(path).startsWith('dashboard-of-'))) this.services.request('dashboard');
    this.attached = metadata.name;
  }

  private async moveLocalData(): Promise<void> {
    const { postgres } = this.local.directory;
    const draft = join(this.folder, 'data.draft');
    // An empty database must not replace the one that another server still has.
    await this.logsHost.claim();
    if (!existsSync(join(postgres, 'data'))) return;
    await this.services.placeDatabase(undefined);
    await endOrphan(postgres);
    await removeDirectory(draft);
    await runProgram('cp', ['--archive', join(postgres, 'data'), draft], { signal: this.lifetime.signal });
    await this.pool.require().disk.sync();
    await rename(draft, join(this.folder, 'data'));
    await this.pool.require().disk.sync();
    await removeDirectory(postgres);
  }

  private async detach(): Promise<void> {
    this.attached = undefined;
    if (!(await isMountPoint(this.folder))) return;
    await endOrphan(this.folder);
    await this.mounter.unmount(this.folder);
    this.pool.requests.tick();
  }
}

/** Ends the PostgreSQL server of a supervisor that was killed. */
async function endOrphan(directory: string): Promise<void> {
  await (await import('#postgres')).endLocalServer(directory, systemClock);
}
