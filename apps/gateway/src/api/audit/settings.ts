import { type Settings, SettingsError, type SettingsTable } from '#process';
import { type AuditConfig, type AuditLogOptions, type AuditWebhookOptions } from '../../config';

/** kube-apiserver's `--audit-*`. */
export const auditSettings = {
  AUDIT_POLICY_FILE: {
    kind: 'file',
    optional: true,
    absent: 'no audit log',
    help: 'audit policy, a Policy of audit.k8s.io/v1',
  },
  AUDIT_LOG_PATH: { kind: 'path', optional: true, help: 'file of the audit log; - for standard output' },
  AUDIT_LOG_MAXAGE: {
    kind: 'integer',
    default: '366',
    needs: 'AUDIT_LOG_PATH',
    help: 'days to keep rotated audit logs; 0 for no limit',
  },
  AUDIT_LOG_MAXBACKUP: {
    kind: 'integer',
    default: '100',
    needs: 'AUDIT_LOG_PATH',
    help: 'number of rotated audit logs; 0 for no limit',
  },
  AUDIT_LOG_MAXSIZE: {
    kind: 'integer',
    default: '100',
    needs: 'AUDIT_LOG_PATH',
    help: 'megabytes at which the audit log is rotated; 0 for no rotation',
  },
  AUDIT_WEBHOOK_CONFIG_FILE: {
    kind: 'path',
    optional: true,
    absent: 'no webhook',
    help: 'path of a kubeconfig with the URL of a webhook that gets the audit events',
  },
  AUDIT_WEBHOOK_INITIAL_BACKOFF: {
    kind: 'duration',
    default: '10s',
    needs: 'AUDIT_WEBHOOK_CONFIG_FILE',
    help: 'delay before the first retry of a failed batch',
  },
  AUDIT_WEBHOOK_BATCH_BUFFER_SIZE: {
    kind: 'integer',
    default: '10000',
    needs: 'AUDIT_WEBHOOK_CONFIG_FILE',
    help: 'events that may wait for the webhook',
  },
  AUDIT_WEBHOOK_BATCH_MAX_SIZE: {
    kind: 'integer',
    default: '400',
    needs: 'AUDIT_WEBHOOK_CONFIG_FILE',
    help: 'largest number of events in a batch',
  },
  AUDIT_WEBHOOK_BATCH_MAX_WAIT: {
    kind: 'duration',
    default: '30s',
    needs: 'AUDIT_WEBHOOK_CONFIG_FILE',
    help: 'longest wait for a batch to fill',
  },
} as const satisfies SettingsTable;

/** Undefined without a policy and a backend. @throws SettingsError if the settings are incomplete */
export function auditConfig(values: Settings<typeof auditSettings>): AuditConfig | undefined {
  const { AUDIT_POLICY_FILE: policy, AUDIT_LOG_PATH: path, AUDIT_WEBHOOK_CONFIG_FILE: kubeconfig } = values;
  const hasBackend = path !== undefined || kubeconfig !== undefined;
  if (policy === undefined && !hasBackend) return undefined;
  if (policy === undefined || !hasBackend) {
    throw new SettingsError(['Audit events need AUDIT_POLICY_FILE, and AUDIT_LOG_PATH or AUDIT_WEBHOOK_CONFIG_FILE.']);
  }
  return {
    policy,
    ...(path === undefined ? {} : { log: logOptions(path, values) }),
    ...(kubeconfig === undefined ? {} : { webhook: webhookOptions(kubeconfig, values) }),
  };
}

function logOptions(path: string, values: Settings<typeof auditSettings>): AuditLogOptions {
  return {
    path,
    maxAgeDays: values.AUDIT_LOG_MAXAGE,
    maxBackups: values.AUDIT_LOG_MAXBACKUP,
    maxBytes: values.AUDIT_LOG_MAXSIZE * 2 ** 20,
  };
}

function webhookOptions(kubeconfig: string, values: Settings<typeof auditSettings>): AuditWebhookOptions {
  return {
    kubeconfig,
    bufferSize: values.AUDIT_WEBHOOK_BATCH_BUFFER_SIZE,
    maxBatchSize: values.AUDIT_WEBHOOK_BATCH_MAX_SIZE,
    maxBatchWaitMs: values.AUDIT_WEBHOOK_BATCH_MAX_WAIT,
    initialBackoffMs: values.AUDIT_WEBHOOK_INITIAL_BACKOFF,
  };
}
