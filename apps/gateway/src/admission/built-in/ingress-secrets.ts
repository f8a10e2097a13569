import { acmeKeysSecret, hasAcmeLabel } from '#acme';
import { type Secret } from '#api';
import { users } from '#process';
import { type AdmissionPlugin, refusal } from '../admission';

/**
 * Limits the ingress to the Secrets of ACME, which RBAC cannot express. The ingress faces the internet, and could otherwise create a
 * Secret that gets the token of any ServiceAccount.
 */
export const ingressSecretRestriction: AdmissionPlugin = {
  name: 'IngressSecretRestriction',
  validate(request) {
    if (request.user.name !== users.ingress || request.resource.definition.kind !== 'Secret') return;
    const isAllowed = (secret: Secret): boolean =>
      secret.metadata?.namespace === acmeKeysSecret.namespace && secret.metadata.name === acmeKeysSecret.name
        ? secret.type === 'Opaque'
        : secret.type === 'kubernetes.io/tls' && hasAcmeLabel(secret);
    if ([request.object, request.old].every((secret) => secret === undefined || isAllowed(secret as Secret))) return;
    throw refusal(request, 'the ingress may write only the Secrets that it manages for ACME');
  },
};
