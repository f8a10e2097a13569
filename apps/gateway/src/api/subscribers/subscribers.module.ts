import { Module } from '@nestjs/common';
import { SubscriberTokens } from '#pki';
import { AuthModule } from '../../auth/auth.module';
import { type GatewayConfig } from '../../config';
import { CONFIG } from '../../core/tokens';
import { StorageModule } from '../../storage/storage.module';
import { EventHistory } from './event-history';
import { PublicSubjects } from './public-subjects';
import { SubscriberRoutes } from './subscriber-routes';

/** Credentials, subjects and history of the public bus. Loaded with the first request for them. */
@Module({
  imports: [AuthModule, StorageModule],
  providers: [
    EventHistory,
    PublicSubjects,
    SubscriberRoutes,
    {
      provide: SubscriberTokens,
      inject: [CONFIG],
      useFactory: (config: GatewayConfig) => new SubscriberTokens(config.serviceAccounts.keyPem),
    },
  ],
  exports: [EventHistory, PublicSubjects, SubscriberTokens],
})
export class SubscribersModule {}
