// Compiles the Perl programs with warnings, and lints all Perl files by the rules in .perlcriticrc.
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';

const files = readdirSync('libs', { recursive: true })
  .filter((path) => path.endsWith('.pl'))
  .map((path) => resolve('libs', path))
  .concat(resolve('deploy/bin/with-pod-directory'));

for (const file of files) {
  // The other files are no programs, and rely on the constants of kernel.pl.
  const isProgram = readFileSync(file, 'utf8').startsWith('#!');
  const kernel = files.find((path) => path.endsWith('/kernel.pl'));
  const args = isProgram ? ['-c', file] : ['-e', 'require $_ for @ARGV', kernel, file];
  const { status, stderr, error } = spawnSync('perl', ['-w', ...args], { encoding: 'utf8' });
  if (status === 0 && ['', `${file} syntax OK\n`].includes(stderr)) continue;
  console.error(error?.message ?? stderr);
  process.exitCode = 1;
}

const { status, error } = spawnSync('perlcritic', ['--quiet', ...files], { stdio: 'inherit' });
if (error !== undefined) console.error(`cannot run perlcritic (Debian: libperl-critic-perl): ${error.message}`);
if (status !== 0) process.exitCode = 1;
