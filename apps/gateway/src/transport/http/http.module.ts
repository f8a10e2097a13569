import { Module } from '@nestjs/common';
import { type Clock } from '#machinery';
import { type Logger } from '#telemetry';
import { ApiServer } from '../../api/api-server';
import { AUDITOR } from '../../api/audit/audit.module';
import { Authenticator } from '../../auth/authn/authenticator';
import { AuthenticationModule } from '../../auth/authn/authn.module';
import { CLOCK, LOGGER } from '../../core/core.module';
import { FlowControl } from '../flow-control/flow-control';
import { FlowControlModule } from '../flow-control/flow-control.module';
import { GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { MetricsModule } from '../../core/metrics/metrics.module';
import { type Auditor } from '../../core/request/request-audit';
import { HttpAdapter } from './http-adapter';

/** Requests over HTTPS. They take no Nest route, since the paths are parsed by the gateway. */
@Module({
  imports: [AuthenticationModule, FlowControlModule, MetricsModule],
  providers: [
    {
      provide: HttpAdapter,
      inject: [ApiServer, Authenticator, CLOCK, LOGGER, GatewayMetrics, FlowControl, AUDITOR],
      useFactory: (
        api: ApiServer,
        authenticator: Authenticator,
        clock: Clock,
        logger: Logger,
        metrics: GatewayMetrics,
        flows: FlowControl,
        auditor: Auditor | undefined,
      ) => new HttpAdapter(api, authenticator, clock, logger, metrics, flows, auditor),
    },
  ],
  exports: [HttpAdapter],
})
export class HttpModule {}
