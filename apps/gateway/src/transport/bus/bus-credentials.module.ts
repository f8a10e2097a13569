import { Module } from '@nestjs/common';
import { type Clock } from '#machinery';
import { MORE_ROUTES } from '../../api/api.module';
import { type Authorizer } from '../../auth/authz/attributes';
import { AUTHORIZER, AuthorizationModule } from '../../auth/authz/authz.module';
import { type GatewayConfig } from '../../config';
import { CLOCK, CONFIG } from '../../core/core.module';
import { type PathRoute } from '../../core/request/path-route';
import { ResourceTable } from '../../core/resources/resource-table';
import { ResourcesModule } from '../../core/resources/resources.module';
import { busCredentialsRoute } from './bus-credentials';

/** The endpoint at which components get credentials for NATS. It exists only if the gateway can sign them. */
@Module({
  imports: [AuthorizationModule, ResourcesModule],
  providers: [
    {
      provide: MORE_ROUTES,
      inject: [CONFIG, AUTHORIZER, ResourceTable, CLOCK],
      useFactory: (
        { bus, groupsOf = () => [] }: GatewayConfig,
        authorizer: Authorizer,
        table: ResourceTable,
        clock: Clock,
      ): readonly PathRoute[] =>
        bus === undefined ? [] : [busCredentialsRoute({ ...bus, groupsOf, authorizer, table, clock })],
    },
  ],
  exports: [MORE_ROUTES],
})
export class BusCredentialsModule {}
