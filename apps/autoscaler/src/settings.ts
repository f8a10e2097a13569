import { extensionServerSettings, type SettingsTable } from '#process';

/** Settings from the environment. */
export const settings = {
  ...extensionServerSettings,
  COMPONENT_METRICS: {
    kind: 'list',
    optional: true,
    absent: 'none',
    help: 'additional targets for service discovery, which serve /metrics over HTTP, as job=host:port',
  },
  PROMETHEUS_URL: {
    kind: 'url',
    optional: true,
    absent: 'custom metrics of annotated pods, no external metrics',
    help: 'Prometheus server with the custom and external metrics for autoscalers',
  },
  PROMETHEUS_TOKEN_FILE: {
    kind: 'path',
    optional: true,
    absent: 'none',
    help: 'path of a file with the bearer token for PROMETHEUS_URL, read for each query',
  },
  PROMETHEUS_CA_FILE: {
    kind: 'file',
    optional: true,
    absent: 'public CAs',
    help: "CA of PROMETHEUS_URL's certificate",
  },
} as const satisfies SettingsTable;
