import { Inject, Injectable } from '@nestjs/common';
import { type ResourceDefinition, resources } from '#api';
import { type UserInfo } from '#kinds';
import { type Clock, type DeepReadonly, type KubernetesObject, unauthorized } from '#machinery';
import { createTokenVerifier, type TokenClaims, TokenError, type TokenVerifier } from '#pki';
import { type GatewayConfig } from '../../config';
import { ResourceTable } from '../../core/resources/resource-table';
import { CLOCK, CONFIG } from '../../core/tokens';
import { ServiceAccountKeys } from './service-account-keys';
import { type AcceptedToken, type TokenAuthenticator } from './token-authenticator';

/**
 * Authenticates tokens issued by TokenRequest. A token is valid as long as the objects that it is bound to exist
 * (KEP-1205).
 */
@Injectable()
export class ServiceAccountTokenAuthenticator implements TokenAuthenticator {
  private readonly verifier: TokenVerifier;

  constructor(
    private readonly table: ResourceTable,
    @Inject(CONFIG) private readonly config: GatewayConfig,
    @Inject(CLOCK) private readonly clock: Clock,
    keys: ServiceAccountKeys,
  ) {
    const { issuer, otherIssuers = [], keyPem } = config.serviceAccounts;
    this.verifier = createTokenVerifier({
      issuer: [issuer, ...otherIssuers],
      keyPems: [keyPem],
      findRsaKey: () => keys.findRsaKey(),
      clock,
    });
  }

  async authenticate(token: string): Promise<AcceptedToken | undefined> {
    const verified = await this.verify(token, this.config.serviceAccounts.audiences).catch((error: unknown) => {
      throw error instanceof TokenError ? unauthorized() : error;
    });
    // No key is withdrawn while the gateway runs.
    return verified && { user: verified.user, isStillValid: () => this.isInForce(verified.claims) };
  }

  /** Returns undefined if another issuer signed the token. Throws a TokenError if it is invalid or has expired. */
  async verify(
    token: string,
    audiences: readonly string[],
  ): Promise<{ readonly user: UserInfo; readonly claims: TokenClaims } | undefined> {
    try {
      const claims = await this.verifier.verify(token, audiences);
      const revocation = this.revocationOf(claims);
      if (revocation !== undefined) throw new TokenError(revocation, false);
      return { user: userOf(claims), claims };
    } catch (error) {
      if (error instanceof TokenError && error.foreign) return undefined;
      throw error;
    }
  }

  private isInForce(claims: TokenClaims): boolean {
    const seconds = Math.floor(this.clock.now() / 1000);
    return claims.issuedAt <= seconds && seconds < claims.expiresAt && this.revocationOf(claims) === undefined;
  }

  /** Why a token is revoked. Undefined if all objects that it is bound to exist. */
  private revocationOf({ bound }: TokenClaims): string | undefined {
    const { namespace, serviceaccount, pod, secret, node } = bound;
    return (
      this.problemWith(resources.serviceAccounts, namespace, serviceaccount, 'service account') ??
      this.problemWith(resources.secrets, namespace, secret, 'secret') ??
      this.problemWith(resources.pods, namespace, pod, 'pod') ??
      // The token of a pod names its node only for information.
      this.problemWith(resources.nodes, '', pod === undefined ? node : undefined, 'node')
    );
  }

  private problemWith(
    definition: ResourceDefinition,
    namespace: string,
    wanted: { readonly name: string; readonly uid?: string } | undefined,
    what: string,
  ): string | undefined {
    if (wanted === undefined) return undefined;
    const resource = this.table.require(definition);
    const object = resource.cache.get(resource.key(namespace, wanted.name))?.object;
    if (object === undefined) return `${what} ${wanted.name} does not exist`;
    if (object.metadata?.uid !== wanted.uid) return `${what} ${wanted.name} is another one`;
    return this.isGone(object) ? `${what} ${wanted.name} has been deleted` : undefined;
  }

  /** Tokens stay valid for the grace period of a deleted object and a minute more. */
  private isGone(object: DeepReadonly<KubernetesObject>): boolean {
    const { deletionTimestamp } = object.metadata ?? {};
    return deletionTimestamp !== undefined && Date.parse(deletionTimestamp) + 60_000 < this.clock.now();
  }
}

function userOf({ subject, id, bound }: TokenClaims): UserInfo {
  const { namespace, serviceaccount, pod, node } = bound;
  return {
    name: subject,
    uid: serviceaccount.uid,
    groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`],
    extra: {
      'authentication.kubernetes.io/credential-id': [`JTI=${id}`],
      ...(pod === undefined
        ? {}
        : {
            'authentication.kubernetes.io/pod-name': [pod.name],
            'authentication.kubernetes.io/pod-uid': [pod.uid],
          }),
      ...(node === undefined ? {} : { 'authentication.kubernetes.io/node-name': [node.name] }),
      ...(node?.uid === undefined ? {} : { 'authentication.kubernetes.io/node-uid': [node.uid] }),
    },
  };
}
