// Builds a release in `release/`: the three npm packages, an archive for servers, an SBOM of each, and checksums.
// The archive contains the Node that runs this script, because the bundle's compiled code is only valid for that one.
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { reportFailure, root, run } from './steps.mjs';
import { describeThirdParty, readInputs } from './third-party.mjs';

const output = join(root, 'release');
const readJson = (file) => JSON.parse(readFileSync(join(root, file), 'utf8'));
const { version } = readJson('package.json');
const nodeLicence = join(process.execPath, '../../LICENSE');
/** `bin/nestor` would take the Node on the PATH. */
const launcher = `#!/bin/sh
home=$(dirname "$(readlink -f "$0")")
exec "$home/node/bin/node" "$home/bin/nestor" "$@"
`;

async function pack(name, folder, sbomFolder = folder) {
  await run(`packing ${name}`, 'npm', ['pack', '--ignore-scripts', '--pack-destination', output, join(root, folder)]);
  cpSync(join(root, sbomFolder, 'sbom.cdx.json'), join(output, `${name}-${version}.cdx.json`));
}

/** The package `nestor` with the locked versions of its dependencies, and Node. */
async function packForServers() {
  const name = `nestor-${version}-linux-${process.arch}`;
  const home = join(output, 'nestor');
  await run('unpacking nestor', 'tar', ['-xzf', `nestor-${version}.tgz`], { cwd: output });
  renameSync(join(output, 'package'), home);
  const dependencies = Object.entries(readJson('package-lock.json').packages)
    .filter(([path, { dev, optional, devOptional }]) => path !== '' && !dev && !optional && !devOptional)
    .map(([path]) => path);
  const filter = (path) => basename(path) !== 'node_modules';
  for (const path of dependencies) cpSync(join(root, path), join(home, path), { recursive: true, filter });
  cpSync(process.execPath, join(home, 'node/bin/node'));
  writeFileSync(join(home, 'nestor'), launcher, { mode: 0o755 });
  const node = {
    name: 'node',
    version: process.versions.node,
    license: 'MIT',
    notice: readFileSync(nodeLicence, 'utf8'),
    purl: `pkg:generic/node@${process.versions.node}`,
  };
  describeThirdParty(join(home, 'dist'), 'nestor', [...readInputs('bundle', 'page'), ...dependencies], [node]);
  cpSync(join(home, 'dist/sbom.cdx.json'), join(output, `${name}.cdx.json`));
  await run("starting the archive's nestor", join(home, 'nestor'), ['version']);
  // tar restores owners and modes for root, and no other user may change what root runs.
  const ownedByRoot = ['--owner=0', '--group=0', '--mode=a+rX,go-w'];
  await run(`packing ${name}`, 'tar', [...ownedByRoot, '-czf', `${name}.tar.gz`, 'nestor'], { cwd: output });
  rmSync(home, { recursive: true });
}

function writeChecksums() {
  const sha256 = (file) =>
    createHash('sha256')
      .update(readFileSync(join(output, file)))
      .digest('hex');
  const lines = readdirSync(output).map((file) => `${sha256(file)}  ${file}\n`);
  writeFileSync(join(output, 'SHA256SUMS'), lines.join(''));
}

try {
  // A distribution's Node has no LICENSE there, and needs that distribution's libraries.
  if (process.platform !== 'linux' || !process.version.startsWith('v24.') || !existsSync(nodeLicence))
    throw new Error(
      `a release needs the official build of Node 24 for Linux, not ${process.execPath} (${process.version})`,
    );
  await run('building', process.execPath, ['scripts/prepare.mjs', '--with-packages']);
  rmSync(output, { recursive: true, force: true });
  mkdirSync(output);
  await pack('nestor', '.', 'dist');
  for (const name of ['operator', 'testing']) await pack(`nestor-${name}`, `dist/packages/${name}`);
  await packForServers();
  writeChecksums();
} catch (error) {
  reportFailure(error);
}
