import { Global, Inject, Module, type OnApplicationShutdown } from '@nestjs/common';
import { type Bus, createInProcessBus } from '#bus';
import { createBusClient } from '#client';
import { type Clock } from '#machinery';
import { type Logger } from '#telemetry';
import { CLIENT, CLOCK, LOGGER, RANDOM } from '../core.module';
import { apiServerUser } from './write-context';

/** The bus between `CLIENT` and the API server. */
export const LOOPBACK = Symbol('loopback bus');

/**
 * The gateway's own client, like upstream's loopback client: its requests take the usual path through the API server, but
 * not the network. They are answered from `onApplicationBootstrap` on.
 */
@Global()
@Module({
  providers: [
    {
      provide: LOOPBACK,
      inject: [CLOCK, RANDOM, LOGGER],
      useFactory: (clock: Clock, random: () => number, logger: Logger) => createInProcessBus({ clock, random, logger }),
    },
    {
      provide: CLIENT,
      inject: [LOOPBACK, CLOCK, RANDOM],
      useFactory: (bus: Bus, clock: Clock, random: () => number) =>
        createBusClient({ bus, user: apiServerUser, clock, random, userAgent: 'kube-apiserver' }),
    },
  ],
  exports: [LOOPBACK, CLIENT],
})
export class LoopbackModule implements OnApplicationShutdown {
  constructor(@Inject(LOOPBACK) private readonly bus: Bus) {}

  async onApplicationShutdown(): Promise<void> {
    await this.bus.close();
  }
}
