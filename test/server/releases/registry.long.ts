/** @needs root nats busybox registry */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { thisArchitecture } from '#images';
import { digestOf, imageOf, makeTar, mediaTypes } from '../../engine/runtime/images/made-image';
import { eventually } from '../../tools/eventually';
import { START_MS } from '../servers-lab';
import { ShopLab } from './shop-lab';

/** On the server. A node accepts HTTP on its loopback address. */
const REGISTRY = '127.0.0.1:5000';
const IMAGE = `${REGISTRY}/site:stable`;

/** Serves the image's file `/www/index.html`. */
const site = (variable = '') => ({
  web: {
    image: IMAGE,
    stop_grace_period: '1s',
    environment: { TEXT: variable },
    command: ['/busybox', 'httpd', '-f', '-p', '8080', '-h', '/www'],
    'x-nestor': { domain: 'www.example.com', port: 8080 },
  },
});

jest.setTimeout(2 * START_MS);

describe('releases of an image from a registry, out of a Git repository', () => {
  let lab: ShopLab;

  const file = (name: string): string => join(lab.servers.directory, name);
  const readDeployedImage = () =>
    lab.as('ann', 'kubectl get deployment web -o jsonpath={.spec.template.spec.containers[0].image}');

  /** Moves the tag to an image that serves this text. Resolves with the digest of its manifest. */
  async function push(text: string): Promise<string> {
    const busybox = readFileSync(execFileSync('which', ['busybox'], { encoding: 'utf8' }).trim());
    const layer = await makeTar([
      { name: 'busybox', mode: 0o755, content: busybox },
      { name: 'www', type: 'directory', mode: 0o755 },
      { name: 'www/index.html', mode: 0o644, content: `${text}\n` },
    ]);
    const { config, layers, manifest } = imageOf([layer], {}, thisArchitecture());
    const repository = `http://${REGISTRY}/v2/site`;
    const put = (type: string): string => `curl -fsS -X PUT -H 'Content-Type: ${type}' --data-binary @${file('body')}`;
    for (const blob of [config, ...layers]) {
      writeFileSync(file('body'), blob);
      await lab.onServer(`upload=$(curl -fsS -X POST -w '%header{location}' ${repository}/blobs/uploads/)
        ${put('application/octet-stream')} "$upload&digest=${digestOf(blob)}"`);
    }
    writeFileSync(file('body'), manifest);
    await lab.onServer(`${put(mediaTypes.manifest)} ${repository}/manifests/stable`);
    return digestOf(manifest);
  }

  beforeAll(async () => {
    lab = await ShopLab.create();
    await lab.installGit();
    const storage = { filesystem: { rootdirectory: '/var/lib/registry' } };
    writeFileSync(file('registry.yml'), JSON.stringify({ version: '0.1', storage, http: { addr: REGISTRY } }));
    lab.servers.start('host1', `exec docker-registry serve ${file('registry.yml')}`);
    await eventually(() => lab.onServer(`curl -fsS http://${REGISTRY}/v2/`));
  });
  afterAll(() => lab?.servers.destroy());
  afterEach(() => lab.compose('ann', 'down'));

  it('keeps the digest after the tag has moved, until up --pull always, and rolls back to it', async () => {
    const first = await push('first');
    await lab.compose('ann', 'up', site());
    expect(await readDeployedImage()).toBe(`${IMAGE}@${first}`);
    await lab.expectServed('first');

    const second = await push('second');
    expect(await lab.compose('ann', 'up', site())).toContain('Service web unchanged');
    await lab.compose('ann', 'up', site('changed'));
    expect(await readDeployedImage()).toBe(`${IMAGE}@${first}`);

    const short = (digest: string): string => digest.replace('sha256:', '').slice(0, 12);
    expect(await lab.compose('ann', 'up --pull always', site('changed'))).toContain(
      `web is replaced with ${IMAGE} (${short(second)}) instead of ${IMAGE} (${short(first)})`,
    );
    expect(await readDeployedImage()).toBe(`${IMAGE}@${second}`);
    await lab.expectServed('second');
    for (const command of ['up --pull always', 'up'])
      expect(await lab.compose('ann', command, site('changed'))).toContain('Service web unchanged');

    await push('third');
    await lab.compose('ann', 'rollback');
    expect(await readDeployedImage()).toBe(`${IMAGE}@${first}`);
    await lab.expectServed('first');
    const readPage = (flags: string) =>
      lab.compose('ann', `run ${flags} web /busybox cat /www/index.html`, site('changed'));
    expect(await readPage('--rm -T --pull always')).toContain('third');
    expect(await readPage('--rm -T')).toContain('first');
    expect((await lab.listReleases()).map(({ images }) => images)).toEqual(
      [first, first, second, first].map((digest) => `web: ${IMAGE} (${short(digest)})`),
    );
  });

  it("lists each release's commit, its subject, and whether the tree had changes", async () => {
    await push('first');
    await lab.compose('ann', 'up', site('outside'));
    // Only writes the file.
    await lab.compose('ann', 'up --dry-run', site('committed'));
    const commit = await lab.commit('ann', 'Open the shop');
    await lab.compose('ann', 'up', site('committed'));
    await lab.compose('ann', 'up', site('edited'));
    await lab.commit('ann', 'Keep the edit');
    await lab.compose('ann', 'rollback 2');

    const releases = await lab.listReleases();
    const subject = 'Open the shop';
    expect(releases[0]).not.toHaveProperty('commit');
    expect(releases.slice(1)).toMatchObject([
      { number: 2, commit, subject, isDirty: false },
      { number: 3, commit, subject, isDirty: true },
      { number: 4, commit, subject, isDirty: false, command: 'rollback 2' },
    ]);
    const table = await lab.compose('ann', 'releases');
    expect(table).toMatch(new RegExp(`^2 .* ${commit.slice(0, 7)} ${subject} `, 'm'));
    expect(table).toMatch(new RegExp(`^3 .* ${commit.slice(0, 7)}\\+changes ${subject} `, 'm'));
  });
});
