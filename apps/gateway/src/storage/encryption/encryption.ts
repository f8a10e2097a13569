import { type ProvidersByResource } from './configuration';
import { type Decrypted, decrypt, encrypt, encryptedPrefix, identity, type Provider, startsWith } from './providers';

const objects = /^\/registry\/([^/]+)\/([^/]+)\//;
const bytesOf = (key: string): Uint8Array => Buffer.from(key, 'latin1');

/** Encrypts the values of the store by the configuration, which may be replaced at any time. */
export class Encryption {
  constructor(private providers: ProvidersByResource) {}

  configure(providers: ProvidersByResource): void {
    this.providers = providers;
  }

  /** The providers for a key of an object; undefined for other keys. */
  providersFor(key: string): readonly Provider[] | undefined {
    const [, prefix, resource] = objects.exec(key) ?? [];
    if (prefix === undefined || resource === undefined) return undefined;
    const group = prefix === 'core' ? '' : prefix;
    const names = [`${resource}.${group}`, `*.${group}`, '*.*'];
    for (const name of names) {
      const found = this.providers.get(name);
      if (found !== undefined) return found;
    }
    return [identity];
  }

  encrypt(key: string, value: Uint8Array, providers = this.providersFor(key)): Uint8Array {
    return providers === undefined ? value : encrypt(providers, value, bytesOf(key));
  }

  /** @throws Error if no key fits */
  decrypt(key: string, data: Uint8Array): Decrypted {
    const own = this.providersFor(key);
    if (own !== undefined) return decrypt(own, data, bytesOf(key));
    if (!startsWith(data, encryptedPrefix)) return { value: data, isStale: false };
    // The log of changes has values that are encrypted like the object that they describe.
    return decrypt([...this.providers.values()].flat(), data, bytesOf(key));
  }
}
