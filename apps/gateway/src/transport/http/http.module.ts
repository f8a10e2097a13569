import { Module } from '@nestjs/common';
import { AdmissionModule } from '../../admission/admission.module';
import { ApiModule } from '../../api/api.module';
import { AuditModule } from '../../api/audit/audit.module';
import { AuthModule } from '../../auth/auth.module';
import { AggregationModule } from '../../extensions/aggregation/aggregation.module';
import { ProxyModule } from '../../extensions/proxy/proxy.module';
import { StorageModule } from '../../storage/storage.module';
import { FlowControlModule } from '../flow-control/flow-control.module';
import { PodStreams } from '../streams/pod-streams';
import { HttpAdapter } from './http-adapter';
import { ServerService } from './server.service';
import { SubscriberPort } from './subscriber-port';
import { UpgradeProxy } from './upgrade-proxy';

/** The HTTPS server. Requests take no Nest route, since the gateway parses their paths (docs/internals/adr/0038-where-nest-is-not-used.md). */
@Module({
  imports: [
    ApiModule,
    AdmissionModule,
    AggregationModule,
    AuditModule,
    AuthModule,
    FlowControlModule,
    ProxyModule,
    StorageModule,
  ],
  providers: [HttpAdapter, PodStreams, ServerService, SubscriberPort, UpgradeProxy],
  exports: [ServerService],
})
export class HttpModule {}
