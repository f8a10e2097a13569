import { createHash, createPrivateKey, createPublicKey, generateKeyPair } from 'node:crypto';
import { promisify } from 'node:util';
import { Inject, Injectable } from '@nestjs/common';
import { errorMessage, serviceUnavailable } from '#machinery';
import { keyId } from '#pki';
import { type KeyValueStore } from '#store';
import { type GatewayConfig } from '../../config';
import { CONFIG, STORE } from '../../core/tokens';

/**
 * The keys of ServiceAccount tokens, as PEM. The first gateway that needs the key for RS256 puts it into the store, so that gateways whose
 * setting has not changed yet accept its tokens too. The key file encrypts and names it: a copy of the store cannot sign, and a new key
 * file revokes the tokens of both algorithms. All methods reject with ServiceUnavailable if the store is needed and fails.
 */
@Injectable()
export class ServiceAccountKeys {
  private rsaKey: string | undefined;
  private loading: Promise<string | undefined> | undefined;

  constructor(
    @Inject(CONFIG) private readonly config: GatewayConfig,
    @Inject(STORE) private readonly store: KeyValueStore,
  ) {}

  async signingKey(): Promise<string> {
    const { usesRsa, keyPem } = this.config.serviceAccounts;
    return usesRsa ? (await this.findRsaKey())! : keyPem;
  }

  /** All keys whose tokens are valid. */
  async all(): Promise<string[]> {
    return [(await this.findRsaKey()) ?? [], this.config.serviceAccounts.keyPem].flat();
  }

  /** Undefined if no gateway has ever used RS256. Concurrent calls share one read, because anybody can send a token. */
  async findRsaKey(): Promise<string | undefined> {
    if (this.rsaKey !== undefined) return this.rsaKey;
    this.loading ??= this.load().finally(() => (this.loading = undefined));
    return (this.rsaKey = await this.loading.catch((error: unknown) => {
      throw serviceUnavailable(`cannot load the RS256 key of service account tokens: ${errorMessage(error)}`);
    }));
  }

  private async load(): Promise<string | undefined> {
    const { usesRsa, keyPem } = this.config.serviceAccounts;
    const key = `/nestor/service-account-keys/${keyId(createPublicKey(keyPem))}`;
    const { d: secret } = createPrivateKey(keyPem).export({ format: 'jwk' });
    const passphrase = createHash('sha256').update(`RS256 ${secret}`).digest('hex');
    const pkcs8 = { type: 'pkcs8', format: 'pem' } as const;
    let [stored] = (await this.store.range({ key })).kvs;
    if (stored === undefined && usesRsa) {
      const { privateKey } = await promisify(generateKeyPair)('rsa', { modulusLength: 2048 });
      const value = Buffer.from(privateKey.export({ ...pkcs8, cipher: 'aes-256-cbc', passphrase }));
      await this.store.txn({
        compare: [{ key, target: 'mod', result: 'equal', operand: 0 }],
        success: [{ type: 'put', request: { key, value } }],
        failure: [],
      });
      [stored] = (await this.store.range({ key })).kvs;
    }
    return (
      stored &&
      createPrivateKey({ key: Buffer.from(stored.value), passphrase })
        .export(pkcs8)
        .toString()
    );
  }
}
