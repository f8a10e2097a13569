import type * as childProcess from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { machinePlatform } from '../../src/registry/platform';
import { type BuildRequest, withArchives } from './builder';
import { type ImageReporter } from './image-reporter';
import { buildForPlatforms } from './platform-builds';
import { withPrivateTags } from './private-tags';

// A child does not inherit the environment of Jest's sandbox by itself.
jest.mock('node:child_process', () => {
  const actual = jest.requireActual<typeof childProcess>('node:child_process');
  return {
    ...actual,
    spawn: (file: string, args: string[], options: object) =>
      actual.spawn(file, args, { env: process.env, ...options }),
    spawnSync: (file: string, args: string[], options: object) =>
      actual.spawnSync(file, args, { env: process.env, ...options }),
  };
});

/** Stands in for Docker. Each tag is a file, and an image's content is the name of its build context. */
const script = `#!/bin/sh
cd "$(dirname "$0")/tags"
for last; do :; done
file() { echo "$1" | tr / _; }
case $1 in
  build) [ "$last" != broken ] || exit 1
         for word; do case $word in --tag=*) printf %s "$last" >"$(file "\${word#--tag=}")";; esac; done;;
  image) echo ${machinePlatform().architecture};;
  save) cat "$(file "$last")";;
  rmi) rm "$(file "$last")" 2>/dev/null || { echo "No such image: $last" >&2; exit 1; };;
esac`;

const problems: string[] = [];
const reporter = {
  builderStdio: () => 'ignore',
  sayProblem: (text: string) => void problems.push(text),
} as ImageReporter;
const request = (context: string): BuildRequest => ({ context, names: ['app:latest'], flags: [] });

(process.platform === 'win32' ? describe.skip : describe)('builds for an upload', () => {
  let directory: string;
  const path = process.env['PATH'];
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'nestor-builder-'));
    mkdirSync(join(directory, 'tags'));
    writeFileSync(join(directory, 'docker'), script, { mode: 0o755 });
    process.env['PATH'] = `${directory}:${path}`;
  });
  afterEach(() => {
    process.env['PATH'] = path;
    rmSync(directory, { recursive: true });
  });

  it('export their own image after another build has taken its name, and leave only that name', async () => {
    let exported = '';
    await withPrivateTags('docker', reporter, async (tags) => {
      const sources = await buildForPlatforms(tags, request('ann'), [machinePlatform()], reporter);
      await withPrivateTags('docker', reporter, (other) =>
        buildForPlatforms(other, request('bob'), [machinePlatform()], reporter),
      );
      await withArchives('docker', sources, async (file) => void (exported = readFileSync(file, 'utf8')));
    });
    expect(exported).toBe('ann');
    expect(readdirSync(join(directory, 'tags'))).toEqual(['app:latest']);
  });

  it('leave no temporary tag if a later build fails', async () => {
    const builds = withPrivateTags('docker', reporter, async (tags) => {
      for (const context of ['ann', 'broken'])
        await buildForPlatforms(tags, request(context), [machinePlatform()], reporter);
    });
    await expect(builds).rejects.toThrow('docker build failed');
    expect([readdirSync(join(directory, 'tags')), problems]).toEqual([['app:latest'], []]);
  });
});
