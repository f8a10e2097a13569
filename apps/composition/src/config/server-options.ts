import { type SettingsTable } from '#process';
import { backupOptions } from './backup-options';

/** The keys of `cluster.yaml` that only servers use. */
export const serverOptions = {
  tlsSan: {
    kind: 'list',
    optional: true,
    help: 'nestor server: additional DNS names and IP addresses in the certificate of the API',
  },
  ...backupOptions,
  virtualAddress: {
    kind: 'ip',
    optional: true,
    help: "nestor server: an unused address in the servers' network, at which a healthy server offers the API and the ingress",
  },
} as const satisfies SettingsTable;
