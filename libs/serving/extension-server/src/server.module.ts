import { Global, Module } from '@nestjs/common';
import { APP_FILTER, APP_GUARD } from '@nestjs/core';
import { ApiRegistry } from './api-registry';
import { ClientGuard } from './client.guard';
import { DiscoveryController } from './discovery.controller';
import { ErrorFilter } from './error.filter';
import { HealthController } from './health.controller';
import { ServerService } from './server.service';
import { TrustedProxies } from './trusted-proxies';

/**
 * Serves the controllers of all modules over HTTPS. A module that serves an API group adds it to the `ApiRegistry`. Routes are
 * for clients that a gateway has authorized, unless they are `Public`.
 */
@Global()
@Module({
  controllers: [DiscoveryController, HealthController],
  providers: [
    ApiRegistry,
    TrustedProxies,
    ServerService,
    { provide: APP_GUARD, useClass: ClientGuard },
    { provide: APP_FILTER, useClass: ErrorFilter },
  ],
  exports: [ApiRegistry, TrustedProxies],
})
export class ServerModule {}
