import { loadKubeconfig } from '#client';
import { type Clock } from '#machinery';
import { type Logger } from '#telemetry';
import { type Arrival, type Auditor } from '../../core/request/request-audit';
import { AuditLog } from './audit-log';
import { AuditWebhook } from './audit-webhook';
import { type AuditConfig } from '../../config';
import { AuditMetrics } from './metrics';
import { parseAuditPolicy } from './policy';
import { type AuditBackend, RequestTrail } from './request-trail';

export interface RunningAuditor extends Auditor {
  readonly metrics: AuditMetrics;
  /** Resolves when all events are written. */
  stop(): Promise<void>;
}

/**
 * Opens the audit log and the connection to the webhook. Rejects with a `SettingsError` for an invalid
 * policy, and if the log cannot be written or the webhook's kubeconfig cannot be read.
 * @public loaded by `require`, which knip does not follow
 */
export async function createAuditor(config: AuditConfig, clock: Clock, logger: Logger): Promise<RunningAuditor> {
  const policy = parseAuditPolicy(config.policy);
  if (policy.unknownFields.length > 0) {
    logger.warn({ problems: policy.unknownFields }, 'the audit policy has fields that are ignored');
  }
  const metrics = new AuditMetrics();
  const lost = (plugin: string) => (events: number) => metrics.errors.inc({ plugin }, events);
  const webhook =
    config.webhook &&
    new AuditWebhook(
      await loadKubeconfig({ kubeconfig: config.webhook.kubeconfig }),
      config.webhook,
      clock,
      logger,
      lost('webhook'),
    );
  const log = config.log && (await AuditLog.open(config.log, clock, logger, lost('log')));
  const both: AuditBackend = {
    append(line) {
      log?.append(line);
      webhook?.append(line);
    },
    room: () => log?.room(),
  };
  return {
    metrics,
    begin: (arrival: Arrival) => new RequestTrail(arrival, { policy, log: both, metrics, clock }),
    async stop() {
      await Promise.all([log?.close(), webhook?.close()]);
    },
  };
}
