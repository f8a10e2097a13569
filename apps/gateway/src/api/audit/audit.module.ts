import { type DynamicModule, Inject, Module, type OnApplicationShutdown } from '@nestjs/common';
import { GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { MetricsModule } from '../../core/metrics/metrics.module';
import { type RunningAuditor } from '.';

/** Undefined without an audit policy. */
export const AUDITOR = Symbol('Auditor');

@Module({})
export class AuditModule implements OnApplicationShutdown {
  constructor(
    @Inject(AUDITOR) private readonly auditor: RunningAuditor | undefined,
    @Inject(GatewayMetrics) { registry }: GatewayMetrics,
  ) {
    auditor?.metrics.addTo(registry);
  }

  static with(auditor: RunningAuditor | undefined): DynamicModule {
    const providers = [{ provide: AUDITOR, useFactory: () => auditor }];
    return { module: AuditModule, global: true, imports: [MetricsModule], providers, exports: providers };
  }

  async onApplicationShutdown(): Promise<void> {
    await this.auditor?.stop();
  }
}
