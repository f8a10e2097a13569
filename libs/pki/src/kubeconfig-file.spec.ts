import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readKubeconfigFile } from './kubeconfig-file';

describe('readKubeconfigFile', () => {
  const directory = mkdtempSync(join(tmpdir(), 'nestor-kubeconfig-'));
  const file = join(directory, 'config');
  afterAll(() => rmSync(directory, { recursive: true }));

  const write = (cluster: object, user: object): void =>
    writeFileSync(
      file,
      JSON.stringify({
        'current-context': 'c',
        contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
        clusters: [{ name: 'c', cluster: { server: 'https://api.example', ...cluster } }],
        users: [{ name: 'u', user }],
      }),
    );

  it('reads certificates and tokens from the file and from files next to it', async () => {
    writeFileSync(join(directory, 'token'), 'secret\n');
    const data = Buffer.from('authority').toString('base64');
    write({ 'certificate-authority-data': data, 'insecure-skip-tls-verify': false }, { tokenFile: 'token' });
    expect(await readKubeconfigFile(file)).toEqual({
      server: 'https://api.example',
      caPem: 'authority',
      credentials: { token: 'secret' },
    });
  });

  it.each([
    [{ 'insecure-skip-tls-verify': true }, {}, 'insecure-skip-tls-verify, which is not supported'],
    [{}, { exec: { command: 'login' } }, 'exec, which is not supported'],
    [{ server: undefined }, {}, 'no current context with a server'],
    [{ 'certificate-authority': 'missing.pem' }, {}, 'missing.pem (ENOENT)'],
  ])('refuses %j with the user %j', async (cluster, user, problem) => {
    write(cluster, user);
    await expect(readKubeconfigFile(file)).rejects.toThrow(problem);
  });
});
