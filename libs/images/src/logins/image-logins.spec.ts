import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { createImageLogins, type ImageLogins, type LoginSettings } from './image-logins';

let home: string;
let clock: FakeClock;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'nestor-logins-'));
  clock = new FakeClock();
});
afterEach(() => rmSync(home, { recursive: true }));

function write(name: string, content: object | string): string {
  const path = join(home, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content), { mode: 0o700 });
  return path;
}

function open(settings: Partial<LoginSettings> = {}, env: NodeJS.ProcessEnv = {}, limitMs?: number): ImageLogins {
  const all = { DOCKER_LOGINS: true, IMAGE_CREDENTIAL_PROVIDER_BIN_DIR: home, ...settings } as LoginSettings;
  const variables = { HOME: home, XDG_RUNTIME_DIR: join(home, 'run'), PATH: `${home}:${process.env['PATH']}`, ...env };
  return createImageLogins(all, { env: variables, clock, logger: createLogger('test', { level: 'silent' }), limitMs });
}

const auth = (user: string): object => ({ auth: Buffer.from(`${user}:se:cret`).toString('base64') });
const users = async (logins: ImageLogins, image: string): Promise<string[]> =>
  (await logins.credentialsFor(image)).map(({ username }) => username);

describe('logins of Docker and Podman', () => {
  it('finds those of the registry, in all files', async () => {
    write('.docker/config.json', {
      auths: { 'https://index.docker.io/v1/': auth('hub'), 'https://r.io/a': auth('r') },
    });
    write('run/containers/auth.json', { auths: { 'r.io/team': auth('team'), 'r.io:5000': auth('port') } });
    expect(await open().credentialsFor('nginx')).toEqual([
      { username: 'hub', password: 'se:cret', serverAddress: 'https://index.docker.io/v1/' },
    ]);
    expect(await users(open(), 'r.io/team/app:1')).toEqual(['r', 'team']);
    expect(await users(open(), 'r.io.other.example/app')).toEqual([]);
    expect(await users(open({ DOCKER_LOGINS: false }), 'nginx')).toEqual([]);
  });

  it('follows DOCKER_CONFIG, and sees a later login', async () => {
    const logins = open({}, { DOCKER_CONFIG: join(home, 'other') });
    expect(await users(logins, 'r.io/app')).toEqual([]);
    write('other/config.json', { auths: { 'r.io': { identitytoken: 'refresh' } } });
    expect(await logins.credentialsFor('r.io/app')).toMatchObject([{ identityToken: 'refresh' }]);
  });

  it("asks the registry's helper, or else the store", async () => {
    write('.docker/config.json', { credsStore: 'store', credHelpers: { 'r.io': 'own' } });
    write('docker-credential-own', `#!/bin/sh\necho '{"Username":"<token>","Secret":"'"$1 $(cat)"'"}'`);
    write('docker-credential-store', '#!/bin/sh\necho credentials not found in native keychain; exit 1');
    expect(await open().credentialsFor('r.io/app')).toMatchObject([{ identityToken: 'get r.io' }]);
    expect(await open().credentialsFor('nginx')).toEqual([]);
  });

  it.each([
    ['echo the keychain is locked; exit 1', /docker-credential-store exited with code 1: the keychain is locked$/],
    ['echo secret', /docker-credential-store did not print a JSON object$/],
    ['exec yes', /printed more than 1 MiB$/],
  ])('names a helper that fails: %s', async (script, message) => {
    write('.docker/config.json', { credsStore: 'store' });
    write('docker-credential-store', `#!/bin/sh\n${script}`);
    await expect(open().credentialsFor('nginx')).rejects.toThrow(message);
  });

  it('ends a helper that hangs', async () => {
    write('.docker/config.json', { credsStore: 'store' });
    write('docker-credential-store', '#!/bin/sh\nexec sleep 600');
    await expect(open({}, {}, 50).credentialsFor('nginx')).rejects.toThrow('did not finish within 0.05 s');
  });

  it('names a broken file without quoting it, unless another file has a login', async () => {
    const file = write('.docker/config.json', '{"auths": secret');
    write('.config/containers/auth.json', { auths: { 'r.io': auth('podman') } });
    await expect(open().credentialsFor('nginx')).rejects.toEqual(new Error(`${file} is not a JSON object`));
    expect(await users(open(), 'r.io/app')).toEqual(['podman']);
  });
});

describe('credential providers', () => {
  const apiVersion = 'credentialprovider.kubelet.k8s.io/v1';
  const asked = (): unknown[] =>
    readFileSync(join(home, 'asked'), 'utf8')
      .trim()
      .split('\n')
      .map((line) => (JSON.parse(line) as { image: string }).image);

  function provide(response: object, changes: object = {}): ImageLogins {
    const auths = { '*.r.io': { username: 'provider', password: 'x' } };
    const value = JSON.stringify({ kind: 'CredentialProviderResponse', apiVersion, auth: auths, ...response });
    write('provider', '#!/bin/sh\ncat >> "$1"; echo "$RESPONSE"');
    const provider = { name: 'provider', apiVersion, matchImages: ['*.r.io'], defaultCacheDuration: '10m' };
    const providers = [{ ...provider, args: [join(home, 'asked')], env: [{ name: 'RESPONSE', value }], ...changes }];
    write('config/a.yaml', { kind: 'CredentialProviderConfig', apiVersion: 'kubelet.config.k8s.io/v1', providers });
    return open({ IMAGE_CREDENTIAL_PROVIDER_CONFIG: join(home, 'config') });
  }

  it('come after the logins of Docker, for matching images only', async () => {
    write('.docker/config.json', { auths: { 'eu.r.io': auth('docker') } });
    const logins = provide({ cacheKeyType: 'Image' });
    expect(await users(logins, 'eu.r.io/app:1')).toEqual(['docker', 'provider']);
    expect(await users(logins, 'r.io/app:1')).toEqual([]);
    expect(asked()).toEqual(['eu.r.io/app']);
  });

  it.each([
    [{ cacheKeyType: 'Image' }, 3],
    [{ cacheKeyType: 'Registry' }, 2],
    [{ cacheKeyType: 'Global' }, 1],
    [{ cacheKeyType: 'Global', cacheDuration: '0s' }, 4],
  ])('cache a response with %j until it expires', async (response, runs) => {
    const logins = provide(response);
    for (const image of ['a.r.io/x:1', 'a.r.io/x:2', 'a.r.io/y', 'b.r.io/x']) await logins.credentialsFor(image);
    expect(asked()).toHaveLength(runs);
    await clock.advance(600_000);
    await logins.credentialsFor('a.r.io/x');
    expect(asked()).toHaveLength(runs + 1);
  });

  it('reject a response without a cacheKeyType', async () => {
    await expect(provide({}).credentialsFor('a.r.io/x')).rejects.toThrow('did not return a valid cacheKeyType');
  });

  it.each([
    [{ name: '../provider' }, 'providers[0].name must be the name of a file'],
    [{ name: 'absent' }, 'must name a program in IMAGE_CREDENTIAL_PROVIDER_BIN_DIR'],
    [{ matchImage: ['r.io'] }, 'providers[0].matchImage is an unknown field'],
    [{ defaultCacheDuration: undefined }, 'defaultCacheDuration must be a duration'],
    [{ tokenAttributes: {} }, 'tokenAttributes is not supported'],
  ])('refuse a configuration with %j', (changes, message) => {
    expect(() => provide({}, changes)).toThrow(message);
  });
});
