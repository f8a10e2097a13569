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
import { type RetryDependencies, retryWhileStoreUnavailable } from '../../core/retry-while-store-unavailable';
import { CLOCK, CONFIG, LOGGER, START_RETRY, STORE } from '../../core/tokens';
import { moveOldKeys } from '../../storage/move-old-keys';
import { Bootstrap } from './bootstrap';
import { ensureLocalApiServices, keepLocalApiServices } from './local-api-services';
import { restoringTask } from './periodic-task';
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
    @Inject(START_RETRY) private readonly retry: RetryDependencies,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  async onModuleInit(): Promise<void> {
    const { store, table, bootstrap, clock, retry, logger } = this;
    await retryWhileStoreUnavailable(() => moveOldKeys(store, table), retry);
    let isWritten = false;
    const write = async (): Promise<void> => {
      if (isWritten) return;
      await Promise.all([bootstrap.run(this.config.roles), ensureLocalApiServices(bootstrap, table)]);
      if (this.config.uploads !== undefined) await bootstrap.ensureServerRoles();
      if (this.config.servesReleases) await bootstrap.ensureReleaseObjects();
      isWritten = true;
    };
    // A new cluster is of no use without them.
    if (table.require(resources.namespaces).cache.size === 0) return retryWhileStoreUnavailable(write, retry);
    if (await writeAtStart(write, retry)) return;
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
