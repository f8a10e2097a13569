import { type Settings, type SettingsTable } from '#process';
import { type AdmissionConfig } from '../config';
import type * as configuration from './configuration';

/** kube-apiserver's `--admission-control-config-file`. */
export const admissionSettings = {
  ADMISSION_CONTROL_CONFIG_FILE: {
    kind: 'path',
    optional: true,
    absent: 'defaults of Kubernetes',
    help: 'path of an AdmissionConfiguration for PodSecurity and ResourceQuota',
  },
} as const satisfies SettingsTable;

/** @throws SettingsError if the file is unreadable or invalid */
export function admissionConfig({
  ADMISSION_CONTROL_CONFIG_FILE: path,
}: Settings<typeof admissionSettings>): AdmissionConfig | undefined {
  return path === undefined ? undefined : loadConfiguration().readAdmissionConfiguration(path);
}

/** Most clusters have no such file. */
function loadConfiguration(): typeof configuration {
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('./configuration') as typeof configuration;
}
