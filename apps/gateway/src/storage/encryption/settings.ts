import { type Settings, type SettingsTable } from '#process';
import { type EncryptionConfig } from '../../config';

/** kube-apiserver's `--encryption-provider-config*`. */
export const encryptionSettings = {
  ENCRYPTION_PROVIDER_CONFIG: {
    kind: 'path',
    optional: true,
    absent: 'no encryption at rest, but nestor server init creates a key for Secrets',
    help: 'path of an EncryptionConfiguration of apiserver.config.k8s.io/v1',
  },
  ENCRYPTION_PROVIDER_CONFIG_AUTOMATIC_RELOAD: {
    kind: 'bool',
    default: 'false',
    needs: 'ENCRYPTION_PROVIDER_CONFIG',
    help: 'load ENCRYPTION_PROVIDER_CONFIG again within a minute if it changes',
  },
} as const satisfies SettingsTable;

export function encryptionConfig(values: Settings<typeof encryptionSettings>): EncryptionConfig | undefined {
  const { ENCRYPTION_PROVIDER_CONFIG: path, ENCRYPTION_PROVIDER_CONFIG_AUTOMATIC_RELOAD: reloads } = values;
  return path === undefined ? undefined : { path, reloads };
}
