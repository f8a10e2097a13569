import { NestFactory } from '@nestjs/core';
import { type StoreServerConfig, type StoreServerDependencies } from './src/config';
import { checkSafe, type RunningStoreServer, StoreServer } from './src/store-server';
import { StoreModule } from './src/store.module';

export { type StoreServerConfig } from './src/config';
export { openMember, servingTls } from './src/from-settings';
export { type RunningStoreServer } from './src/store-server';

/** Serves a store by etcd v3's gRPC API; resolves once it listens, rejects if the port is taken or the configuration is not safe. */
export async function createStoreServer(
  config: StoreServerConfig,
  dependencies: StoreServerDependencies,
): Promise<RunningStoreServer> {
  // Before any provider registers its metrics.
  checkSafe(config);
  const context = await NestFactory.createApplicationContext(StoreModule.with(config, dependencies), {
    logger: false,
    abortOnError: false,
  });
  let stopped: Promise<void> | undefined;
  return { name: 'store', address: context.get(StoreServer).address, stop: () => (stopped ??= context.close()) };
}
