import { type Clock } from '#machinery';
import { type KeyValueStore } from '#store';
import { type Logger } from '#telemetry';
import { ConfigurationWatcher } from '../../core/configuration/configuration-watcher';
import { parseEncryptionConfiguration } from './configuration';
import { encryptStore } from './encrypted-store';
import { Encryption } from './encryption';
import { type EncryptionConfig } from '../../config';

export interface EncryptionAtRest {
  /** Returns plain values, and stores them encrypted. */
  readonly store: KeyValueStore;
  /** @param onChange called when there are other keys */
  watch(onChange: () => void): void;
  stop(): void;
}

/** Encrypts the objects of a store as an EncryptionConfiguration says. Rejects if the file is invalid. */
export async function createEncryption(
  { path, reloads }: EncryptionConfig,
  store: KeyValueStore,
  clock: Clock,
  logger: Logger,
): Promise<EncryptionAtRest> {
  const watcher = new ConfigurationWatcher(
    { title: 'the encryption configuration', path, parse: parseEncryptionConfiguration },
    clock,
    logger,
  );
  const encryption = new Encryption(await watcher.load());
  return {
    store: encryptStore(store, encryption),
    watch(onChange) {
      if (!reloads) return;
      watcher.start((providers) => {
        encryption.configure(providers);
        onChange();
      });
    },
    stop: () => watcher.stop(),
  };
}

/** For values outside a running store, such as those of a backup. @param configuration the text of an EncryptionConfiguration */
export function decryptWith(configuration: string): (key: string, value: Uint8Array) => Uint8Array {
  const encryption = new Encryption(parseEncryptionConfiguration(configuration));
  return (key, value) => encryption.decrypt(key, value).value;
}
