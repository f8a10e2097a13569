import { Inject, Injectable } from '@nestjs/common';
import { type ResourceDefinition, resources } from '#api';
import { type UserInfo } from '#kinds';
import { type Clock, type DeepReadonly, type KubernetesObject, unauthorized } from '#machinery';
import { createTokenVerifier, type TokenClaims, TokenError, type TokenVerifier } from '#pki';
import { type GatewayConfig } from '../../config';
import { ResourceTable } from '../../core/resources/resource-table';
import { CLOCK, CONFIG } from '../../core/tokens';
import { type TokenAuthenticator } from './token-authenticator';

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
  ) {
    const { issuer } = config.serviceAccounts;
    this.verifier = createTokenVerifier({ issuer, keyPems: [config.serviceAccounts.keyPem], clock });
  }

  async authenticate(token: string): Promise<UserInfo | undefined> {
    return this.verify(token, this.config.serviceAccounts.audiences).then(
      (verified) => verified?.user,
      (error: unknown) => {
        throw error instanceof TokenError ? unauthorized() : error;
      },
    );
  }

  /**
   * @returns undefined if another issuer signed the token
   * @throws TokenError if it is invalid or has expired
   */
  async verify(
    token: string,
    audiences: readonly string[],
  ): Promise<{ readonly user: UserInfo; readonly claims: TokenClaims } | undefined> {
    try {
      const claims = await this.verifier.verify(token, audiences);
      this.requireBoundObjects(claims);
      return { user: userOf(claims), claims };
    } catch (error) {
      if (error instanceof TokenError && error.foreign) return undefined;
      throw error;
    }
  }

  private requireBoundObjects({ bound }: TokenClaims): void {
    const { namespace, serviceaccount, pod, secret } = bound;
    this.require(resources.serviceAccounts, namespace, serviceaccount, 'service account');
    if (pod !== undefined) this.require(resources.pods, namespace, pod, 'pod');
    if (secret !== undefined) this.require(resources.secrets, namespace, secret, 'secret');
  }

  private require(
    resource: ResourceDefinition,
    namespace: string,
    wanted: { readonly name: string; readonly uid: string },
    what: string,
  ): void {
    const { cache } = this.table.require(resource);
    const object = cache.get(`${cache.prefix}${namespace}/${wanted.name}`)?.object;
    if (object === undefined) throw new TokenError(`${what} ${wanted.name} does not exist`, false);
    if (object.metadata?.uid !== wanted.uid) throw new TokenError(`${what} ${wanted.name} is another one`, false);
    if (this.isGone(object)) throw new TokenError(`${what} ${wanted.name} has been deleted`, false);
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
