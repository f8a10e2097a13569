import {
  type BeforeApplicationShutdown,
  Inject,
  Injectable,
  type OnApplicationBootstrap,
  type OnModuleInit,
} from '@nestjs/common';
import { resources } from '#api';
import { type Clock, type PeriodicTask } from '#machinery';
import { type KeyValueStore } from '#store';
import { type Logger } from '#telemetry';
import { type GatewayConfig } from '../../config';
import { ResourceTable } from '../../core/resources/resource-table';
import { CLOCK, CONFIG, LOGGER, RANDOM, STORE } from '../../core/tokens';
import { moveOldKeys } from '../../storage/move-old-keys';
import { Bootstrap } from './bootstrap';
import { ensureLocalApiServices, keepLocalApiServices } from './local-api-services';
import { restoringTask } from './periodic-task';
import { retryWhileStoreUnavailable } from './retry-while-store-unavailable';
import { writeAtStart } from './write-at-start';

/** Creates the default objects before the gateway serves anyone. */
@Injectable()
export class DefaultObjectsService implements OnModuleInit, OnApplicationBootstrap, BeforeApplicationShutdown {
  private retries: PeriodicTask | undefined;
  private end: (() => void) | undefined;

  constructor(
    @Inject(CONFIG) private readonly config: GatewayConfig,
    @Inject(STORE) private readonly store: KeyValueStore,
    private readonly table: ResourceTable,
    private readonly bootstrap: Bootstrap,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM) private readonly random: () => number,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  async onModuleInit(): Promise<void> {
    const { store, table, bootstrap, clock, random, logger } = this;
    const dependencies = { clock, random, logger };
    await retryWhileStoreUnavailable(() => moveOldKeys(store, table), dependencies);
    let isWritten = false;
    const write = async (): Promise<void> => {
      if (isWritten) return;
      await Promise.all([bootstrap.run(this.config.roles), ensureLocalApiServices(bootstrap, table)]);
      if (this.config.uploads !== undefined) await bootstrap.ensureServerRoles();
      if (this.config.servesReleases) await bootstrap.ensureReleaseRoles();
      isWritten = true;
    };
    // A new cluster is of no use without them.
    if (table.require(resources.namespaces).cache.size === 0) return retryWhileStoreUnavailable(write, dependencies);
    if (await writeAtStart(write, dependencies)) return;
    this.retries = restoringTask(write, clock, logger);
    this.retries.start();
  }

  onApplicationBootstrap(): void {
    this.end = keepLocalApiServices(this.bootstrap, this.table, this.logger);
  }

  async beforeApplicationShutdown(): Promise<void> {
    this.end?.();
    await this.retries?.stop();
  }
}
