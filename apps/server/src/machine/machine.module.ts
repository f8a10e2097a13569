import { type DynamicModule, Module } from '@nestjs/common';
import { type Logger } from '#telemetry';
import { Lifetime } from './lifetime';
import { LocalServer, LOGGER } from './local-server';
import { ServerList } from './server-list';
import { ServerStore } from './server-store';

/** What every module may inject: this server's files, the list of servers, and the store. */
@Module({})
export class MachineModule {
  static forRoot(local: LocalServer, logger: Logger): DynamicModule {
    const providers = [
      { provide: LocalServer, useValue: local },
      { provide: LOGGER, useValue: logger },
      Lifetime,
      ServerList,
      ServerStore,
    ];
    return { module: MachineModule, global: true, providers, exports: providers };
  }
}
