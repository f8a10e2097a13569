import { Counter, type Registry } from 'prom-client';

/** Upstream's metrics of the audit log. */
export class AuditMetrics {
  readonly events = new Counter({
    name: 'apiserver_audit_event_total',
    help: 'Counter of audit events generated and sent to the audit backend.',
    registers: [],
  });
  readonly levels = new Counter({
    name: 'apiserver_audit_level_total',
    help: 'Counter of policy levels for audit events (1 per request).',
    labelNames: ['level'] as const,
    registers: [],
  });
  readonly errors = new Counter({
    name: 'apiserver_audit_error_total',
    help: 'Counter of audit events that failed to be audited properly. Plugin identifies the plugin affected by the error.',
    labelNames: ['plugin'] as const,
    registers: [],
  });

  addTo(registry: Registry): void {
    registry.registerMetric(this.events);
    registry.registerMetric(this.levels);
    registry.registerMetric(this.errors);
  }
}
