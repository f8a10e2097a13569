import { createHash, createPublicKey, generateKeyPairSync } from 'node:crypto';
import { Injectable } from '@nestjs/common';
import { acmeKeysSecret } from '#acme';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { InjectClient } from '#controller';
import { ignoring, Semaphore } from '#machinery';

/** Keeps the private keys of the account and of unfinished orders in one Secret, where the next leader finds them. */
@Injectable()
export class AcmeKeys {
  private readonly turn = new Semaphore(1);

  constructor(@InjectClient() private readonly client: ObjectClient) {}

  /** @returns also the key's thumbprint (RFC 7638), which is public */
  async ensureAccountKey(): Promise<{ readonly keyPem: string; readonly thumbprint: string }> {
    const keyPem = await this.ensure('account');
    const { crv, kty, x, y } = createPublicKey(keyPem).export({ format: 'jwk' });
    return { keyPem, thumbprint: createHash('sha256').update(JSON.stringify({ crv, kty, x, y })).digest('base64url') };
  }

  ensureOrderKey(record: string): Promise<string> {
    return this.ensure(`order.${record}`);
  }

  deleteOrderKey(record: string): Promise<void> {
    return this.turn.run(async () => {
      const secret = await ignoring(this.client.get(resources.secrets, acmeKeysSecret), 'NotFound');
      const { [`order.${record}`]: deleted, ...data } = secret?.data ?? {};
      if (deleted !== undefined) await this.client.update(resources.secrets, { ...secret, data });
    });
  }

  private ensure(name: string): Promise<string> {
    return this.turn.run(async () => {
      const secret = await ignoring(this.client.get(resources.secrets, acmeKeysSecret), 'NotFound');
      if (secret?.data?.[name]) return atob(secret.data[name]);
      const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
      const pem = String(privateKey.export({ type: 'pkcs8', format: 'pem' }));
      const changed = { metadata: acmeKeysSecret, ...secret, data: { ...secret?.data, [name]: btoa(pem) } };
      await this.client[secret === undefined ? 'create' : 'update'](resources.secrets, changed);
      return pem;
    });
  }
}
