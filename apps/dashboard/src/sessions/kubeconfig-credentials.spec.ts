import { kubeconfig } from '#pki';
import { credentialsOf } from './kubeconfig-credentials';

const cluster = { server: 'https://elsewhere:6443', caPem: 'ca' };

it('reads a client certificate and a token', () => {
  const pair = { certificatePem: 'certificate', keyPem: 'key' };
  expect(credentialsOf(kubeconfig({ ...cluster, credentials: pair }))).toEqual(pair);
  expect(credentialsOf(kubeconfig({ ...cluster, credentials: { token: 'abc' } }))).toEqual({ token: 'abc' });
});

it('takes the user of the current context', () => {
  const text = `
current-context: b
contexts: [{name: a, context: {user: anna}}, {name: b, context: {user: bob}}]
users: [{name: anna, user: {token: a}}, {name: bob, user: {token: b}}]`;
  expect(credentialsOf(text)).toEqual({ token: 'b' });
});

it.each([
  ['a: [', 'not a kubeconfig'],
  ['null', 'not a kubeconfig'],
  ['users: []', 'no current user'],
  ['contexts: [{name: a, context: {user: anna}}]\nusers: [{name: bob, user: {token: b}}]', 'no current user'],
  ['contexts: [{context: {}}]\nusers: [{user: {client-certificate: /a.crt}}]', 'kubectl config view --raw --flatten'],
  ['contexts: [{context: {}}]\nusers: [{user: {exec: {command: aws}}}]', 'runs a program'],
  ['contexts: [{context: {}}]\nusers: [{user: {username: a, password: b}}]', 'neither a token nor'],
])('explains why %p is not enough', (text, reason) => {
  expect(() => credentialsOf(text)).toThrow(reason);
});
