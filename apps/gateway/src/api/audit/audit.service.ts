import { Inject, Injectable, type OnApplicationShutdown, type OnModuleInit } from '@nestjs/common';
import { type Clock } from '#machinery';
import { type Logger } from '#telemetry';
import { type GatewayConfig } from '../../config';
import { GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { CLOCK, CONFIG, LOGGER } from '../../core/tokens';
import type * as audit from './index';

/** Opens and closes the audit log. Its code is loaded only if there is an audit policy. */
@Injectable()
export class AuditService implements OnModuleInit, OnApplicationShutdown {
  /** Undefined without an audit policy. */
  auditor: audit.RunningAuditor | undefined;

  constructor(
    private readonly metrics: GatewayMetrics,
    @Inject(CONFIG) private readonly config: GatewayConfig,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  async onModuleInit(): Promise<void> {
    if (this.config.audit === undefined) return;
    this.auditor = await loadAudit().createAuditor(this.config.audit, this.clock, this.logger);
    this.auditor.metrics.addTo(this.metrics.registry);
  }

  async onApplicationShutdown(): Promise<void> {
    await this.auditor?.stop();
  }
}

function loadAudit(): typeof audit {
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('./index') as typeof audit;
}
