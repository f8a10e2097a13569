import { type UserInfo } from '#kinds';
import { type Authorizer } from '../../../auth/authz/attributes';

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
  return [signerName, `${domain}/*`].some(
    (name) =>
      authorizer.authorize({
        user,
        verb,
        isResourceRequest: true,
        group: 'certificates.k8s.io',
        resource: 'signers',
        subresource: '',
        namespace: '',
        name,
        path: '',
      }).allowed,
  );
}
