import { type UserInfo } from '#kinds';
import { type Authorizer, resourceAttributes } from '../../../auth/authz/attributes';

/**
 * Whether a user may `approve` or `sign` for a signer. Rights may name the signer or its whole domain
 * (`example.com/*`).
 */
export function isAuthorizedForSigner(
  authorizer: Authorizer,
  user: UserInfo,
  verb: 'approve' | 'sign',
  signerName: string,
): boolean {
  const domain = signerName.split('/')[0] ?? '';
  const request = { verb, group: 'certificates.k8s.io', resource: 'signers' };
  const isAllowed = (name: string) => authorizer.authorize(resourceAttributes(user, { ...request, name })).allowed;
  return isAllowed(signerName) || isAllowed(`${domain}/*`);
}
