import { type Secret } from '#api';
import { type UserInfo } from '#kinds';
import { type DeepReadonly, type KubernetesObject, unauthorized } from '#machinery';
import { type LegacyTokenClaims, secretsEqual, TokenError } from '#pki';
import { type ResourceCache } from '../../core/cache/resource-cache';
import { type TokenAuthenticator } from './authenticator';

/** Label with the date since which an unused token is invalid (KEP-2799). */
const INVALID_SINCE = 'kubernetes.io/legacy-token-invalid-since';

/**
 * ServiceAccount tokens in Secrets of type `kubernetes.io/service-account-token`. A token is valid as long as its Secret has it and its
 * ServiceAccount exists.
 */
export class SecretTokenAuthenticator implements TokenAuthenticator {
  /** @param read rejects with `TokenError` for what is not such a token */
  constructor(
    private readonly read: (token: string) => Promise<LegacyTokenClaims>,
    private readonly caches: { readonly serviceAccounts: ResourceCache; readonly secrets: ResourceCache },
  ) {}

  async authenticate(token: string): Promise<UserInfo | undefined> {
    let claims: LegacyTokenClaims;
    try {
      claims = await this.read(token);
    } catch (error) {
      if (!(error instanceof TokenError)) throw error;
      if (error.foreign) return undefined;
      throw unauthorized();
    }
    const { namespace, serviceAccount, secretName } = claims;
    const secret: DeepReadonly<Secret> | undefined = find(this.caches.secrets, namespace, secretName);
    const account = find(this.caches.serviceAccounts, namespace, serviceAccount.name);
    const stored = Buffer.from(secret?.data?.['token'] ?? '', 'base64').toString('utf8');
    const isValid =
      secretsEqual(stored, token) &&
      (secret?.metadata?.labels?.[INVALID_SINCE] ?? '') === '' &&
      account?.metadata?.uid === serviceAccount.uid;
    if (!isValid) throw unauthorized();
    return {
      name: `system:serviceaccount:${namespace}:${serviceAccount.name}`,
      uid: serviceAccount.uid,
      groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`],
    };
  }
}

/** The object, unless it is being deleted. */
function find(cache: ResourceCache, namespace: string, name: string): DeepReadonly<KubernetesObject> | undefined {
  const object = cache.get(`${cache.prefix}${namespace}/${name}`)?.object;
  return object?.metadata?.deletionTimestamp === undefined ? object : undefined;
}
