/** @needs docker-compose */
import { homedir } from 'node:os';
import { join } from 'node:path';
import { exportProject, loadProject } from '#compose';
import { comparable, referenceConfig } from './reference';

const env = { HOME: homedir(), TOKEN: 'token', SHOP_KEY: 'key', INHERITED: 'from the shell' };

describe('the loader', () => {
  it.each([
    { name: 'every-key' },
    { name: 'shop', profiles: ['built'] },
    { name: 'layers', envFiles: ['variables.txt'], profiles: ['*'] },
    { name: 'layers', envFiles: ['variables.txt'], files: ['compose.yaml'] },
  ])('reads %j as docker compose config does', ({ name, files = [], envFiles = [], profiles = [] }) => {
    const cwd = join(__dirname, 'projects', name);
    const flags = Object.entries({ file: files, 'env-file': envFiles, profile: profiles });
    const args = flags.flatMap(([flag, values]) => values.map((value) => `--${flag}=${value}`));
    const project = loadProject({ cwd, env, files, envFiles, profiles, note: () => undefined });
    const [ours, theirs] = comparable(project, referenceConfig(cwd, args, env));
    expect(ours).toEqual(theirs);
    // What `config` prints means the same to Docker as the files do.
    const reread = referenceConfig(cwd, ['--file=-', '--profile=*'], env, JSON.stringify(exportProject(project)));
    expect(comparable(project, reread)[1]).toEqual(theirs);
  });
});
