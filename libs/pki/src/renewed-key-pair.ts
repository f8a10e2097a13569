import crypto, { X509Certificate } from 'node:crypto';
import { type KeyPair } from './certificate-types';

/**
 * A key pair that is renewed while the process runs. The properties always have the current pair, so clients read them for each
 * new connection. A server copies the current pair (`{ ...pair }`), and replaces it in `onRenewed`.
 */
export interface RenewedKeyPair extends KeyPair {
  /** @param listener called with each new pair; must not throw @returns a function that removes the listener */
  readonly onRenewed: (listener: (pair: KeyPair) => void) => () => void;
}

/** Holds the current key pair for its readers. */
export class KeyPairHolder {
  readonly pair: RenewedKeyPair;
  private readonly listeners = new Set<(pair: KeyPair) => void>();

  constructor(private current: KeyPair) {
    // Getters, so that readers see the current pair; own properties, so that they can be spread.
    const read = (): KeyPair => this.current;
    this.pair = {
      get certificatePem() {
        return read().certificatePem;
      },
      get keyPem() {
        return read().keyPem;
      },
      onRenewed: (listener) => {
        this.listeners.add(listener);
        return () => this.listeners.delete(listener);
      },
    };
  }

  /**
   * @returns whether the pair has changed @throws Error if the certificate does not match the key; the current pair stays in use
   */
  replace({ certificatePem, keyPem }: KeyPair): boolean {
    if (certificatePem === this.current.certificatePem && keyPem === this.current.keyPem) return false;
    if (!new X509Certificate(certificatePem).checkPrivateKey(crypto.createPrivateKey(keyPem)))
      throw new Error('the certificate and the key do not match');
    this.current = { certificatePem, keyPem };
    for (const listener of [...this.listeners]) listener(this.current);
    return true;
  }
}
