import { type ClusterAccess } from '#client';
import { requestSignInLink } from './sign-in-link';

it.each([
  ['http://127.0.0.1:1', { token: 'secret' }, 'Protocol "http:" not supported'],
  ['https://127.0.0.1:1', {}, 'neither a token nor a client certificate'],
  ['https://127.0.0.1:1', { token: 'secret', impersonation: { user: 'ann' } }, 'cannot impersonate'],
])('sends nothing to %s with the credentials %j', async (dashboard, credentials, message) => {
  const access = { server: 'https://127.0.0.1:6443', ...credentials } as ClusterAccess;
  await expect(requestSignInLink(dashboard, access)).rejects.toThrow(message);
});
