import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serverDirectory } from '#cluster';
import { collectBundle } from './collect';
import type * as hostFacts from './host-facts';

// The programs would need a build.
jest.mock('./host-facts', () => ({
  ...jest.requireActual<typeof hostFacts>('./host-facts'),
  outputOf: () => Promise.resolve('output'),
  hostFacts: () => Promise.resolve('facts'),
}));

it('collects the settings and the ends of the logs of a server whose API is down', async () => {
  const directory = serverDirectory(mkdtempSync(join(tmpdir(), 'nestor-support-')));
  try {
    mkdirSync(directory.logs, { recursive: true });
    writeFileSync(directory.configFile, '# was: planted\nurl: postgres://me:planted@db/logs\n');
    writeFileSync(join(directory.logs, 'store.log'), `${'an old line\n'.repeat(300_000)}the last line\n`);
    const { files, problems } = await collectBundle(directory);
    expect(files.get('cluster.yaml')).toBe('url: postgres://***@db/logs\n');
    const log = files.get('logs/store.log') ?? '';
    expect([log.slice(0, 40), log.slice(-14)]).toEqual([
      '(earlier lines are left out)\nan old line',
      'the last line\n',
    ]);
    expect(log.length).toBeLessThan(2.1 * 2 ** 20);
    expect(problems).toContainEqual(expect.stringContaining('the API: there is no kubeconfig'));
  } finally {
    rmSync(directory.root, { recursive: true });
  }
});
