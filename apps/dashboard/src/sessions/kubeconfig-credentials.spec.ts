import { kubeconfig } from '#pki';
import { credentialsOf } from './kubeconfig-credentials';

const cluster = { server: 'https://elsewhere:6443', caPem: 'ca' };

it('reads a client certificate and a token', async () => {
  const pair = { certificatePem: 'certificate', keyPem: 'key' };
  expect(await credentialsOf(kubeconfig({ ...cluster, credentials: pair }))).toEqual(pair);
  expect(await credentialsOf(kubeconfig({ ...cluster, credentials: { token: 'abc' } }))).toEqual({ token: 'abc' });
});

it('takes the user of the current context', async () => {
  const text = `
current-context: b
contexts: [{name: a, context: {user: anna}}, {name: b, context: {user: bob}}]
users: [{name: anna, user: {token: a}}, {name: bob, user: {token: b}}]`;
  expect(await credentialsOf(text)).toEqual({ token: 'b' });
});

it.each([
  ['a: [', 'not a kubeconfig'],
  ['words', 'not a kubeconfig'],
  ['users: []', 'no current user'],
  ['contexts: [{name: a, context: {user: anna}}]\nusers: [{name: bob, user: {token: b}}]', 'no user "anna"'],
  ['contexts: [{context: {}}]\nusers: [{user: {token: a, as: visitor}}]', 'cannot impersonate'],
  ['contexts: [{context: {}}]\nusers: [{user: {token: a, tokenFile: /b}}]', 'refers to files'],
  ['contexts: [{context: {}}]\nusers: [{user: {client-certificate: /a.crt}}]', 'kubectl config view --raw --flatten'],
  ['contexts: [{context: {}}]\nusers: [{user: {exec: {command: aws}}}]', 'runs a program'],
  ['contexts: [{context: {}}]\nusers: [{user: {username: a, password: b}}]', 'neither a token nor'],
])('explains why %p is not enough', async (text, reason) => {
  await expect(credentialsOf(text)).rejects.toThrow(reason);
});
